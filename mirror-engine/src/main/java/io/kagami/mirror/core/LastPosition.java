package io.kagami.mirror.core;

/**
 * Where a stopped mirror partition ended; kept per (source cluster id, topic id, partition) for as long as the broker lives, because a
 * mirror in the other direction starts from it.
 *
 * @param stopId metadata index of the record that asked for the stop
 * @param mirror name of the mirror, which may be deleted since
 * @param epoch leader epoch of the last mirrored batch, -1 when there was none or it is gone since
 * @param endOffset end of the mirrored records, exclusive
 * @param stoppedAtMs wall clock
 * @param startOffset the log start offset at the stop, or null if it is unknown; it is stored from format version 9
 */
public record LastPosition(long stopId, String mirror, int epoch, long endOffset, long stoppedAtMs, Long startOffset) {
    public LastPosition(long stopId, String mirror, int epoch, long endOffset, long stoppedAtMs) {
        this(stopId, mirror, epoch, endOffset, stoppedAtMs, null);
    }

    public LastPosition withStartOffset(long offset) {
        return new LastPosition(stopId, mirror, epoch, endOffset, stoppedAtMs, offset);
    }

    public LastPosition withoutEpoch() {
        return new LastPosition(stopId, mirror, -1, endOffset, stoppedAtMs, startOffset);
    }

    /** The records from the offset on are gone, so it cannot be above; of what epoch the last one is then, is not known. */
    public LastPosition lowered(long offset) {
        return offset >= endOffset ? this : new LastPosition(stopId, mirror, -1, offset, stoppedAtMs, startOffset);
    }
}
