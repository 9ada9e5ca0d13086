package io.kagami.broker.partition;

import io.kagami.broker.partition.core.Divergence;
import io.kagami.broker.partition.core.PrefixCodec;
import io.kagami.log.Appended;
import io.kagami.log.LogPrefix;
import io.kagami.log.LogView;
import io.kagami.log.LogView.EpochEnd;
import io.kagami.log.PartitionLog;
import io.kagami.log.Removals;
import io.kagami.log.StartDigest;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.log.core.Removal;
import io.kagami.log.core.Removal.Reason;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * The leader's response to a follower's fetch of one partition, and its effect on the follower's log.
 *
 * @param leaderEpoch and {@code fetchOffset} as in the request
 * @param outOfRange the leader's log does not contain the fetch offset, or cannot continue this log because of compaction
 * @param diverging null unless the logs diverge
 * @param prefix present if the leader has evicted the fetch offset
 * @param removedEnd the end offset of the leader's {@link Removals} if it is above the fetch offset or there is a prefix, else -1
 * @param startDigest the value of the leader's {@link StartDigest}, or -1
 */
public record LeaderResponse(
        int leaderEpoch,
        long fetchOffset,
        boolean outOfRange,
        EpochEnd diverging,
        Optional<LogPrefix> prefix,
        ByteBuffer records,
        long highWatermark,
        long startOffset,
        long removedEnd,
        int startDigest) {
    /** Whether the follower acts on a response with this error. */
    public static boolean isApplicable(Errors error) {
        return error == Errors.NONE
                || error == Errors.OFFSET_OUT_OF_RANGE
                || error == Errors.OFFSET_MOVED_TO_TIERED_STORAGE;
    }

    /** @throws CorruptRecordException if it has a damaged prefix */
    public static LeaderResponse of(int leaderEpoch, long fetchOffset, PartitionData data, ByteBuffer records) {
        EpochEnd diverging = data.divergingEpoch().epoch() < 0
                ? null
                : new EpochEnd(
                        data.divergingEpoch().epoch(), data.divergingEpoch().endOffset());
        boolean evicted = data.errorCode() == Errors.OFFSET_MOVED_TO_TIERED_STORAGE.code();
        return new LeaderResponse(
                leaderEpoch,
                fetchOffset,
                data.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code(),
                diverging,
                evicted ? Optional.of(PrefixCodec.read(records)) : Optional.empty(),
                evicted ? ByteBuffer.allocate(0) : records,
                data.highWatermark(),
                data.logStartOffset(),
                data.snapshotId().endOffset(),
                data.snapshotId().epoch());
    }

    /** On the leader. Kafka uses this tagged field only for its metadata log, and followers of earlier versions ignore it. */
    public static void putRemovals(PartitionData data, long fetchOffset, Removals removals) {
        if (removals.endOffset() > fetchOffset) {
            data.snapshotId().setEndOffset(removals.endOffset());
        }
    }

    /** On the leader. It uses the other half of the field of {@link #putRemovals}. */
    public static void putStartDigest(PartitionData data, LogView view) {
        view.startDigest().ifPresent(digest -> data.snapshotId().setEpoch(digest.value()));
    }

    /** Whether the follower must truncate its log. Such a response's records are not read. */
    public boolean truncates() {
        return outOfRange || diverging != null || prefix.isPresent();
    }

    LeaderResponse withoutRecords() {
        return new LeaderResponse(
                leaderEpoch,
                fetchOffset,
                outOfRange,
                diverging,
                prefix,
                ByteBuffer.allocate(0),
                highWatermark,
                startOffset,
                removedEnd,
                startDigest);
    }

    /** On the partition's loop. The records may bypass the page cache if they are {@code uncached}. */
    void applyTo(PartitionLog log, Replica replica, boolean uncached) {
        RecordRemover remover = replica.remover();
        if (outOfRange) {
            remover.remove(Removal.restartAt(startOffset, Reason.LEADER_TRUNCATION));
            remover.followStart(startOffset, startDigest);
        } else if (prefix.isPresent()) {
            remover.restartAfter(prefix.get(), removedEnd);
            remover.followStart(startOffset, startDigest);
        } else if (diverging != null) {
            remover.remove(truncation(log, replica));
        } else {
            append(log, remover, uncached);
            replica.role().replicated(log.view(), highWatermark);
            remover.followStart(startOffset, startDigest);
        }
    }

    private Removal truncation(PartitionLog log, Replica replica) {
        LogView view = log.view();
        long offset = Divergence.truncationOffset(view, diverging);
        long committed =
                Math.max(replica.watermarks(view).high(), view.removals().endOffset());
        // After an unclean election, the truncated records may be the reason why compaction removed earlier ones.
        return offset < committed && log.options().compaction().enabled()
                ? Removal.restartAt(startOffset, Reason.LEADER_TRUNCATION)
                : Removal.from(offset, Reason.LEADER_TRUNCATION);
    }

    private void append(PartitionLog log, RecordRemover remover, boolean uncached) {
        Walk walk = BatchWalker.walk(records, true);
        // If two batches overlap, the earlier one may be the misplaced one. The leader verifies a repeated fetch.
        if (walk.fault() != null
                && (walk.batches() == 0
                        || BatchHeader.baseOffset(records, records.position() + walk.validBytes())
                                < walk.nextOffset())) {
            throw new CorruptRecordException("The leader of " + log.name() + " sent a corrupt " + walk.fault());
        }
        if (walk.batches() == 0) {
            return;
        }
        if (walk.firstOffset() < fetchOffset) {
            // The fetch offset lies inside a batch, as a log start can. The whole batch is kept, so that the replicas
            // are identical.
            boolean losesPrefix = log.view().startOffset() < walk.firstOffset()
                    && walk.firstOffset() < log.view().localStartOffset();
            remover.remove(Removal.from(walk.firstOffset(), Reason.LEADER_TRUNCATION));
            if (losesPrefix) {
                return;
            }
        }
        ByteBuffer whole = records.duplicate().limit(records.position() + walk.validBytes());
        Optional<Appended> appended = uncached && removedEnd <= log.view().endOffset()
                ? log.appendBacklog(leaderEpoch, whole)
                : log.appendReplicated(leaderEpoch, whole, removedEnd);
        if (appended.isEmpty()) {
            throw new CorruptRecordException("The leader of " + log.name() + " in epoch " + leaderEpoch
                    + " sent a batch of the later epoch " + walk.maxEpoch());
        }
    }
}
