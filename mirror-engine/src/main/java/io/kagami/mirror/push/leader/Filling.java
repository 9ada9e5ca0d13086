package io.kagami.mirror.push.leader;

import io.kagami.protocol.status.PushCost;

/**
 * Decides what the holes of one read become. Kafka's cleaner skips the active segment, so a sweep must roll it, which one more write does only if
 * the segment is full. The last filler near the end of the log is therefore padded, and each read leaves its last hole to the next, which may find
 * later ones.
 *
 * @param limit nothing is written from this offset on
 * @param sealBytes the segment size of a sweep, or 0 if no filler may be written now
 * @param begun whether the partition has stored that it has fillers
 * @param owesPadding whether the last filler may be unpadded
 * @param horizon the end of the offsets that are known to come
 */
record Filling(long limit, int sealBytes, boolean begun, boolean owesPadding, long horizon) {
    /** Cheaper markers are not worth the padding that follows fillers. */
    private static final double MARKER_SECONDS_MAX = 0.02;

    /** No offset takes less than half a byte on the target. */
    private static final int OFFSETS_PER_BYTE_MAX = 2;

    enum Means {
        MARKERS,
        FILLERS,
        /** One padded filler. */
        PADDING,
        /** Nothing is written until the partition has stored that it has fillers. */
        BEGIN
    }

    /** @param endOffset where the chunk ends at the latest */
    record Choice(Means means, long endOffset) {}

    static Filling markersBelow(long limit) {
        return new Filling(limit, 0, false, false, limit);
    }

    Choice choose(Batches batches, long from) {
        long end = Math.min(limit, batches.nextOffset());
        Choice markers = new Choice(Means.MARKERS, end);
        if (sealBytes == 0) {
            return markers;
        }
        Holes holes = Holes.of(batches, from);
        if (!begun) {
            double reads = (double) (horizon - from) / (batches.nextOffset() - from);
            return holes.beginFillers(reads) ? new Choice(Means.BEGIN, from) : markers;
        }
        // The headers do not show on which side of the first offset a batch has its gaps.
        boolean mayHaveHoles =
                holes.count() > 0 || !LazyRecords.hasNoGaps(batches.all().get(0).view());
        if (!mayHaveHoles
                || (!owesPadding && PushCost.markerSeconds(holes.count(), holes.runs()) < MARKER_SECONDS_MAX)) {
            return markers;
        }
        if (horizon - end >= (long) OFFSETS_PER_BYTE_MAX * sealBytes) {
            return new Choice(Means.FILLERS, end);
        }
        long last = Holes.last(batches, from, end);
        if (last == from) {
            return new Choice(Means.PADDING, from + 1);
        }
        return last < 0 ? markers : new Choice(Means.FILLERS, last);
    }
}
