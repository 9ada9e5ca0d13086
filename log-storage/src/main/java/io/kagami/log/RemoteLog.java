package io.kagami.log;

import io.kagami.log.LogView.TimestampOffset;
import io.kagami.log.clean.core.SegmentFacts;
import java.util.List;
import java.util.Optional;

/**
 * The other copy of a log's evicted batches. A range {@code [from, to)} stands for the batches whose last offsets lie in it. Thread-safe.
 *
 * <p>No method waits for that copy, and none takes what it cannot read for absent: it answers from a cache, or throws {@link NotLocalException}.
 */
public interface RemoteLog {
    /** Verified batches. */
    interface Slice extends LogSlice {
        /** The offset after the last batch. */
        long endOffset();
    }

    /** The first batch of the range, and further ones within the size that start below the upper offset. Empty only if the range has none. */
    Optional<Slice> read(long from, long to, long upperOffset, int bytesMax);

    /** The first batch of the range whose largest timestamp is at least this one. */
    Optional<Slice> batchAtOrAfter(long from, long to, long timestampMs);

    /** See {@link LogView#maxTimestamp}. */
    Optional<TimestampOffset> maxTimestamp(long from, long to);

    /** The first {@code countMax} transactions, ascending by first offset, whose abort markers lie in the range and which begin below the bound. */
    List<AbortedTxn> aborted(long from, long to, long firstOffsetBound, int countMax);

    long sizeInBytes(long from, long to);

    /** The offset after the last batch of the range, or {@code from}. */
    long endOffset(long from, long to);

    /** Consecutive parts that cover the range, for retention. The oldest are single chunks, and a later one may stand for many. */
    List<SegmentFacts> parts(long from, long to);

    /** The log that consists of the range, which must have a batch. It ends at {@link #endOffset}. */
    LogPrefix prefix(long from, long to);
}
