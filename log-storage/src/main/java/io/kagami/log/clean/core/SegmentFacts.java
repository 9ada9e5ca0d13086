package io.kagami.log.clean.core;

/**
 * What cleaning needs to know of a segment.
 *
 * @param endOffset base offset of the next segment, of the last one the log end; exclusive
 * @param indexEntries entries of its larger index
 * @param firstTimestampMs of its first batch; -1 when there is none
 * @param largestTimestampMs of all batches, or of the file where the batches have none
 * @param writtenMs by the broker's clock; later changes of the files can make it later than the last append
 */
public record SegmentFacts(
        long baseOffset,
        long endOffset,
        long sizeInBytes,
        int indexEntries,
        long firstTimestampMs,
        long largestTimestampMs,
        long writtenMs) {
    /** For a range that has no file. */
    public SegmentFacts(
            long baseOffset,
            long endOffset,
            long sizeInBytes,
            int indexEntries,
            long firstTimestampMs,
            long largestTimestampMs) {
        this(
                baseOffset,
                endOffset,
                sizeInBytes,
                indexEntries,
                firstTimestampMs,
                largestTimestampMs,
                largestTimestampMs);
    }

    /** Replaces timestamps in the future with the file's time. Only eviction may go by the result, because it deletes no record. */
    public SegmentFacts withoutFutureTimestamps(long nowMs) {
        return new SegmentFacts(
                baseOffset,
                endOffset,
                sizeInBytes,
                indexEntries,
                firstTimestampMs > nowMs ? writtenMs : firstTimestampMs,
                largestTimestampMs > nowMs ? writtenMs : largestTimestampMs,
                writtenMs);
    }
}
