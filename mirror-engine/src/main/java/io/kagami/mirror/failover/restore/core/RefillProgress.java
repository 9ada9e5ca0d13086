package io.kagami.mirror.failover.restore.core;

import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Why a topic has not finished its restore, recopy or copy-back.
 *
 * @param needsOperator whether waiting cannot help
 * @param copied changes for as long as the partitions that are behind get records
 */
public record RefillProgress(String reason, boolean needsOperator, long copied) {
    public static final RefillProgress PAUSED =
            new RefillProgress(StatusCode.TOPIC_PAUSED.of().cause(), true, 0);

    public static RefillProgress waiting(String reason) {
        return new RefillProgress(reason, false, 0);
    }

    /**
     * Empty if the topic has caught up.
     *
     * @param sinceMs the wall clock time at which the refill was first seen
     * @param handedOverOffsets the offset that each partition must reach again, or -1
     * @param outage the source's state, unless it is reachable
     */
    public static Optional<RefillProgress> of(
            LocalTopic topic,
            List<PartitionStatus> partitions,
            long sinceMs,
            ToLongFunction<MirrorPartition> handedOverOffsets,
            Optional<Notice> outage) {
        if (topic.role().isPaused()) {
            return Optional.of(PAUSED);
        }
        List<PartitionStatus> behind = partitions.stream()
                .filter(part -> part.fetch().mirroredEnd() < handedOverOffsets.applyAsLong(part.id())
                        || !hasCaughtUp(topic, part, sinceMs))
                .sorted(Comparator.comparing(part -> !hasFailed(part)))
                .toList();
        return behind.stream()
                .findFirst()
                .map(first -> new RefillProgress(
                        outage.isEmpty() || hasFailed(first)
                                ? "partition " + first.id().partition() + " is " + first.stateName()
                                        + (first.text() == null ? " and has not caught up" : " (" + first.text() + ")")
                                : outage.get().cause(),
                        hasFailed(first),
                        behind.stream()
                                .mapToLong(part -> part.fetch().mirroredEnd())
                                .sum()));
    }

    /** A partition that has yet to apply a recover request still needs its permissions. */
    private static boolean hasCaughtUp(LocalTopic topic, PartitionStatus part, long sinceMs) {
        if (part.phase() != Phase.MIRRORING || part.awaitsRecover(topic)) {
            return false;
        }
        return topic.role().refill() == Refill.RECOPY
                ? Lifecycle.isRecopied(part.state())
                : part.fetch().completeAtMs() >= sinceMs;
    }

    private static boolean hasFailed(PartitionStatus part) {
        return part.phase() == Phase.FAILED && part.state().retryAttempt() < 0;
    }
}
