package io.kagami.mirror.copy.lag.core;

/**
 * When a partition's end offset was last seen to grow. A producer that writes once a minute looks stopped for most of the time, so only a silence that is
 * long by its own standard shows that it has stopped.
 *
 * @param lastMs the time of the last growth, or -1
 * @param pauseMs the time between the last two, or 0
 * @param earlierPauseMs the one before that, or 0
 */
public record WriteRhythm(long lastMs, long pauseMs, long earlierPauseMs) {
    public static final WriteRhythm NONE = new WriteRhythm(-1, 0, 0);

    private static final int MISSED_WRITES = 2;

    public WriteRhythm onGrowth(long atMs) {
        return atMs <= lastMs ? this : new WriteRhythm(atMs, lastMs < 0 ? 0 : atMs - lastMs, pauseMs);
    }

    /** Whether another write is to be expected. Fewer than three writes have no rhythm. */
    public boolean continues(long nowMs) {
        return earlierPauseMs > 0 && nowMs - lastMs < MISSED_WRITES * Math.max(pauseMs, earlierPauseMs);
    }
}
