package io.kagami.broker.partition.core;

/**
 * How the offloading logs of one directory share its room, which is the free space above the floor. They evict to keep two margins free, and
 * mirrors leave the last one to producers and other topics.
 *
 * @param localBytes of all these logs
 */
public record OffloadRoom(long marginBytes, int logs, long localBytes) {
    /** 5% of a large disk, and a quarter of what a small one has above its floor. */
    public static long marginOf(long capacityBytes, long floorBytes) {
        return Math.max(0, Math.min((capacityBytes - floorBytes) / 4, Math.max(floorBytes, capacityBytes / 20)));
    }

    public boolean exceedsShare(long logBytes, long roomBytes) {
        return logBytes > roomBytes / logs;
    }

    /** Whether the log is among those that have taken too much. The others continue, even if it can never be evicted. */
    public boolean mustShrink(long logBytes, long roomBytes) {
        return roomBytes < marginBytes && exceedsShare(logBytes, roomBytes);
    }

    /** Whether the log's mirror must wait. Many logs can fill a disk with one append each, so half of the margin stops all. */
    public boolean delays(long logBytes, long roomBytes) {
        return mustShrink(logBytes, roomBytes) || roomBytes < Math.min(marginBytes / 2, localBytes);
    }
}
