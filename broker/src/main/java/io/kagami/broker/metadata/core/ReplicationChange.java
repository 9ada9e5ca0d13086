package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.ClusterState.Change;
import io.kagami.broker.metadata.core.PartitionImage.LogEnd;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * A change of brokers, replicas or leaders. The elections that follow from it are computed when it is applied, so it is atomic. In a record
 * with a list of partitions, an item that is stale or names an unknown partition is skipped.
 */
public sealed interface ReplicationChange extends ClusterRecord {
    /** The most partitions that one record should name; that is below 1 MB. */
    int PARTITIONS_MAX = 5_000;

    /** @param index of this record in the metadata log */
    void applyTo(Assignments assignments, long index);

    @Override
    default void apply(Change change) {
        change.assign(assignments -> applyTo(assignments, change.index));
    }

    /** A change that counts only if it names the broker's current epoch. */
    sealed interface OfBroker extends ReplicationChange {
        int broker();

        long brokerEpoch();

        @Override
        default Refusal check(ClusterState state) {
            return state.brokers().epoch(broker()) == brokerEpoch()
                    ? null
                    : Refusal.of(
                            Errors.STALE_BROKER_EPOCH,
                            "Broker " + broker() + " no longer has the epoch " + brokerEpoch() + ".");
        }
    }

    /** @param cleanEpoch the broker epoch in which the node last shut down cleanly, or -1 */
    record BrokerRegistered(Registration registration, long cleanEpoch) implements ReplicationChange {
        @Override
        public RecordType type() {
            return RecordType.BROKER_REGISTERED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return ReplicationRules.checkRegistration(state, registration).orElse(null);
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            int id = registration.id();
            boolean clean =
                    cleanEpoch >= 0 && cleanEpoch == assignments.brokers().epoch(id);
            assignments.setBrokers(assignments.brokers().register(registration, index));
            assignments.changeAll(partition -> partition.restarted(id, clean));
        }

        @Override
        public void write(ByteWriter out) {
            ReplicationCodec.write(out, registration).int64(cleanEpoch);
        }

        static BrokerRegistered read(ByteReader in) {
            return new BrokerRegistered(ReplicationCodec.readRegistration(in), in.int64());
        }
    }

    record BrokerFenced(int broker, long brokerEpoch) implements OfBroker {
        @Override
        public RecordType type() {
            return RecordType.BROKER_FENCED;
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            assignments.fence(broker, true);
        }

        @Override
        public void write(ByteWriter out) {
            writeBroker(out, this);
        }

        static BrokerFenced read(ByteReader in) {
            return new BrokerFenced(in.int32(), in.int64());
        }
    }

    record BrokerUnfenced(int broker, long brokerEpoch) implements OfBroker {
        @Override
        public RecordType type() {
            return RecordType.BROKER_UNFENCED;
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            assignments.fence(broker, false);
        }

        @Override
        public void write(ByteWriter out) {
            writeBroker(out, this);
        }

        static BrokerUnfenced read(ByteReader in) {
            return new BrokerUnfenced(in.int32(), in.int64());
        }
    }

    record BrokerUnregistered(int broker) implements ReplicationChange {
        @Override
        public RecordType type() {
            return RecordType.BROKER_UNREGISTERED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return ReplicationRules.checkUnregistration(state, broker).orElse(null);
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            assignments.setBrokers(assignments.brokers().without(broker));
            assignments.settleAll();
        }

        @Override
        public void write(ByteWriter out) {
            out.int32(broker);
        }

        static BrokerUnregistered read(ByteReader in) {
            return new BrokerUnregistered(in.int32());
        }
    }

    /** Proposed by the leader of the partitions. */
    record IsrsChanged(int broker, long brokerEpoch, List<IsrChange> changes) implements OfBroker {
        @Override
        public RecordType type() {
            return RecordType.ISRS_CHANGED;
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            changes.forEach(each -> assignments.change(each.id(), partition -> partition.changeIsr(broker, each)));
        }

        @Override
        public void write(ByteWriter out) {
            writeBroker(out, this);
            out.list(
                    changes,
                    each -> ReplicationCodec.writeMap(
                            ReplicationCodec.write(out, each.id()).int32(each.partitionEpoch()),
                            each.members(),
                            (id, epoch) -> out.int32(id).int64(epoch)));
        }

        static IsrsChanged read(ByteReader in) {
            return new IsrsChanged(
                    in.int32(),
                    in.int64(),
                    in.list(() -> new IsrChange(
                            ReplicationCodec.readId(in),
                            in.int32(),
                            ReplicationCodec.readMap(in, in::int32, in::int64))));
        }
    }

    /** @param members the new ISR; each added member has the broker epoch in which it caught up */
    record IsrChange(PartitionId id, int partitionEpoch, Map<Integer, Long> members) {}

    /** The replicas may lack records that they had acknowledged. */
    record ReplicasFailed(int broker, long brokerEpoch, Failure failure, List<PartitionId> partitions)
            implements OfBroker {
        @Override
        public RecordType type() {
            return RecordType.REPLICAS_FAILED;
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            partitions.forEach(id -> assignments.change(id, partition -> partition.failed(broker, failure)));
        }

        @Override
        public void write(ByteWriter out) {
            writeBroker(out, this);
            out.string(failure.name()).list(partitions, id -> ReplicationCodec.write(out, id));
        }

        static ReplicasFailed read(ByteReader in) {
            return new ReplicasFailed(
                    in.int32(), in.int64(), Failure.valueOf(in.string()), in.list(() -> ReplicationCodec.readId(in)));
        }
    }

    enum Failure {
        /** The log cannot be used. */
        OFFLINE,
        /** The log is usable again after crash recovery. */
        RECOVERED,
        /** The log is missing, or it is an older copy. */
        LOST
    }

    /** Sent for partitions that {@link PartitionImage#comparesLogOf compare} the broker's log. */
    record LogEndsReported(int broker, long brokerEpoch, List<LogEndReport> reports) implements OfBroker {
        @Override
        public RecordType type() {
            return hasEpochs() ? RecordType.LOG_ENDS_REPORTED_WITH_EPOCHS : RecordType.LOG_ENDS_REPORTED;
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            reports.forEach(each -> assignments.change(
                    each.id(), partition -> partition.reportLogEnd(broker, each.leaderEpoch(), each.end())));
        }

        /** Log ends with their epochs have a type of their own, which nodes before metadata version 5 cannot read. */
        private boolean hasEpochs() {
            return reports.stream().anyMatch(each -> !each.end().epochs().isEmpty());
        }

        @Override
        public void write(ByteWriter out) {
            writeBroker(out, this);
            boolean withEpochs = hasEpochs();
            out.list(
                    reports,
                    each -> ReplicationCodec.write(
                            ReplicationCodec.write(out, each.id()).int32(each.leaderEpoch()), each.end(), withEpochs));
        }

        static LogEndsReported read(ByteReader in, boolean withEpochs) {
            return new LogEndsReported(
                    in.int32(),
                    in.int64(),
                    in.list(() -> new LogEndReport(
                            ReplicationCodec.readId(in), in.int32(), ReplicationCodec.readLogEnd(in, withEpochs))));
        }
    }

    record LogEndReport(PartitionId id, int leaderEpoch, LogEnd end) {}

    /**
     * Replaces all stamps of the broker's log directories; see {@link BrokerImage#stamps}. From metadata version 5. It also carries the broker's
     * heap, because older nodes must be able to read a registration.
     */
    record DirectoriesStamped(int broker, long brokerEpoch, Map<Uuid, Long> stamps, int heapUnits) implements OfBroker {
        @Override
        public RecordType type() {
            return RecordType.DIRECTORIES_STAMPED;
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            assignments.setBrokers(assignments
                    .brokers()
                    .with(assignments
                            .brokers()
                            .node(broker)
                            .orElseThrow()
                            .withStamps(stamps)
                            .withHeapUnits(heapUnits)));
        }

        @Override
        public void write(ByteWriter out) {
            writeBroker(out, this);
            ReplicationCodec.writeStamps(out, stamps);
            out.int32(heapUnits);
        }

        static DirectoriesStamped read(ByteReader in) {
            return new DirectoriesStamped(
                    in.int32(), in.int64(), ReplicationCodec.readMap(in, in::uuid, in::int64), in.int32());
        }
    }

    /** Proposed by the leader: the {@link PartitionImage#lost lost} replicas empty their logs and copy its log. From metadata version 5. */
    record LostLogsDiscarded(int broker, long brokerEpoch, List<Discard> discards) implements OfBroker {
        @Override
        public RecordType type() {
            return RecordType.LOST_LOGS_DISCARDED;
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            discards.forEach(each -> assignments.change(
                    each.id(), partition -> partition.discardLost(broker, each.partitionEpoch(), index)));
        }

        @Override
        public void write(ByteWriter out) {
            writeBroker(out, this);
            out.list(discards, each -> ReplicationCodec.write(out, each.id()).int32(each.partitionEpoch()));
        }

        static LostLogsDiscarded read(ByteReader in) {
            return new LostLogsDiscarded(
                    in.int32(), in.int64(), in.list(() -> new Discard(ReplicationCodec.readId(in), in.int32())));
        }
    }

    record Discard(PartitionId id, int partitionEpoch) {}

    /** Moves leadership to the preferred replicas, or, if {@code unclean}, gives offline partitions any available replica as leader. */
    record LeadersElected(boolean unclean, List<PartitionId> partitions) implements ReplicationChange {
        @Override
        public RecordType type() {
            return RecordType.LEADERS_ELECTED;
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            partitions.forEach(id -> assignments.change(
                    id, unclean ? PartitionChange::allowUncleanElection : PartitionChange::electPreferred));
        }

        @Override
        public void write(ByteWriter out) {
            out.int8(unclean ? 1 : 0).list(partitions, id -> ReplicationCodec.write(out, id));
        }

        static LeadersElected read(ByteReader in) {
            return new LeadersElected(in.int8() != 0, in.list(() -> ReplicationCodec.readId(in)));
        }
    }

    /** Gives a time to the undated {@link Incident incidents} up to a number. From metadata version 5. */
    record IncidentsDated(long lastNumber, long timeMs) implements ReplicationChange {
        @Override
        public RecordType type() {
            return RecordType.INCIDENTS_DATED;
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            assignments.dateIncidents(this);
        }

        @Override
        public void write(ByteWriter out) {
            out.int64(lastNumber).int64(timeMs);
        }

        static IncidentsDated read(ByteReader in) {
            return new IncidentsDated(in.int64(), in.int64());
        }
    }

    record PartitionsReassigned(List<Reassignment> reassignments) implements ReplicationChange {
        @Override
        public RecordType type() {
            return RecordType.PARTITIONS_REASSIGNED;
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            reassignments.stream()
                    .filter(each -> ReplicationRules.checkReassignment(assignments.state(), each)
                            .isEmpty())
                    .forEach(each ->
                            assignments.change(each.id(), partition -> partition.reassign(each.target(), index)));
        }

        @Override
        public void write(ByteWriter out) {
            out.list(
                    reassignments,
                    each -> ReplicationCodec.write(out, each.id()).list(each.target(), out::int32));
        }

        static PartitionsReassigned read(ByteReader in) {
            return new PartitionsReassigned(
                    in.list(() -> new Reassignment(ReplicationCodec.readId(in), in.list(in::int32))));
        }
    }

    /** @param target empty to cancel the current reassignment */
    record Reassignment(PartitionId id, List<Integer> target) {}

    /** Proposed by the leader of mirror partitions. */
    record LogsTruncated(int broker, long brokerEpoch, List<TruncationPoint> points) implements OfBroker {
        @Override
        public RecordType type() {
            return RecordType.LOGS_TRUNCATED;
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            points.forEach(each -> assignments.replace(each.id(), (topic, partition) -> {
                PartitionImage truncated = assignments.dropsOffloaded(each)
                        ? partition
                        : MirroringRules.truncated(partition, broker, each, index);
                if (!truncated.equals(partition)) {
                    assignments.lowerHead(each, index);
                }
                return truncated;
            }));
        }

        @Override
        public void write(ByteWriter out) {
            writeBroker(out, this);
            out.list(
                    points,
                    each -> ReplicationCodec.write(
                                    ReplicationCodec.write(out, each.id()).int32(each.leaderEpoch()), each.truncation())
                            .int8(each.includesLeader() ? 1 : 0));
        }

        static LogsTruncated read(ByteReader in) {
            return new LogsTruncated(
                    in.int32(),
                    in.int64(),
                    in.list(() -> new TruncationPoint(
                            ReplicationCodec.readId(in),
                            in.int32(),
                            ReplicationCodec.readTruncation(in),
                            in.int8() != 0)));
        }
    }

    /** @param includesLeader false for the point that is {@link Mirroring#pointDue due} at the leader's log end */
    record TruncationPoint(PartitionId id, int leaderEpoch, Truncation truncation, boolean includesLeader) {}

    /** The broker has made these pending truncations durable. */
    record TruncationsApplied(int broker, long brokerEpoch, List<AppliedTruncation> applied) implements OfBroker {
        @Override
        public RecordType type() {
            return RecordType.TRUNCATIONS_APPLIED;
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            applied.forEach(each -> assignments.replace(
                    each.id(),
                    (topic, partition) -> MirroringRules.truncationApplied(partition, broker, each.index())));
        }

        @Override
        public void write(ByteWriter out) {
            writeBroker(out, this);
            out.list(applied, each -> ReplicationCodec.write(out, each.id()).int64(each.index()));
        }

        static TruncationsApplied read(ByteReader in) {
            return new TruncationsApplied(
                    in.int32(),
                    in.int64(),
                    in.list(() -> new AppliedTruncation(ReplicationCodec.readId(in), in.int64())));
        }
    }

    /** @param index as in {@link Mirroring.Pending} */
    record AppliedTruncation(PartitionId id, long index) {}

    /** The leaders have finished the stop of these mirror partitions, which become writable. */
    record MirrorsReleased(List<Release> releases) implements ReplicationChange {
        @Override
        public RecordType type() {
            return RecordType.MIRRORS_RELEASED;
        }

        @Override
        public void applyTo(Assignments assignments, long index) {
            releases.forEach(each -> assignments.replace(
                    each.id(), (topic, partition) -> MirroringRules.released(partition, topic, each)));
        }

        @Override
        public void write(ByteWriter out) {
            out.list(
                    releases,
                    each -> ReplicationCodec.write(out, each.id())
                            .int32(each.tenure())
                            .int64(each.stopId())
                            .int64(each.atMs()));
        }

        static MirrorsReleased read(ByteReader in) {
            return new MirrorsReleased(
                    in.list(() -> new Release(ReplicationCodec.readId(in), in.int32(), in.int64(), in.int64())));
        }
    }

    /** @param tenure the {@link PartitionImage#electedEpoch} of the leader */
    record Release(PartitionId id, int tenure, long stopId, long atMs) {}

    private static void writeBroker(ByteWriter out, OfBroker record) {
        out.int32(record.broker()).int64(record.brokerEpoch());
    }
}
