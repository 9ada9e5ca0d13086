package io.kagami.broker.node;

/**
 * A token bucket that can go into debt. Time is an argument, so that the simulation can run it.
 *
 * @param burstSeconds the most that it saves up
 * @param seconds the balance at {@code atNanos}, in seconds at the full rate
 */
public record TokenBucket(double burstSeconds, double seconds, long atNanos) {
    public static TokenBucket full(double burstSeconds, long nowNanos) {
        return new TokenBucket(burstSeconds, burstSeconds, nowNanos);
    }

    /** A negative amount is a refund. */
    public TokenBucket charge(long amount, double perSecond, long nowNanos) {
        return new TokenBucket(burstSeconds, Math.min(burstSeconds, balance(nowNanos) - amount / perSecond), nowNanos);
    }

    /** Charges the amount at {@code atNanos}, except for what would add more than one second of debt. */
    public TokenBucket chargeAtMostOneSecondOfDebt(long amount, double perSecond) {
        return new TokenBucket(burstSeconds, Math.max(seconds - amount / perSecond, Math.min(seconds, 0) - 1), atNanos);
    }

    /** The time until the debt is repaid. */
    public int throttleMs() {
        return (int) Math.max(0, -seconds * 1000);
    }

    public long throttleNanos() {
        return Math.round(Math.max(0, -seconds * 1e9));
    }

    /** A full bucket is the same as a new one, and can be dropped. */
    public boolean isFull(long nowNanos) {
        return balance(nowNanos) >= burstSeconds;
    }

    private double balance(long nowNanos) {
        return Math.min(burstSeconds, seconds + (nowNanos - atNanos) / 1e9);
    }
}
