package io.kagami.mirror.copy.lag.core;

/**
 * Limits how far provisional lag samples move from the last flushed one. Whichever of them survives a power failure, it therefore bounds the
 * lost ones, and an offset gap can cover them.
 */
public final class LagDrift {
    /** The first checkpoint after this time is flushed. */
    public static final long UNFLUSHED_MS_MAX = 60_000;

    private static final double RATE_FACTOR_MIN = 0.9;
    private static final double RATE_FACTOR_MAX = 1.35;

    private LagDrift() {}

    /** Whether the sample may stay unflushed. A figure that becomes known or unknown, or an offset that falls, may not. */
    public static boolean allows(LagSample flushed, LagSample next) {
        double rateMax = flushed.peakRate() * RATE_FACTOR_MAX;
        long growth = next.sourceEnd() - flushed.sourceEnd();
        boolean similarRate = next.peakRate() == flushed.peakRate()
                || (next.peakRate() >= flushed.peakRate() * RATE_FACTOR_MIN && next.peakRate() <= rateMax);
        return similarRate && growth >= 0 && growth <= offsets(rateMax) && next.completeEnd() >= flushed.completeEnd();
    }

    /** The highest peak rate that a lost sample can have had. */
    public static double lostRateMax(double survivingRate) {
        return survivingRate * RATE_FACTOR_MAX / RATE_FACTOR_MIN;
    }

    /** How far the source's end offset in a lost sample can have been above that of the surviving one. */
    public static long lostOffsetsMax(LagSample surviving) {
        return (long) Math.ceil(offsets(lostRateMax(surviving.peakRate())));
    }

    private static double offsets(double rate) {
        return Math.max(0, rate) * UNFLUSHED_MS_MAX / 1000;
    }
}
