package io.kagami.mirror.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.FailoverChanges;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finishes the restore of each topic that the metadata marks: waits until it has caught up, resets its configs and group offsets, and removes the mark.
 * This outlasts the operation that began it. A recopy and the copy after a handover end likewise, without a reset. Used on the mirror's loop only.
 */
final class Restores {
    static final long POLL_MS = 1_000;

    private static final long RETRY_MS = 5_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final FailoverChanges changes;

    /** A topic's key changes with each command, so nothing carries over from an earlier restore. */
    private final Map<LocalTopic, Long> firstSeenMs = new HashMap<>();

    private final Map<LocalTopic, Pending> pending = new HashMap<>();
    private boolean polling;

    /**
     * @param needsOperator whether waiting cannot help
     * @param copied changes for as long as the partitions that are behind get records
     */
    record Pending(String reason, boolean needsOperator, long copied) {}

    Restores(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders, FailoverChanges changes) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.changes = changes;
    }

    /** Polls until no topic is marked. */
    void wake() {
        if (!polling) {
            polling = true;
            mirror.executor().after(POLL_MS, this::poll);
        }
    }

    Pending pending(LocalTopic topic) {
        return pending.getOrDefault(topic, new Pending("its leaders have not reported yet", false, 0));
    }

    private void poll() {
        List<LocalTopic> topics = mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().refill() == Refill.RECOPY
                        ? mirror.cluster().hasFormat8()
                        : topic.role().refill() != Refill.NONE)
                .toList();
        firstSeenMs.keySet().retainAll(new HashSet<>(topics));
        pending.keySet().retainAll(firstSeenMs.keySet());
        polling = !topics.isEmpty();
        if (!polling) {
            return;
        }
        topics.forEach(topic -> firstSeenMs.putIfAbsent(topic, mirror.executor().elapsedMs()));
        leaders.statuses(names(topics), statuses -> {
            List<LocalTopic> caughtUp = new ArrayList<>();
            for (LocalTopic topic : topics) {
                behind(topic, statuses).ifPresentOrElse(why -> pending.put(topic, why), () -> caughtUp.add(topic));
            }
            caughtUp.removeIf(topic -> !mirror.cluster().topic(topic.name()).equals(Optional.of(topic)));
            List<String> restoring = names(caughtUp.stream()
                    .filter(topic -> topic.role().isRestoring())
                    .toList());
            if (caughtUp.isEmpty()) {
                mirror.executor().after(leaders.pollMs(POLL_MS), this::poll);
            } else if (restoring.isEmpty()) {
                finish(caughtUp, Map.of());
            } else {
                changes.undo(restoring, problems -> finish(caughtUp, problems));
            }
        });
    }

    private static List<String> names(List<LocalTopic> topics) {
        return topics.stream().map(LocalTopic::name).toList();
    }

    private Optional<Pending> behind(LocalTopic topic, StatusSnapshot statuses) {
        if (topic.role().isPaused()) {
            return Optional.of(new Pending(StatusCode.TOPIC_PAUSED.of().cause(), true, 0));
        }
        long sinceMs = mirror.executor().nowMs() - (mirror.executor().elapsedMs() - firstSeenMs.get(topic));
        List<PartitionStatus> behind = statuses.of(topic.name()).stream()
                .filter(part -> !hasCaughtUp(topic, part, sinceMs))
                .sorted(Comparator.comparing(part -> !hasFailed(part)))
                .toList();
        return behind.stream()
                .findFirst()
                .map(first -> new Pending(
                        source.isReachable() || hasFailed(first)
                                ? "partition " + first.id().partition() + " is " + first.stateName()
                                        + (first.text() == null ? " and has not caught up" : " (" + first.text() + ")")
                                : source.state().cause(),
                        hasFailed(first),
                        behind.stream()
                                .mapToLong(part -> part.fetch().mirroredEnd())
                                .sum()));
    }

    /** A partition that has yet to apply a recover request still needs its permits. */
    private boolean hasCaughtUp(LocalTopic topic, PartitionStatus part, long sinceMs) {
        if (part.phase() != Phase.MIRRORING
                || part.fetch().mirroredEnd() < mirror.handedOverOffset(part.id())
                || (topic.role().trigger() == Trigger.RECOVER && part.state().recoveryIndex() < topic.desiredIndex())) {
            return false;
        }
        return topic.role().refill() != Refill.RECOPY
                ? part.fetch().completeAtMs() >= sinceMs
                : Lifecycle.isRecopied(part.state());
    }

    private static boolean hasFailed(PartitionStatus part) {
        return part.phase() == Phase.FAILED && part.state().retryAttempt() < 0;
    }

    private void finish(List<LocalTopic> topics, Map<String, String> problems) {
        topics.forEach(topic -> pending.put(
                topic, new Pending(problems.getOrDefault(topic.name(), "its end is being stored"), false, 0)));
        List<LocalTopic> restored = topics.stream()
                .filter(topic -> !problems.containsKey(topic.name()))
                .toList();
        if (restored.isEmpty()) {
            mirror.executor().after(RETRY_MS, this::poll);
            return;
        }
        mirror.onLoop(
                mirror.cluster().finishRestores(restored),
                stored -> mirror.executor().after(POLL_MS, this::poll),
                failure -> {
                    restored.forEach(topic -> pending.put(topic, new Pending(Texts.reason(failure), false, 0)));
                    mirror.executor().after(RETRY_MS, this::poll);
                });
    }
}
