package io.kagami.mirror.core.failover;

/**
 * A source end offset that the destination has reached.
 *
 * @param measuredAtMs when the source was last asked
 */
public record Drain(long sourceEnd, long measuredAtMs) {
    /** A drain accepts no shorter silence of the source's topic. */
    public static final long STILL_MS = 5_000;

    /** The default timeout. */
    public static final long WAIT_MS = 30_000;
}
