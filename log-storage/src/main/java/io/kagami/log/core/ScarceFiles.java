package io.kagami.log.core;

import io.kagami.log.disk.Disk;

/**
 * Each segment takes heap, and a process without any left serves nobody: while segments are scarce, settings end no segment that its
 * log can do without. Pure; {@code crowding} is that of {@link Disk#crowding()}.
 */
public final class ScarceFiles {
    /** Beyond those that are at least half full: one that is compacted, and one that waits for it. */
    private static final int SPARE_SEGMENTS = 2;

    /** A log that doubles gets some three segments more, and retention is at most so much behind. */
    private static final int PARTS = 4;

    /** Kafka's default. */
    private static final long AMPLE_BYTES = 1 << 30;

    private ScarceFiles() {}

    /** Whether a segment may end because of its age. */
    public static boolean endsByAge(double crowding, int segments, long logBytes, int segmentBytes) {
        long needed = 1 + 2 * logBytes / segmentBytes;
        return crowding < Disk.CROWDED || (crowding < Disk.ALMOST_NONE && segments < needed + SPARE_SEGMENTS);
    }

    /** How large a segment becomes before it ends, instead of {@code segmentBytes}. */
    public static int bytesMax(double crowding, long logBytes, int segmentBytes) {
        if (crowding < Disk.CROWDED) {
            return segmentBytes;
        }
        return crowding < Disk.ALMOST_NONE
                ? (int) Math.max(segmentBytes, Math.min(logBytes / PARTS, AMPLE_BYTES))
                : Integer.MAX_VALUE;
    }
}
