package io.kagami.broker.core.cluster;

import io.kagami.broker.core.cluster.PartitionImage.LogEnd;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * A change of brokers, replicas or leaders. The elections that follow from it are computed when it is applied, so it is atomic. In a record
 * with a list of partitions, an item that is stale or names an unknown partition is skipped.
 */
public sealed interface ReplicationChange extends ClusterRecord {
    /** The most partitions that one record should name; that is below 1 MB. */
    int PARTITIONS_MAX = 5_000;

    /** A change that counts only if it names the broker's current epoch. */
    sealed interface OfBroker extends ReplicationChange {
        int broker();

        long brokerEpoch();
    }

    /** @param cleanEpoch the broker epoch in which the node last shut down cleanly, or -1 */
    record BrokerRegistered(Registration registration, long cleanEpoch) implements ReplicationChange {}

    record BrokerFenced(int broker, long brokerEpoch) implements OfBroker {}

    record BrokerUnfenced(int broker, long brokerEpoch) implements OfBroker {}

    record BrokerUnregistered(int broker) implements ReplicationChange {}

    /** Proposed by the leader of the partitions. */
    record IsrsChanged(int broker, long brokerEpoch, List<IsrChange> changes) implements OfBroker {}

    /** @param members the new ISR; each added member has the broker epoch in which it caught up */
    record IsrChange(PartitionId id, int partitionEpoch, Map<Integer, Long> members) {}

    /** The replicas may lack records that they had acknowledged. */
    record ReplicasFailed(int broker, long brokerEpoch, Failure failure, List<PartitionId> partitions)
            implements OfBroker {}

    enum Failure {
        /** The log cannot be used. */
        OFFLINE,
        /** The log is usable again after crash recovery. */
        RECOVERED,
        /** The log is missing, or it is an older copy. */
        LOST
    }

    /** Sent for partitions that {@link PartitionImage#comparesLogOf compare} the broker's log. */
    record LogEndsReported(int broker, long brokerEpoch, List<LogEndReport> reports) implements OfBroker {}

    record LogEndReport(PartitionId id, int leaderEpoch, LogEnd end) {}

    /**
     * Replaces all stamps of the broker's log directories; see {@link BrokerImage#stamps}. From metadata version 5. It also carries the broker's
     * capacity, because older nodes must be able to read a registration.
     */
    record DirectoriesStamped(int broker, long brokerEpoch, Map<Uuid, Long> stamps, int replicasMax)
            implements OfBroker {}

    /** Proposed by the leader: the {@link PartitionImage#lost lost} replicas empty their logs and copy its log. From metadata version 5. */
    record LostLogsDiscarded(int broker, long brokerEpoch, List<Discard> discards) implements OfBroker {}

    record Discard(PartitionId id, int partitionEpoch) {}

    /** Moves leadership to the preferred replicas, or, if {@code unclean}, gives offline partitions any available replica as leader. */
    record LeadersElected(boolean unclean, List<PartitionId> partitions) implements ReplicationChange {}

    /** Gives a time to the undated {@link Incident incidents} up to a number. From metadata version 5. */
    record IncidentsDated(long lastNumber, long timeMs) implements ReplicationChange {}

    record PartitionsReassigned(List<Reassignment> reassignments) implements ReplicationChange {}

    /** @param target empty to cancel the current reassignment */
    record Reassignment(PartitionId id, List<Integer> target) {}

    /** Proposed by the leader of mirror partitions. */
    record LogsTruncated(int broker, long brokerEpoch, List<TruncationPoint> points) implements OfBroker {}

    /** @param includesLeader false for the point that is {@link Mirroring#pointDue due} at the leader's log end */
    record TruncationPoint(PartitionId id, int leaderEpoch, Truncation truncation, boolean includesLeader) {}

    /** The broker has made these pending truncations durable. */
    record TruncationsApplied(int broker, long brokerEpoch, List<AppliedTruncation> applied) implements OfBroker {}

    /** @param index as in {@link Mirroring.Pending} */
    record AppliedTruncation(PartitionId id, long index) {}

    /** The leaders have finished the stop of these mirror partitions, which become writable. */
    record MirrorsReleased(List<Release> releases) implements ReplicationChange {}

    /** @param tenure the {@link PartitionImage#electedEpoch} of the leader */
    record Release(PartitionId id, int tenure, long stopId, long atMs) {}
}
