package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.Mirroring.Pending;
import io.kagami.broker.metadata.core.ReplicationChange.Release;
import io.kagami.broker.metadata.core.ReplicationChange.TruncationPoint;
import java.util.List;

/**
 * How a partition's {@link Mirroring} changes. A stale request returns the partition as it is.
 *
 * <p>The invariant is that a replica of a read-only partition holds a prefix of the leader's log once it has no pending truncation: each
 * leader's log equals its predecessor's below the point that it names, and a replica that was away applies the combination of all points.
 */
final class MirroringRules {
    private MirroringRules() {}

    /** A node that was down may still have the log of a deleted topic with the same id, so every replica starts by emptying its log. */
    static PartitionImage created(PartitionImage partition, Brokers brokers, long index) {
        Mirroring mirroring = Mirroring.NONE.started(false);
        // A single node misses no deletion, and its stored records must replay without a truncation.
        return partition.with(
                brokers.singleNode()
                        ? mirroring
                        : mirroring.truncate(partition.replicas(), Truncation.restartAt(0), index));
    }

    /** A follower may hold uncommitted writes of clients, in an epoch that the source has used too. */
    static PartitionImage started(PartitionImage partition) {
        return partition.with(partition.mirroring().started(partition.replicas().size() > 1));
    }

    /** The new leader epoch fences fetches from before the truncation, and makes consumers validate their positions. */
    static PartitionImage truncated(PartitionImage partition, int leader, TruncationPoint point, long index) {
        Mirroring mirroring = partition.mirroring();
        if (partition.leader() != leader
                || partition.leaderEpoch() != point.leaderEpoch()
                || !mirroring.readOnly()
                || mirroring.pending().containsKey(leader)
                || mirroring.pointDue() == point.includesLeader()) {
            return partition;
        }
        List<Integer> replicas = partition.replicas().stream()
                .filter(replica -> point.includesLeader() || replica != leader)
                .toList();
        return partition
                .withLeaderEpoch(partition.leaderEpoch() + 1)
                .with(mirroring.withPointDue(false).truncate(replicas, point.truncation(), index));
    }

    static PartitionImage truncationApplied(PartitionImage partition, int replica, long index) {
        Pending pending = partition.mirroring().pending().get(replica);
        return pending == null || pending.index() != index
                ? partition
                : partition.with(partition.mirroring().without(List.of(replica)));
    }

    static PartitionImage released(PartitionImage partition, TopicImage topic, Release release) {
        boolean current = topic.role().isStopped()
                && topic.desiredIndex() == release.stopId()
                && partition.electedEpoch() == release.tenure()
                && partition.mirroring().readOnly()
                && !partition.mirroring().pointDue()
                && !partition.mirroring().copiesBack();
        return current ? partition.with(partition.mirroring().released(release.atMs())) : partition;
    }
}
