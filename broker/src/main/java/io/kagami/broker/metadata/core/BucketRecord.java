package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.BucketState.Outcome;
import io.kagami.broker.metadata.core.BucketState.Progress;
import io.kagami.broker.metadata.core.BucketState.Target;
import io.kagami.broker.metadata.core.ClusterState.Change;
import io.kagami.protocol.status.Notice;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/** The steps of a backup round. Each names the current round, so the beginning of the next fences its coordinator. */
public sealed interface BucketRecord extends ClusterRecord {
    long round();

    @Override
    default Refusal check(ClusterState state) {
        return state.bucket().round() == round()
                ? null
                : Refusal.of(Errors.NOT_COORDINATOR, "another backup round has begun");
    }

    /** Begins the round that follows {@code round}. The record's index is its number. */
    record RoundBegun(long round, int coordinator) implements BucketRecord {
        @Override
        public RecordType type() {
            return RecordType.BUCKET_ROUND_BEGUN;
        }

        @Override
        public void apply(Change change) {
            Progress last = change.bucket.progress();
            change.bucket = change.bucket.with(new Progress(
                    change.index,
                    coordinator,
                    Outcome.RUNNING,
                    last.misses(),
                    last.causes(),
                    last.storedRound(),
                    last.completeMs()));
        }

        @Override
        public void write(ByteWriter out) {
            out.int64(round).int32(coordinator);
        }

        static RoundBegun read(ByteReader in) {
            return new RoundBegun(in.int64(), in.int32());
        }
    }

    /** Drops all but the offloaded parts of the heads, and begins the first round under a new prefix. {@link Target#NONE} ends the backup. */
    record TargetSet(long round, Target target) implements BucketRecord {
        @Override
        public RecordType type() {
            return RecordType.BUCKET_TARGET_SET;
        }

        @Override
        public Refusal check(ClusterState state) {
            return !target.url().equals(state.bucket().url()) && state.bucket().onlyCopy()
                    ? Refusal.of(Errors.POLICY_VIOLATION, "the bucket has the only copy of offloaded records")
                    : BucketRecord.super.check(state);
        }

        @Override
        public void apply(Change change) {
            Progress first = new Progress(
                    change.index, change.bucket.progress().coordinator(), Outcome.RUNNING, 0, List.of(), 0, -1);
            change.bucket = target.equals(Target.NONE)
                    ? BucketState.NONE
                    : BucketState.inheriting(target, change.bucket.heads(), change.index)
                            .with(first)
                            .withOnlyCopy(change.bucket.onlyCopy());
        }

        @Override
        public void write(ByteWriter out) {
            target.write(out.int64(round));
        }

        static TargetSet read(ByteReader in) {
            return new TargetSet(in.int64(), Target.read(in));
        }
    }

    /** Skips the stale updates. The head of an accepted one has this record's index as its revision. */
    record HeadsCommitted(long round, List<HeadUpdate> updates) implements BucketRecord {
        /** Well below the metadata log's limit, so that no election waits long behind one record. */
        private static final int HEAD_BYTES = 256 << 10;

        /** Each head is valid by itself, so a round may end between two of these records. */
        public static List<HeadsCommitted> split(long round, List<HeadUpdate> updates) {
            List<HeadsCommitted> records = new ArrayList<>();
            int from = 0;
            int bytes = 0;
            for (int to = 1; to <= updates.size(); to++) {
                ByteWriter out = new ByteWriter();
                updates.get(to - 1).head().write(out);
                bytes += out.toBytes().length;
                if (bytes >= HEAD_BYTES || to == updates.size()) {
                    records.add(new HeadsCommitted(round, List.copyOf(updates.subList(from, to))));
                    from = to;
                    bytes = 0;
                }
            }
            return records;
        }

        @Override
        public RecordType type() {
            return RecordType.BUCKET_HEADS_COMMITTED;
        }

        @Override
        public void apply(Change change) {
            ClusterState before = change.result();
            for (HeadUpdate update : updates) {
                PartitionId id = update.partition();
                // A mirror topic that is created again has the same ID.
                if (before.partition(id)
                                .filter(partition -> partition.leaderEpoch() == update.leaderEpoch())
                                .isPresent()
                        && change.topic(id.topicId()).incarnation() < round
                        && change.bucket.head(id).revision() == update.head().revision()
                        && update.head().keepsOffloaded(change.bucket.head(id))
                        && update.oldestRound() >= change.bucket.floor()) {
                    change.bucket = change.bucket.with(id, update.head().withRevision(change.index));
                }
            }
        }

        @Override
        public void write(ByteWriter out) {
            out.int64(round).list(updates, update -> {
                update.head()
                        .write(ReplicationCodec.write(out, update.partition()).int32(update.leaderEpoch()));
                out.int64(update.oldestRound());
            });
        }

        static HeadsCommitted read(ByteReader in) {
            return new HeadsCommitted(
                    in.int64(),
                    in.list(() ->
                            new HeadUpdate(ReplicationCodec.readId(in), in.int32(), BucketHead.read(in), in.int64())));
        }
    }

    /** Follows the round's heads and precedes the upload of its point, which promises this floor. */
    record PointClaimed(long round, long nonce, long floor) implements BucketRecord {
        @Override
        public RecordType type() {
            return RecordType.BUCKET_POINT_CLAIMED;
        }

        @Override
        public void apply(Change change) {
            change.bucket = change.bucket.with(new BucketState.Claim(round, nonce), floor);
        }

        @Override
        public void write(ByteWriter out) {
            out.int64(round).int64(nonce).int64(floor);
        }

        static PointClaimed read(ByteReader in) {
            return new PointClaimed(in.int64(), in.int64(), in.int64());
        }
    }

    /** Unless the round has failed, the bucket has confirmed a point with this time. */
    record RoundEnded(long round, Outcome outcome, long timeMs, List<Notice> causes) implements BucketRecord {
        @Override
        public RecordType type() {
            return RecordType.BUCKET_ROUND_ENDED;
        }

        @Override
        public void apply(Change change) {
            Progress last = change.bucket.progress();
            boolean complete = outcome == Outcome.COMPLETE;
            change.bucket = change.bucket.with(new Progress(
                    round,
                    last.coordinator(),
                    outcome,
                    complete ? 0 : last.misses() + 1,
                    causes,
                    outcome == Outcome.FAILED ? last.storedRound() : round,
                    complete ? timeMs : last.completeMs()));
        }

        @Override
        public void write(ByteWriter out) {
            BucketState.writeNotices(out.int64(round).string(outcome.name()).int64(timeMs), causes);
        }

        static RoundEnded read(ByteReader in) {
            return new RoundEnded(in.int64(), Outcome.valueOf(in.string()), in.int64(), BucketState.readNotices(in));
        }
    }

    /** Outlasts the repair of the heads, because older points still need the object. Any broker proposes it, in any round. */
    record ObjectLost(BucketState.Loss loss) implements ClusterRecord {
        @Override
        public RecordType type() {
            return RecordType.BUCKET_OBJECT_LOST;
        }

        @Override
        public Refusal check(ClusterState state) {
            return state.bucket().progress().storedRound() > 0
                    ? null
                    : Refusal.of(Errors.INVALID_REQUEST, "the backup has begun anew");
        }

        @Override
        public void apply(Change change) {
            change.bucket = change.bucket.with(change.bucket
                    .loss()
                    .filter(known -> known.round() > loss.round())
                    .or(() -> Optional.of(loss)));
        }

        @Override
        public void write(ByteWriter out) {
            loss.write(out);
        }

        static ObjectLost read(ByteReader in) {
            return new ObjectLost(BucketState.Loss.read(in));
        }
    }

    /**
     * All replicas of these partitions had their whole logs when the metadata had this index. Any change since then may have let one evict or be
     * rebuilt from the bucket.
     */
    record OffloadEnded(long index, List<PartitionId> partitions) implements ClusterRecord {
        @Override
        public RecordType type() {
            return RecordType.BUCKET_OFFLOAD_ENDED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return state.index() == index
                    ? null
                    : Refusal.of(Errors.INVALID_UPDATE_VERSION, "the metadata has changed");
        }

        @Override
        public void apply(Change change) {
            partitions.forEach(id -> change.bucket = change.bucket.with(
                    id, change.bucket.head(id).withOffloadedEnd(0).withRevision(change.index)));
        }

        @Override
        public void write(ByteWriter out) {
            out.int64(index).list(partitions, id -> ReplicationCodec.write(out, id));
        }

        static OffloadEnded read(ByteReader in) {
            return new OffloadEnded(in.int64(), in.list(() -> ReplicationCodec.readId(in)));
        }
    }

    /** When the round began, nothing was offloaded, and no pin kept salvaged records. */
    record OnlyCopyEnded(long round) implements BucketRecord {
        @Override
        public RecordType type() {
            return RecordType.BUCKET_ONLY_COPY_ENDED;
        }

        @Override
        public void apply(Change change) {
            change.bucket = change.bucket.withOnlyCopy(false);
        }

        @Override
        public void write(ByteWriter out) {
            out.int64(round);
        }

        static OnlyCopyEnded read(ByteReader in) {
            return new OnlyCopyEnded(in.int64());
        }
    }

    /** All points below the round have been collected, which ends an earlier loss. */
    record PointsExpired(long belowRound) implements ClusterRecord {
        @Override
        public RecordType type() {
            return RecordType.BUCKET_POINTS_EXPIRED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return null;
        }

        @Override
        public void apply(Change change) {
            change.bucket = change.bucket.with(change.bucket.loss().filter(loss -> loss.round() >= belowRound));
        }

        @Override
        public void write(ByteWriter out) {
            out.int64(belowRound);
        }

        static PointsExpired read(ByteReader in) {
            return new PointsExpired(in.int64());
        }
    }
}
