package io.kagami.broker.mirror;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A topic of the broker's own that is made when it is first needed. Thread-safe. */
final class InternalTopic {
    static final String STATE = "__mirror_state";
    static final String LEDGER = "__mirror_ledger";

    private static final Logger LOG = LoggerFactory.getLogger(InternalTopic.class);
    private static final int BROKERS = 1;

    private final Cluster cluster;
    private final String name;
    private final int partitions;
    private final int replicas;
    private final Map<String, String> configs;
    private final AtomicReference<CompletableFuture<Void>> creating = new AtomicReference<>();

    private InternalTopic(Cluster cluster, String name, int partitions, int replicas, Map<String, String> configs) {
        this.cluster = cluster;
        this.name = name;
        this.partitions = partitions;
        this.replicas = replicas;
        this.configs = configs;
    }

    static InternalTopic states(Cluster cluster, int partitions, int replicas) {
        return new InternalTopic(
                cluster,
                STATE,
                partitions,
                replicas,
                Map.of("cleanup.policy", "compact", "segment.bytes", Integer.toString(16 << 20)));
    }

    static InternalTopic ledger(Cluster cluster, int replicas) {
        return new InternalTopic(
                cluster,
                LEDGER,
                1,
                replicas,
                Map.of("cleanup.policy", "delete", "retention.ms", "-1", "retention.bytes", "-1"));
    }

    String name() {
        return name;
    }

    Optional<TopicImage> image() {
        return Optional.ofNullable(cluster.image().topics().get(name));
    }

    /** All its partitions if this broker leads every one, else none. */
    static List<Partition> ledHere(TopicImage image, Partitions local) {
        List<Partition> led = IntStream.range(0, image.partitions())
                .mapToObj(number -> local.get(image.id(), number))
                .flatMap(Optional::stream)
                .toList();
        return led.size() == image.partitions() ? led : List.of();
    }

    /** Completes when the topic is there, after the listeners of the metadata have seen it. */
    CompletionStage<Void> ensure() {
        if (image().isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        if (!cluster.image().brokers().singleNode()) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException(name + " is not created, because mirrors need a cluster of one node"));
        }
        CompletableFuture<Void> mine = new CompletableFuture<>();
        CompletableFuture<Void> other = creating.compareAndExchange(null, mine);
        if (other != null) {
            return other;
        }
        LOG.atInfo()
                .addKeyValue("partitions", partitions)
                .addKeyValue("copies", Math.min(replicas, BROKERS))
                .log("Creating the topic " + name);
        cluster.createTopic(name, Uuid.ZERO_UUID, Collections.nCopies(partitions, 0), configs, null, Uuid.ZERO_UUID)
                .whenComplete((image, failure) -> {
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
