package io.kagami.mirror.push.leader;

/**
 * Decides what the holes of one read become. Kafka's cleaner skips the active segment, so a sweep must roll it, which one more write does only if
 * the segment is full. The last filler is therefore padded.
 *
 * @param limit nothing is written from this offset on
 * @param sealBytes the segment size of a sweep, or 0 if no filler may be written now
 * @param gapOffset only a gap below this offset begins the fillers
 * @param padding null until the partition has stored that it has fillers
 */
record Filling(long limit, int sealBytes, long gapOffset, Padding padding) {
    enum Means {
        MARKERS,
        FILLERS,
        /** The batch of the {@link Padding}. */
        PADDING,
        /** Nothing is written until the partition has stored that it has fillers. */
        BEGIN
    }

    /** @param endOffset where the chunk ends at the latest */
    record Choice(Means means, long endOffset) {}

    static Filling markersBelow(long limit) {
        return new Filling(limit, 0, 0, null);
    }

    Filling below(long offset) {
        return new Filling(offset, sealBytes, gapOffset, padding);
    }

    /** Whether a gap at this offset would begin the fillers. */
    boolean mayBeginAt(long offset) {
        return sealBytes > 0 && padding == null && offset < Math.min(limit, gapOffset);
    }

    /** The offset whose batch the chunk from this one on needs first. */
    long readOffset(long from) {
        return padding != null && from >= padding.firstOffset() ? Math.max(from, padding.recordOffset()) : from;
    }

    Choice choose(Batches batches, long from) {
        long end = Math.min(limit, batches.nextOffset());
        if (sealBytes == 0) {
            return new Choice(Means.MARKERS, end);
        } else if (padding == null) {
            return Holes.lastGap(batches, from, Math.min(end, gapOffset)) < 0
                    ? new Choice(Means.MARKERS, end)
                    : new Choice(Means.BEGIN, from);
        }
        // A deletion, or a search for any hole, can take the writer beyond the first offset.
        return from >= padding.firstOffset()
                ? new Choice(Means.PADDING, padding.endOffset())
                : new Choice(Means.FILLERS, Math.min(end, padding.firstOffset()));
    }
}
