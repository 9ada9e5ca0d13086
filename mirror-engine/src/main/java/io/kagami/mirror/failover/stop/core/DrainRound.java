package io.kagami.mirror.failover.stop.core;

import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.failover.Drain;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets.End;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Reason;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.use.TopicUse.Producers;
import io.kagami.protocol.use.TopicUse.Writes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a drain or its dry run has read of the source and of the partition leaders.
 *
 * @param requestedAtMs when the source's end offsets were requested
 */
public record DrainRound(List<Topic> topics, long requestedAtMs) {

    /**
     * @param obstacles those of the topic as a whole
     * @param producers on the source
     */
    public record Topic(
            String name, boolean forwarded, List<Notice> obstacles, List<Partition> partitions, Producers producers) {
        /** A forwarded topic need not be idle, because its switch proves the end offsets. */
        public List<Notice> judge(Map<MirrorPartition, Drain> reached, long atMs) {
            List<Notice> all = new ArrayList<>(obstacles);
            for (Partition part : partitions) {
                Optional<Notice> obstacle = forwarded ? part.openTransaction() : part.incompleteness();
                if (obstacle.isEmpty() && !forwarded) {
                    reached.put(part.id(), new Drain(part.end().offset(), atMs));
                }
                obstacle.map(part::about).ifPresent(all::add);
            }
            if (all.isEmpty() && !forwarded && !producers.haveStopped()) {
                all.add(StatusCode.DRAIN_NOT_IDLE.of("seconds", producers.quietSeconds()));
            }
            return all;
        }

        /** What a drain would wait for until its timeout, if nothing changes. */
        public List<Notice> lastingObstacles(long timeoutMs) {
            List<Notice> all = new ArrayList<>(
                    obstacles.stream().filter(obstacle -> !passes(obstacle)).toList());
            if (forwarded) {
                return all;
            }
            if (producers.writes() == Writes.ACTIVE) {
                all.add(StatusCode.DRAIN_PRODUCERS.of());
            } else if (producers.writes() == Writes.PAUSED && producers.remainingMs() > timeoutMs) {
                all.add(StatusCode.DRAIN_NOT_IDLE.of("seconds", producers.quietSeconds()));
            }
            for (Partition part : partitions) {
                part.incompleteness()
                        .map(obstacle -> obstacle.is(StatusCode.DRAIN_LAG) && part.lacksSpace()
                                ? StatusCode.DRAIN_DISK_FULL.of()
                                : obstacle)
                        .filter(obstacle -> !passes(obstacle) || part.prolongs(obstacle))
                        .map(part::about)
                        .ifPresent(all::add);
            }
            return all;
        }

        /** Whether a forwarded topic only waits until its groups have been watched for long enough. */
        boolean isWatched() {
            return forwarded && !obstacles.isEmpty() && obstacles.stream().allMatch(DrainRound::isWatch);
        }
    }

    public record Partition(PartitionStatus status, End end, boolean lacksSpace) {
        MirrorPartition id() {
            return status.id();
        }

        private Notice about(Notice obstacle) {
            return obstacle.with(Notice.SUBJECTS, "partition " + id().partition());
        }

        private Optional<Notice> openTransaction() {
            return status.openTransaction() < 0
                    ? Optional.empty()
                    : Optional.of(StatusCode.DRAIN_OPEN_TRANSACTION.of("offset", status.openTransaction()));
        }

        /** Empty if the destination has all that the source had. */
        private Optional<Notice> incompleteness() {
            long lag = end.offset() - status.fetch().mirroredEnd();
            if (end.error() != null) {
                return detailed(StatusCode.DRAIN_END_UNKNOWN.of("reason", end.error()));
            } else if (status.log().isEmpty()) {
                return Optional.of(
                        status.isUnknown()
                                ? StatusCode.STATE_UNKNOWN.of("reason", status.note())
                                : StatusCode.LOG_OFFLINE.of());
            } else if (lag < 0) {
                return detailed(StatusCode.DRAIN_SOURCE_BEHIND.of("offset", end.offset()));
            } else if (status.reportedPhase() != Phase.MIRRORING) {
                return detailed(StatusCode.DRAIN_NOT_MIRRORING.of("state", status.stateName()));
            }
            return lag > 0 ? detailed(StatusCode.DRAIN_LAG.of("records", lag)) : openTransaction();
        }

        /** Adds the partition's failure or stall. */
        private Optional<Notice> detailed(Notice obstacle) {
            return Optional.of(obstacle.with(
                    "detail", fault().map(fault -> Reason.of(fault::text)).orElse(null)));
        }

        private Optional<Notice> fault() {
            return Optional.ofNullable(status.error()).or(status::stall);
        }

        /** A failed or stalled partition does not catch up. An open transaction ends on the source all the same. */
        private boolean prolongs(Notice obstacle) {
            return fault().isPresent() && !obstacle.is(StatusCode.DRAIN_OPEN_TRANSACTION);
        }
    }

    private static boolean isWatch(Notice obstacle) {
        return obstacle.is(StatusCode.SOURCE_GROUPS_UNDECIDED) || obstacle.is(StatusCode.FORWARD_SETTLING);
    }

    /** Whether the obstacle only needs time. A drain mirrors new partitions, and the mirror can pass an end offset that was read before its own. */
    private static boolean passes(Notice obstacle) {
        return isWatch(obstacle)
                || Stream.of(
                                StatusCode.DRAIN_PARTITIONS_DIFFER,
                                StatusCode.DRAIN_SOURCE_BEHIND,
                                StatusCode.DRAIN_NOT_MIRRORING,
                                StatusCode.DRAIN_LAG,
                                StatusCode.DRAIN_OPEN_TRANSACTION)
                        .anyMatch(obstacle::is);
    }
}
