package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.ClusterState.Change;
import org.apache.kafka.common.protocol.Errors;

/**
 * One proposed change of the cluster's metadata. Each record declares its type, check, effect and bytes, and {@link RecordType} registers its reader.
 * Every node replays the log, so the check and the effect depend only on the state and the record, and are part of the format.
 */
public sealed interface ClusterRecord
        permits ClusterRecord.ClusterIdSet,
                ClusterRecord.ProducerIdsAllocated,
                ClusterRecord.ProducerIdsRaised,
                TopicRecord,
                BucketRecord,
                BucketRecord.ObjectLost,
                BucketRecord.PointsExpired,
                BucketRecord.OffloadEnded,
                ConfigRecord,
                MirrorRecord,
                ForwardingSet,
                KeptRangesChanged,
                PushRecord,
                SecurityChange,
                ReplicationChange {
    /** The type of the layout that {@link #write} produces. */
    RecordType type();

    /** Returns null if the record may be applied. Proposals race, so only the result at the time of applying counts. */
    default Refusal check(ClusterState state) {
        return null;
    }

    /** Called only after {@link #check} has accepted the record. */
    void apply(Change change);

    /** Writes the fields, without the header. */
    void write(ByteWriter out);

    /** Names the cluster; once. */
    record ClusterIdSet(String clusterId) implements ClusterRecord {
        @Override
        public RecordType type() {
            return RecordType.CLUSTER_ID_SET;
        }

        @Override
        public Refusal check(ClusterState state) {
            String known = state.clusterId();
            return known == null || known.equals(clusterId)
                    ? null
                    : Refusal.of(
                            Errors.INCONSISTENT_CLUSTER_ID,
                            "This metadata belongs to the cluster " + known + ", not to " + clusterId + ".");
        }

        @Override
        public void apply(Change change) {
            change.clusterId = clusterId;
        }

        @Override
        public void write(ByteWriter out) {
            out.string(clusterId);
        }

        static ClusterIdSet read(ByteReader in) {
            return new ClusterIdSet(in.string());
        }
    }

    /** Hands out the next {@code count} producer ids. */
    record ProducerIdsAllocated(int count) implements ClusterRecord {
        /** Above any block a broker asks for, far below what could exhaust the 63 bits. */
        private static final int PRODUCER_IDS_MAX = 1_000_000;

        @Override
        public RecordType type() {
            return RecordType.PRODUCER_IDS_ALLOCATED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return count >= 1 && count <= PRODUCER_IDS_MAX
                    ? null
                    : Refusal.of(
                            Errors.INVALID_REQUEST,
                            "a block holds 1 to " + PRODUCER_IDS_MAX + " producer ids, not " + count);
        }

        @Override
        public void apply(Change change) {
            change.nextProducerId += count;
        }

        @Override
        public void write(ByteWriter out) {
            out.int32(count);
        }

        static ProducerIdsAllocated read(ByteReader in) {
            return new ProducerIdsAllocated(in.int32());
        }
    }

    /** No producer id below this one is handed out any more. Lower or equal ones change nothing. */
    record ProducerIdsRaised(long nextProducerId) implements ClusterRecord {
        @Override
        public RecordType type() {
            return RecordType.PRODUCER_IDS_RAISED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return nextProducerId >= 0
                    ? null
                    : Refusal.of(Errors.INVALID_REQUEST, "a producer id must not be negative: " + nextProducerId);
        }

        @Override
        public void apply(Change change) {
            change.nextProducerId = Math.max(change.nextProducerId, nextProducerId);
            change.producerIdsPassed = Math.max(change.producerIdsPassed, nextProducerId);
        }

        @Override
        public void write(ByteWriter out) {
            out.int64(nextProducerId);
        }

        static ProducerIdsRaised read(ByteReader in) {
            return new ProducerIdsRaised(in.int64());
        }
    }
}
