package io.kagami.broker.security.core;

/**
 * A token bucket that holds one second of a quota and can go into debt.
 *
 * @param seconds the balance at {@code atNanos}, in seconds at the full rate
 */
public record QuotaBucket(double seconds, long atNanos) {
    private static final double BURST_SECONDS = 1;

    public static QuotaBucket full(long nowNanos) {
        return new QuotaBucket(BURST_SECONDS, nowNanos);
    }

    /** A negative amount is a refund. */
    public QuotaBucket charge(long amount, double perSecond, long nowNanos) {
        return new QuotaBucket(Math.min(BURST_SECONDS, balance(nowNanos) - amount / perSecond), nowNanos);
    }

    /** Charges the amount at {@code atNanos}, except for what would add more than one second of debt. */
    public QuotaBucket chargeAtMostOneSecondOfDebt(long amount, double perSecond) {
        return new QuotaBucket(Math.max(seconds - amount / perSecond, Math.min(seconds, 0) - 1), atNanos);
    }

    /** The time until the debt is repaid. */
    public int throttleMs() {
        return (int) Math.max(0, -seconds * 1000);
    }

    /** A full bucket is the same as a new one, and can be dropped. */
    public boolean isFull(long nowNanos) {
        return balance(nowNanos) >= BURST_SECONDS;
    }

    private double balance(long nowNanos) {
        return Math.min(BURST_SECONDS, seconds + (nowNanos - atNanos) / 1e9);
    }
}
