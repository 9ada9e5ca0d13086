package io.kagami.mirror.copy.lag.core;

/**
 * How one partition follows its source over time. A value; each observation yields the next one. Times are monotonic.
 *
 * @param localEnd at the last observation
 * @param movedAtMs when the local log last changed, or was last known to be complete
 * @param caughtUpAtMs the destination has everything that the source had at this time
 * @param target an earlier end offset of the source that is not reached yet, or -1. Under steady writes the newest one is never reached
 */
public record Progress(long localEnd, long movedAtMs, long caughtUpAtMs, long target, long targetAtMs) {
    /** Above leader elections and the longest reconnect backoff. */
    public static final long STALL_MS = 15_000;

    /** For a partition that is observed from now on. */
    public static Progress since(long nowMs) {
        return new Progress(-1, nowMs, nowMs, -1, -1);
    }

    /**
     * @param end local end offset, -1 if the log is offline
     * @param sourceEnd -1 if unknown
     */
    public Progress observe(long end, long sourceEnd, long measuredAtMs, long nowMs) {
        boolean complete = sourceEnd >= 0 && end == sourceEnd;
        boolean reached = target >= 0 && end >= target;
        long caughtUp = Math.max(caughtUpAtMs, complete ? measuredAtMs : reached ? targetAtMs : caughtUpAtMs);
        long moved = end != localEnd ? nowMs : Math.max(movedAtMs, caughtUp);
        return target >= 0 && !reached && !complete
                ? new Progress(end, moved, caughtUp, target, targetAtMs)
                : new Progress(end, moved, caughtUp, sourceEnd > end ? sourceEnd : -1, measuredAtMs);
    }

    /** A paused partition is not expected to move. */
    public Progress paused(long nowMs) {
        return new Progress(localEnd, nowMs, caughtUpAtMs, target, targetAtMs);
    }

    public boolean stalled(long nowMs) {
        return nowMs - movedAtMs > STALL_MS;
    }
}
