package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.Feature;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.push.core.TargetConfigs;
import io.kagami.mirror.sync.configs.core.DestinationConfigs;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.platform.Tasks;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Finds whether the target's cleaner can be made to remove a topic's fillers. Used on the mirror's loop only. */
record TargetCleaner(PushPeers peers) {
    private static final String ENABLED = "log.cleaner.enable";
    private static final String THREADS = "log.cleaner.threads";

    /**
     * Completes with the reason why it cannot.
     *
     * @param original the topic's configs without those of a push
     */
    CompletableFuture<Optional<String>> obstacle(Topic topic, TargetConfigs original) {
        DestinationConfigs local = peers.localConfigs(topic.name());
        if (!TargetConfigs.toleratesSweep(local) || !original.toleratesSweep()) {
            return completedFuture(
                    Optional.of("the topic must be compacted on both clusters, with min.compaction.lag.ms=0"));
        } else if (!peers.mirror().cluster().supports(Feature.FILLERS)) {
            return completedFuture(Optional.of("not all nodes are upgraded"));
        }
        return Tasks.all(topic.brokers().stream().map(this::ofBroker).toList())
                .thenApply(all -> all.stream().flatMap(Optional::stream).findFirst())
                .thenCompose(found -> found.isPresent()
                        ? completedFuture(found)
                        : ofProduct(topic.brokers().get(0)))
                .thenCompose(found -> found.isPresent() || !topic.exists()
                        ? completedFuture(found)
                        : ofConfigs(topic, original, local));
    }

    private CompletableFuture<Optional<String>> ofBroker(int broker) {
        return peers.topics().brokerConfigs(broker, List.of(ENABLED, THREADS)).thenApply(values -> {
            if (!values.containsKey(THREADS)) {
                return Optional.of(
                        "the target does not show its cleaner's configs, which needs DESCRIBE_CONFIGS on its cluster");
            }
            return "false".equals(values.get(ENABLED)) || "0".equals(values.get(THREADS))
                    ? Optional.of("the cleaner of the target's broker " + broker + " is off")
                    : Optional.empty();
        });
    }

    /** A sweep relies on how Kafka rolls its segments and serves reads from followers. */
    private CompletableFuture<Optional<String>> ofProduct(int broker) {
        return peers.client().connect(broker).thenApply(connection -> {
            boolean kagami = connection
                    .version(PrivateApi.DESCRIBE_CLUSTER_MIRRORS.key())
                    .isPresent();
            connection.close();
            return kagami ? Optional.of("the target is a Kagami cluster") : Optional.empty();
        });
    }

    private CompletableFuture<Optional<String>> ofConfigs(
            Topic topic, TargetConfigs original, DestinationConfigs local) {
        Map<String, String> changes = original.forSweep(local);
        changes.putAll(original.forSeal(TargetConfigs.sealBytes(local)));
        return peers.topics()
                .refusalOf(topic.name(), changes)
                .thenApply(refusal ->
                        refusal.map(reason -> "the target refuses " + TargetConfigs.describe(changes) + ": " + reason));
    }
}
