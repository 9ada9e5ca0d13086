package io.kagami.mirror.move;

/** Repeats a reading of a cluster as often as its size allows. */
final class Pace {
    private static final int PAUSE_PER_READING = 4;

    private Long endedMs;
    private long tookMs;

    /** Does nothing unless it is due. */
    void run(long everyMs, Runnable reading) {
        long beganMs = Pauses.nowMs();
        if (endedMs == null || beganMs - endedMs >= Math.max(everyMs, tookMs * PAUSE_PER_READING)) {
            reading.run();
            endedMs = Pauses.nowMs();
            tookMs = Math.min(endedMs - beganMs, 10 * everyMs);
        }
    }
}
