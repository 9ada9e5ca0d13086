package io.kagami.mirror.failover.restore.core;

/**
 * When the topics that have caught up get their configs and group offsets reset. A reset runs the syncs of the whole mirror, so a larger mirror must have
 * longer pauses, or the work of restoring all its topics would grow with their square.
 */
public record ResetPace(long notBeforeMs) {
    public static final ResetPace FIRST = new ResetPace(Long.MIN_VALUE);

    private static final long PAUSE_MS_PER_PARTITION = 2;

    /** Well below the time after which the command stops waiting. */
    private static final long PAUSE_MAX_MS = RestoreState.IDLE_MS / 2;

    public static ResetPace afterReset(long nowMs, long partitions) {
        return new ResetPace(nowMs + Math.min(PAUSE_MAX_MS, PAUSE_MS_PER_PARTITION * partitions));
    }

    /**
     * The last topics do not wait.
     *
     * @param anyNew whether a topic has been marked since the last poll
     */
    public boolean isDue(int caughtUp, int marked, boolean anyNew, long nowMs) {
        return caughtUp > 0 && (nowMs >= notBeforeMs || (caughtUp == marked && !anyNew));
    }
}
