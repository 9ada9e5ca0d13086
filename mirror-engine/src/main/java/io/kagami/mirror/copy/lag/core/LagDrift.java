package io.kagami.mirror.copy.lag.core;

/**
 * How far release 0.9.0 let its provisional lag samples move from the last flushed one. Whichever of them survives a power failure, it bounds
 * the lost ones, so an offset gap can cover them during an upgrade.
 */
public final class LagDrift {
    private static final long UNFLUSHED_MS_MAX = 60_000;
    private static final double RATE_FACTOR_MIN = 0.9;
    private static final double RATE_FACTOR_MAX = 1.35;

    private LagDrift() {}

    /** The highest peak rate that a lost sample can have had. */
    public static double lostRateMax(double survivingRate) {
        return survivingRate * RATE_FACTOR_MAX / RATE_FACTOR_MIN;
    }

    /** How far the source's end offset in a lost sample can have been above that of the surviving one. */
    public static long lostOffsetsMax(LagSample surviving) {
        return (long) Math.ceil(Math.max(0, lostRateMax(surviving.peakRate())) * UNFLUSHED_MS_MAX / 1000);
    }
}
