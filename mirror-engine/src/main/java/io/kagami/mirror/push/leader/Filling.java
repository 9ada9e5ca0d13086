package io.kagami.mirror.push.leader;

/**
 * Decides what the holes of one read become. Kafka's cleaner skips the active segment, so a sweep must roll it, which one more write does only if
 * the segment is full. The last filler is therefore padded. It can then get a segment of its own, which the cleaner would leave empty, and Kafka's
 * search by time finds nothing behind an empty segment. So the next record shares its batch.
 *
 * @param limit nothing is written from this offset on
 * @param sealBytes the segment size of a sweep, or 0 if no filler may be written now
 * @param begun whether the partition has stored that it has fillers
 * @param gapOffset if it has begun, the hole that gets the last filler; otherwise only a gap below this offset begins them
 * @param paired whether the record behind the last filler may be swept too
 */
record Filling(long limit, int sealBytes, boolean begun, long gapOffset, boolean paired) {
    enum Means {
        MARKERS,
        FILLERS,
        /** One padded filler, with the next record if that is below the end. */
        PADDING,
        /** Nothing is written until the partition has stored that it has fillers. */
        BEGIN
    }

    /** @param endOffset where the chunk ends at the latest */
    record Choice(Means means, long endOffset) {}

    static Filling markersBelow(long limit) {
        return new Filling(limit, 0, false, 0, false);
    }

    Filling below(long offset) {
        return new Filling(offset, sealBytes, begun, gapOffset, paired);
    }

    Choice choose(Batches batches, long from) {
        long end = Math.min(limit, batches.nextOffset());
        if (sealBytes == 0) {
            return new Choice(Means.MARKERS, end);
        } else if (!begun) {
            return Holes.lastGap(batches, from, Math.min(end, gapOffset)) < 0
                    ? new Choice(Means.MARKERS, end)
                    : new Choice(Means.BEGIN, from);
        }
        return from == gapOffset
                ? new Choice(Means.PADDING, from + (paired ? 2 : 1))
                : new Choice(Means.FILLERS, Math.min(end, gapOffset));
    }
}
