package io.kagami.mirror.core.lag;

/**
 * What was last known of one partition's distance from its source. An unknown number is -1. The times are on the mirror's {@link LagClock}.
 *
 * @param completeAtMs when the source had nothing at or above {@code completeEnd}; it says nothing about a log that has since become shorter
 * @param offsetsAtMs when the topic's group offsets were last synced
 */
public record LagSample(long sourceEnd, long measuredAtMs, long completeEnd, long completeAtMs, long offsetsAtMs) {
    public static final LagSample UNKNOWN = new LagSample(-1, -1, -1, -1, -1);

    /** In a stored sample, it stands for the time in the {@link LagClock}, so that the sample of an idle partition does not change. */
    private static final long SHARED = -2;

    /** One measurement is converted between clocks at each report, so a smaller advance is not a new one. */
    private static final long JITTER_MS = 1_000;

    /**
     * Adds what a leader reports. A new leader knows nothing until the source responds.
     *
     * @param mirroredEnd the end of the committed log
     * @param caughtUpAtMs when that log last had every record
     */
    public LagSample observe(long end, long atMs, long mirroredEnd, long caughtUpAtMs) {
        if (mirroredEnd < 0) {
            return this;
        }
        // Equal offsets alone prove nothing, because the log may have diverged.
        boolean complete = end == mirroredEnd && caughtUpAtMs >= atMs;
        boolean measured =
                atMs >= 0 && (end > mirroredEnd || complete) && (end != sourceEnd || atMs > measuredAtMs + JITTER_MS);
        boolean caughtUp = (measured && complete) || caughtUpAtMs > completeAtMs + JITTER_MS;
        return new LagSample(
                measured ? end : sourceEnd,
                measured ? atMs : measuredAtMs,
                caughtUp ? mirroredEnd : completeEnd,
                caughtUp ? caughtUpAtMs : completeAtMs,
                offsetsAtMs);
    }

    public LagSample withOffsetsAt(long atMs) {
        return new LagSample(sourceEnd, measuredAtMs, completeEnd, completeAtMs, Math.max(offsetsAtMs, atMs));
    }

    /** When a log that ends at this offset last had every record, or -1. */
    public long completeAtMs(long endOffset) {
        return endOffset >= completeEnd ? completeAtMs : -1;
    }

    /** The time of the last measurement if that found no lag, or else -1. */
    long idleAtMs() {
        return sourceEnd == completeEnd && completeAtMs >= measuredAtMs ? measuredAtMs : -1;
    }

    /** The form to store. A time is replaced only by an earlier one. */
    public LagSample share(LagClock clock) {
        boolean idle = idleAtMs() >= Math.max(0, clock.idleAtMs());
        return new LagSample(
                sourceEnd,
                idle ? SHARED : measuredAtMs,
                completeEnd,
                idle ? SHARED : completeAtMs,
                offsetsAtMs >= Math.max(0, clock.offsetsAtMs()) ? SHARED : offsetsAtMs);
    }

    /** Reverses {@link #share}. */
    public LagSample resolve(LagClock clock) {
        return new LagSample(
                sourceEnd,
                measuredAtMs == SHARED ? clock.idleAtMs() : measuredAtMs,
                completeEnd,
                completeAtMs == SHARED ? clock.idleAtMs() : completeAtMs,
                offsetsAtMs == SHARED ? clock.offsetsAtMs() : offsetsAtMs);
    }
}
