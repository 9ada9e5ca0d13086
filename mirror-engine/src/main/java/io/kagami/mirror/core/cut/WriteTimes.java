package io.kagami.mirror.core.cut;

/**
 * When the source received the commits and the plain records that a cut discards. A transaction counts at its COMMIT marker, however long it was open.
 * Markers have the time of a source broker, but a producer can give its records any timestamp.
 *
 * @param lastMs {@link Long#MAX_VALUE} if it is unknown
 * @param commitsMs the longest time between two of the markers in one log
 */
public record WriteTimes(long firstMs, long lastMs, long commitsMs) {
    public static final WriteTimes NONE = new WriteTimes(Long.MAX_VALUE, 0, 0);

    /** A record that is this much older than a marker before it has an event time, or a producer with a wrong clock. */
    private static final long DELIVERY_MS = 30_000;

    public WriteTimes withCommit(long timestamp) {
        return plus(
                timestamp < 0
                        ? new WriteTimes(0, Long.MAX_VALUE, 0)
                        : new WriteTimes(timestamp, timestamp, firstMs == 0 ? 0 : timestamp - firstMs));
    }

    /** The records must follow a commit in their log. */
    public WriteTimes withPlainRecords(long timestamp) {
        return new WriteTimes(
                firstMs, timestamp < firstMs - DELIVERY_MS ? Long.MAX_VALUE : Math.max(lastMs, timestamp), commitsMs);
    }

    public WriteTimes plus(WriteTimes other) {
        return new WriteTimes(
                Math.min(firstMs, other.firstMs), Math.max(lastMs, other.lastMs), Math.max(commitsMs, other.commitsMs));
    }

    /** @param copiedMs for how long the mirror went on copying after the cut; it bounds the effect of wrong timestamps */
    public long spanMs(long copiedMs) {
        return Math.max(commitsMs, Math.min(lastMs - firstMs, copiedMs));
    }
}
