package io.kagami.mirror.push.leader;

/**
 * The batch with the last filler, which is padded so that the next write rolls its segment. It can get a segment of its own, and Kafka's search by
 * time finds nothing behind a segment that the cleaner has emptied. So it also takes the record before its holes, or the one behind them.
 *
 * @param firstOffset where the batch begins
 * @param fillerOffset of the last filler
 * @param recordOffset the offset before the last holes or behind them, or -1
 * @param followsRecords whether the target has records before it
 */
record Padding(long firstOffset, long fillerOffset, long recordOffset, boolean followsRecords) {
    /** Above what a filler takes with gzip. */
    private static final int FILLER_BYTES_MAX = 4;

    private static final int FILLERS_MAX = 250_000;

    /** For the headers, and for a record that gzip makes larger. */
    private static final int MARGIN_BYTES = 400;

    private static final int MARGIN_DIVISOR = 500;

    /** Whether one batch of this size takes so many fillers and a record. */
    static boolean fits(long fillers, int recordBytes, int sealBytes) {
        return fillers <= FILLERS_MAX
                && fillers * FILLER_BYTES_MAX + recordBytes + MARGIN_BYTES + sealBytes / MARGIN_DIVISOR < sealBytes;
    }

    long endOffset() {
        return Math.max(fillerOffset, recordOffset) + 1;
    }
}
