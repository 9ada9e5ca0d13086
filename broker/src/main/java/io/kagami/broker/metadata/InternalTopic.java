package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A topic of the broker's own that is made when it is first needed. Thread-safe. */
public final class InternalTopic {

    private static final Logger LOG = LoggerFactory.getLogger(InternalTopic.class);

    private final Cluster cluster;
    private final String name;
    private final int partitions;
    private final int replicas;
    private final Map<String, String> configs;
    private final AtomicReference<CompletableFuture<Void>> creating = new AtomicReference<>();

    public InternalTopic(Cluster cluster, String name, int partitions, int replicas, Map<String, String> configs) {
        this.cluster = cluster;
        this.name = name;
        this.partitions = partitions;
        this.replicas = replicas;
        this.configs = configs;
    }

    public static InternalTopic states(Cluster cluster, int partitions, int replicas) {
        return new InternalTopic(
                cluster,
                OwnTopics.MIRROR_STATE,
                partitions,
                replicas,
                Map.of("cleanup.policy", "compact", "segment.bytes", Integer.toString(16 << 20)));
    }

    public static InternalTopic ledger(Cluster cluster, int replicas) {
        return new InternalTopic(
                cluster,
                OwnTopics.MIRROR_LEDGER,
                1,
                replicas,
                Map.of("cleanup.policy", "delete", "retention.ms", "-1", "retention.bytes", "-1"));
    }

    public String name() {
        return name;
    }

    public Optional<TopicImage> image() {
        return Optional.ofNullable(cluster.image().topics().get(name));
    }

    /** 0 while the topic does not exist. */
    public int partitions() {
        return cluster.image().partitionCount(name);
    }

    /** Completes when the topic is there. */
    public CompletionStage<Void> ensure() {
        if (image().isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> mine = new CompletableFuture<>();
        CompletableFuture<Void> other = creating.compareAndExchange(null, mine);
        if (other != null) {
            return other;
        }
        LOG.atInfo().addKeyValue("partitions", partitions).log("Creating the topic " + name);

        cluster.createInternalTopic(name, partitions, configs, replicas).whenComplete((image, failure) -> {
            creating.set(null);
            if (failure == null || image().isPresent()) {
                mine.complete(null);
            } else {
                LOG.atWarn()
                        .addKeyValue("reason", failure.toString())
                        .log("The topic " + name + " could not be created");
                mine.completeExceptionally(failure);
            }
        });
        return mine;
    }
}
