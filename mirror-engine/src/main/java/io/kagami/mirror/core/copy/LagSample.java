package io.kagami.mirror.core.copy;

import java.util.Optional;

/**
 * What was last known of one partition's distance from its source. An unknown number is -1. The times are on the mirror's {@link LagClock}.
 *
 * @param completeAtMs when the source had nothing at or above {@code completeEnd}; it says nothing about a log that has since become shorter
 * @param offsetsAtMs when the topic's group offsets were last synced
 * @param peakRate the fastest recent growth of the source's end offset, in offsets per second
 */
public record LagSample(
        long sourceEnd, long measuredAtMs, long completeEnd, long completeAtMs, long offsetsAtMs, double peakRate) {
    public static final LagSample UNKNOWN = new LagSample(-1, -1, -1, -1, -1);

    /** In a stored sample, it stands for the time in the {@link LagClock}, so that the sample of an idle partition does not change. */
    private static final long SHARED = -2;

    /** One measurement is converted between clocks at each report, so a smaller advance is not a new one. */
    private static final long JITTER_MS = 1_000;

    /** Counts only the time in which the partition grows, so the sample of an idle one does not change. */
    private static final double PEAK_HALF_LIFE_MS = 3_600_000;

    public LagSample(long sourceEnd, long measuredAtMs, long completeEnd, long completeAtMs, long offsetsAtMs) {
        this(sourceEnd, measuredAtMs, completeEnd, completeAtMs, offsetsAtMs, -1);
    }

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
                offsetsAtMs,
                peakRate);
    }

    public LagSample withOffsetsAt(long atMs) {
        return new LagSample(sourceEnd, measuredAtMs, completeEnd, completeAtMs, Math.max(offsetsAtMs, atMs), peakRate);
    }

    public LagSample withPeakRate(double rate) {
        return new LagSample(sourceEnd, measuredAtMs, completeEnd, completeAtMs, offsetsAtMs, rate);
    }

    /** Adds the growth since an earlier measurement to the peak rate. Empty if they are so close that one batch would look like a burst. */
    public Optional<LagSample> withRateSince(LagSample earlier) {
        long elapsedMs = measuredAtMs - earlier.measuredAtMs;
        if (elapsedMs <= JITTER_MS) {
            return Optional.empty();
        }
        long offsets = sourceEnd - earlier.sourceEnd;
        return Optional.of(withPeakRate(
                offsets <= 0
                        ? Math.max(0, peakRate)
                        : Math.max(
                                offsets * 1000.0 / elapsedMs,
                                peakRate * Math.pow(0.5, elapsedMs / PEAK_HALF_LIFE_MS))));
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
                offsetsAtMs >= Math.max(0, clock.offsetsAtMs()) ? SHARED : offsetsAtMs,
                peakRate);
    }

    /** Reverses {@link #share}. */
    public LagSample resolve(LagClock clock) {
        return new LagSample(
                sourceEnd,
                measuredAtMs == SHARED ? clock.idleAtMs() : measuredAtMs,
                completeEnd,
                completeAtMs == SHARED ? clock.idleAtMs() : completeAtMs,
                offsetsAtMs == SHARED ? clock.offsetsAtMs() : offsetsAtMs,
                peakRate);
    }
}
