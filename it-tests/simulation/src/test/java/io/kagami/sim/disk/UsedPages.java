package io.kagami.sim.disk;

import java.util.Arrays;

/** When each page of a file was last read or written, and so whether a real kernel would still have it. */
public final class UsedPages {
    private static final long NEVER = Long.MIN_VALUE;

    private long[] usedMs = {};

    public void use(long position, long length, long nowMs) {
        int end = endPage(position, length);
        if (end > usedMs.length) {
            int known = usedMs.length;
            usedMs = Arrays.copyOf(usedMs, Math.max(end, 2 * known));
            Arrays.fill(usedMs, known, usedMs.length, NEVER);
        }
        Arrays.fill(usedMs, (int) (position / Pages.PAGE_BYTES), end, nowMs);
    }

    public boolean usedSince(long position, long length, long sinceMs) {
        int end = endPage(position, length);
        return end <= usedMs.length
                && Arrays.stream(usedMs, (int) (position / Pages.PAGE_BYTES), end)
                        .allMatch(ms -> ms >= sinceMs);
    }

    private static int endPage(long position, long length) {
        return (int) Math.ceilDiv(position + length, Pages.PAGE_BYTES);
    }
}
