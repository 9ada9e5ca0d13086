package io.kagami.mirror.core.copy;

import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.LastPosition;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The records of one partition that a handover has truncated, and that its replicas retain until they are copied back. A stop restores them.
 *
 * @param holders the nodes that are asked for them; none if a recovery from a bucket lacks them
 * @param stopId of the stop that has restored them, or 0
 * @param restoredOffset the log end offset after that, or -1
 */
public record CopyBack(
        long pushId, Original original, Pushed pushed, List<Integer> holders, long stopId, long restoredOffset) {
    /**
     * The leader's log before the handover.
     *
     * @param keptOffset the offset to which it is truncated; 0 if it is emptied
     * @param compacted two logs that were compacted differently cannot be joined, because a key could lose its value or its tombstone
     * @param removedOffset compaction has removed tombstones and markers below it
     */
    public record Original(long startOffset, long keptOffset, long endOffset, boolean compacted, long removedOffset) {}

    /**
     * What distinguishes the handed-over batches from those that the target writes after it has lost them.
     *
     * @param firstOffset from here on, all records have the producer ID
     * @param leaderEpoch the target's at the handover, or -1
     */
    public record Pushed(long firstOffset, long producerId, int leaderEpoch) {}

    public CopyBack {
        holders = List.copyOf(holders);
    }

    public boolean isPending() {
        return stopId == 0;
    }

    public long endOffset() {
        return original.endOffset();
    }

    /** The offset up to which a stop would restore records, or -1. */
    public long restorableOffset() {
        return holders.isEmpty() ? -1 : endOffset();
    }

    public CopyBack inTargetEpoch(int epoch) {
        return new CopyBack(
                pushId,
                original,
                new Pushed(pushed.firstOffset(), pushed.producerId(), epoch),
                holders,
                stopId,
                restoredOffset);
    }

    public CopyBack restored(long byStop, long logEndOffset) {
        return new CopyBack(pushId, original, pushed, holders, byStop, logEndOffset);
    }

    /** A stop's position, moved behind the records that it has restored. */
    public LastPosition extend(LastPosition position) {
        return position.stopId() != stopId || restoredOffset <= position.endOffset()
                ? position
                : new LastPosition(stopId, position.mirror(), position.epoch(), restoredOffset, position.stoppedAtMs());
    }

    /** The offset below which a replica with this high watermark no longer needs the retained records. */
    public long dispensableBelow(long highWatermark) {
        return original.compacted() && highWatermark < endOffset() ? 0 : highWatermark;
    }

    /**
     * The failure if one of these verified batches has taken the place of handed-over records, or if the source has compacted such records.
     *
     * @param expectedOffset the end of the batches before them
     */
    public Optional<Failure> lossIn(ByteBuffer batches, long expectedOffset) {
        long next = expectedOffset;
        for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            long offset = BatchHeader.baseOffset(batches, at);
            boolean later = pushed.leaderEpoch() >= 0 && BatchHeader.leaderEpoch(batches, at) > pushed.leaderEpoch();
            boolean foreign = offset >= pushed.firstOffset()
                    && BatchHeader.magic(batches, at) >= 2
                    && !BatchHeader.control(batches, at)
                    && BatchHeader.producerId(batches, at) != pushed.producerId();
            if (offset < endOffset() && (later || foreign)) {
                return Optional.of(lostFrom(offset));
            }
            long end = BatchHeader.lastOffset(batches, at) + 1;
            if (BatchHeader.magic(batches, at) >= 2) {
                boolean thinned = BatchHeader.recordCount(batches, at) < end - offset;
                long missing = Math.max(pushed.firstOffset(), next);
                // A push fills every offset of a log that is not compacted.
                if (!original.compacted() && missing < Math.min(endOffset(), thinned ? end : offset)) {
                    return Optional.of(lostFrom(missing));
                }
            }
            next = end;
        }
        return Optional.empty();
    }

    /** The failure of a partition whose source has lost the records from this offset on. */
    public Failure lostFrom(long offset) {
        return Failure.permanent(StatusCode.HANDOVER_LOST.of("firstOffset", offset, "lastOffset", endOffset() - 1));
    }
}
