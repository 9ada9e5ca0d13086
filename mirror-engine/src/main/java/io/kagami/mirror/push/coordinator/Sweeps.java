package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.core.push.PushConfigs;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.source.TargetReplicas;
import io.kagami.mirror.status.PushStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;

/**
 * Takes the topics with fillers through the stages in which the target's cleaner removes them. A sweep that takes too long is interrupted, so that
 * the push continues, and the next gets twice the time. Used on the mirror's loop only.
 */
final class Sweeps {
    private static final long POLL_MS = 500;
    private static final long FIRST_TIMEOUT_MS = 300_000;

    /** Sets the target's configs, and completes when all its brokers have them. */
    interface Configurer {
        CompletableFuture<Void> apply(
                PushedTopic topic, TargetTopics.Topic found, Function<TargetConfigs, Map<String, String>> changes);
    }

    /** @param index the {@link Push#index} whose stage has waited for the target since that time */
    private record Wait(long index, long sinceMs, long timeoutMs) {}

    private final PushPeers peers;
    private final Configurer configurer;
    private final Map<String, Wait> waits = new HashMap<>();

    Sweeps(PushPeers peers, Configurer configurer) {
        this.peers = peers;
        this.configurer = configurer;
    }

    /** The topic has no fillers any more, or its push has ended. */
    void forget(String topic) {
        waits.remove(topic);
    }

    /** Whether a sweep of the topic has been interrupted for its duration. */
    boolean isOverdue(String topic) {
        return waits.containsKey(topic) && waits.get(topic).timeoutMs() > FIRST_TIMEOUT_MS;
    }

    /** Takes the next step, or waits a moment for the leaders. */
    CompletableFuture<Void> step(PushedTopic topic) {
        Push push = topic.push();
        boolean halted = push.paused() || push.failure().isPresent();
        if (push.stage() == Stage.PUSHING) {
            return halted || !push.hasFillers() ? pause() : begin(topic);
        } else if (halted || !push.hasFillers()) {
            return change(topic, Stage.PREPARING);
        } else if (push.stage() == Stage.MEASURING
                && !all(push, each -> each.fillers().proof() != null)) {
            return pause();
        } else if (timesOut(topic)) {
            return change(topic, Stage.PREPARING);
        }
        return switch (push.stage()) {
            case MEASURING ->
                requireInSync(topic)
                        .thenCompose(inSync -> configure(topic, peers.configs(topic)::forSeal))
                        .thenCompose(set -> change(topic, Stage.SEALING));
            // From here on the cleaner may run, which any later stage allows for.
            case SEALING ->
                all(
                                push,
                                each -> each.fillers().proof() != null
                                        && each.confirmedOffset()
                                                >= each.fillers().proof().sealedOffset())
                        ? configure(topic, configs -> requireCompacted(topic).forSweep(configs))
                                .thenCompose(set -> change(topic, Stage.SWEEPING))
                        : pause();
            default -> pause();
        };
    }

    private CompletableFuture<Void> begin(PushedTopic topic) {
        return peers.statuses(List.of(topic), false)
                .thenCompose(statuses -> !statuses.stream().allMatch(PushStatus::readyToSweep)
                        ? pause()
                        : peers.targetOf(topic)
                                .thenCompose(found -> new TargetCleaner(peers.forTopic(topic.name()), true)
                                        .obstacle(
                                                peers.forTopic(topic.name())
                                                        .trial(
                                                                found,
                                                                topic.push()
                                                                        .target()
                                                                        .configs()),
                                                peers.configs(topic),
                                                topic.push().isAllPushed()))
                                .thenAccept(obstacle -> obstacle.ifPresent(cause -> {
                                    throw new Refused(Errors.INVALID_CONFIG.code(), cause.reason());
                                }))
                                .thenCompose(possible -> requireInSync(topic))
                                .thenCompose(inSync -> change(topic, Stage.MEASURING)));
    }

    private PushConfigs requireCompacted(PushedTopic topic) {
        PushConfigs configs = peers.configs(topic);
        if (!PushConfigs.toleratesSweep(configs.last(), topic.push().isAllPushed())) {
            throw new Refused(Errors.INVALID_CONFIG.code(), "the topic's compaction has changed");
        }
        return configs;
    }

    /** A follower that catches up would refuse a fetch that exceeds the small segments, and would not roll its own. */
    private CompletableFuture<Void> requireInSync(PushedTopic topic) {
        return new TargetReplicas(peers.client())
                .partitions(topic.name())
                .thenAccept(partitions -> partitions.stream()
                        .filter(each -> !each.isrNodes().containsAll(each.replicaNodes()))
                        .findFirst()
                        .ifPresent(each -> {
                            throw new Refused(
                                    Errors.NOT_ENOUGH_REPLICAS.code(),
                                    "a replica of the target's partition " + each.partitionIndex() + " is not in sync");
                        }));
    }

    private boolean timesOut(PushedTopic topic) {
        long nowMs = peers.flow().loop().elapsedMs();
        long index = topic.push().index();
        Wait wait = waits.getOrDefault(topic.name(), new Wait(-1, nowMs, FIRST_TIMEOUT_MS));
        boolean over = wait.index() == index && nowMs - wait.sinceMs() >= wait.timeoutMs();
        if (over || wait.index() != index) {
            waits.put(topic.name(), new Wait(index, nowMs, over ? 2 * wait.timeoutMs() : wait.timeoutMs()));
        }
        return over;
    }

    private static boolean all(Push push, Predicate<PushProgress> test) {
        return push.partitions().stream().allMatch(test);
    }

    private CompletableFuture<Void> configure(PushedTopic topic, Function<TargetConfigs, Map<String, String>> changes) {
        return peers.targetOf(topic).thenCompose(found -> configurer.apply(topic, found, changes));
    }

    private CompletableFuture<Void> change(PushedTopic topic, Stage stage) {
        return peers.change(List.of(topic.to(stage)));
    }

    private CompletableFuture<Void> pause() {
        return peers.flow().delay(POLL_MS);
    }
}
