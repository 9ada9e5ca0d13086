package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.push.PushConfigs;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.platform.Tasks;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Finds whether the target's cleaner can be made to remove a topic's fillers. Used on the mirror's loop only.
 *
 * @param trustsHidden whether a cleaner that the target does not show is taken to run. If it does not, the sweep stalls, and nothing is handed over.
 */
record TargetCleaner(PushPeers peers, boolean trustsHidden) {
    private static final String ENABLED = "log.cleaner.enable";
    private static final String THREADS = "log.cleaner.threads";

    /** The one reason that no operator can remove. */
    static final Obstacle KAGAMI = new Obstacle("the target runs Kagami");

    static final Obstacle IN_USE = new Obstacle("consumers may already read the topic, and would get fillers");

    record Obstacle(String reason) {}

    /**
     * Completes with the reason why it cannot.
     *
     * @param pushedAll whether the target has no records of its own
     */
    CompletableFuture<Optional<Obstacle>> obstacle(ConfigTrial trial, PushConfigs configs, boolean pushedAll) {
        List<Integer> brokers = trial.topic().brokers();
        if (!PushConfigs.toleratesSweep(configs.last(), pushedAll)) {
            return completedFuture(
                    Optional.of(
                            new Obstacle(
                                    "the topic must be compacted on both clusters, and the target's records with no longer min.compaction.lag.ms")));
        } else if (configs.last().compactionLagMs() > 0
                && !peers.mirror().cluster().supports(Feature.FORMAT_11)) {
            return completedFuture(Optional.of(new Obstacle("not all nodes are upgraded")));
        }
        return isKagami(brokers.get(0))
                .thenCompose(kagami -> kagami
                        ? completedFuture(Optional.of(KAGAMI))
                        : Tasks.all(brokers.stream().map(this::ofBroker).toList())
                                .thenApply(all ->
                                        all.stream().flatMap(Optional::stream).findFirst())
                                .thenCompose(
                                        found -> found.isPresent() ? completedFuture(found) : ofConfigs(trial, configs))
                                .thenApply(found -> found.map(Obstacle::new)));
    }

    private CompletableFuture<Optional<String>> ofBroker(int broker) {
        return peers.topics().brokerConfigs(broker, List.of(ENABLED, THREADS)).thenApply(values -> {
            if (!values.containsKey(THREADS) && !trustsHidden) {
                return Optional.of(
                        "the target does not show its cleaner's configs, which needs DESCRIBE_CONFIGS on its cluster");
            }
            return "false".equals(values.get(ENABLED)) || "0".equals(values.get(THREADS))
                    ? Optional.of("the cleaner of the target's broker " + broker + " is off")
                    : Optional.empty();
        });
    }

    /** A sweep relies on how Kafka rolls its segments and serves reads from followers. */
    private CompletableFuture<Boolean> isKagami(int broker) {
        return peers.client().connect(broker).thenApply(connection -> {
            boolean kagami = connection
                    .version(PrivateApi.DESCRIBE_CLUSTER_MIRRORS.key())
                    .isPresent();
            connection.close();
            return kagami;
        });
    }

    private static CompletableFuture<Optional<String>> ofConfigs(ConfigTrial trial, PushConfigs configs) {
        TargetConfigs original = trial.template().configs();
        return trial.messageBytes(configs).thenCompose(messageBytes -> {
            Map<String, String> changes = configs.forSweep(original);
            changes.putAll(configs.forSeal(original));
            changes.putAll(PushConfigs.forMessages(original, messageBytes));
            return trial.refusalOf(changes)
                    .thenApply(refusal -> refusal.map(
                            reason -> "the target refuses " + TargetConfigs.describe(changes) + ": " + reason));
        });
    }
}
