package io.kagami.mirror.copy.fetch;

/**
 * The offsets between a log's end and its fetch offset: a quarantined batch, or the start of a batch in which the source's log begins. They are fetched
 * again in another leader epoch, because another leader may serve them.
 */
record SkippedOffsets(long from, long to, int leaderEpoch) {
    static final SkippedOffsets NONE = new SkippedOffsets(-1, -1, -1);

    /** The fetch offset for a log that ends at {@code end}. */
    long next(long end, int currentEpoch) {
        return leaderEpoch == currentEpoch ? reached(end) : end;
    }

    /** The offset below which nothing is left to fetch. */
    long reached(long end) {
        return from == end ? to : end;
    }

    /** After consecutive corrupt batches, the log still ends before the first. */
    SkippedOffsets plus(long first, long next, int currentEpoch) {
        return new SkippedOffsets(to == first ? from : first, next, currentEpoch);
    }
}
