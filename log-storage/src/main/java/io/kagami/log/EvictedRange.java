package io.kagami.log;

import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.log.core.EpochHistory;

/**
 * What a log remembers of the offsets {@code [startOffset, endOffset)}, which belong to it but are not on its disk.
 *
 * @param maxTimestampMs no record of the range is newer
 */
public record EvictedRange(
        long startOffset, long endOffset, long sizeInBytes, long maxTimestampMs, EpochHistory epochs) {
    public static final EvictedRange NONE = new EvictedRange(0, 0, 0, -1, EpochHistory.EMPTY);

    public EvictedRange {
        if (startOffset < 0 || endOffset < startOffset || sizeInBytes < 0) {
            throw new IllegalArgumentException(
                    "no log has " + sizeInBytes + " bytes in [" + startOffset + ", " + endOffset + ")");
        }
        epochs = epochs.truncateFromStart(startOffset).truncateFromEnd(endOffset);
    }

    public boolean isEmpty() {
        return startOffset == endOffset;
    }

    /** The part within {@code [fromOffset, toOffset)}. Its size is estimated from its share of the offsets. */
    public EvictedRange within(long fromOffset, long toOffset) {
        long start = Math.max(startOffset, fromOffset);
        long end = Math.min(endOffset, toOffset);
        if (start >= end) {
            return NONE;
        }
        double share = (double) (end - start) / (endOffset - startOffset);
        return new EvictedRange(start, end, Math.round(share * sizeInBytes), maxTimestampMs, epochs);
    }

    /** For retention while the chunks are unknown. */
    SegmentFacts asSegment() {
        return new SegmentFacts(startOffset, endOffset, sizeInBytes, 0, -1, maxTimestampMs);
    }
}
