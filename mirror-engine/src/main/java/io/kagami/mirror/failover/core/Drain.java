package io.kagami.mirror.failover.core;

/**
 * A source end offset that the destination has reached.
 *
 * @param stillSinceMs when the source was first asked and reported this offset
 * @param measuredAtMs when it was last asked
 */
public record Drain(long sourceEnd, long stillSinceMs, long measuredAtMs) {
    /** A partition is drained when the source's end offset has not changed for this long. */
    public static final long STILL_MS = 5_000;
    /** The default timeout. */
    public static final long WAIT_MS = 30_000;

    /** @param before the previous measurement, or null */
    public static Drain after(Drain before, long sourceEnd, long atMs) {
        return new Drain(sourceEnd, before == null || before.sourceEnd != sourceEnd ? atMs : before.stillSinceMs, atMs);
    }

    public boolean isIdle() {
        return isIdleFor(STILL_MS);
    }

    public boolean isIdleFor(long ms) {
        return measuredAtMs - stillSinceMs >= ms;
    }
}
