package io.kagami.mirror.core;

/**
 * Whether a partition is drained: all that the source has is here, and the source's end has stood still for a while of which answers of the source
 * tell. A value; each look yields the next one.
 *
 * @param sourceEnd at the last look
 * @param stillSinceMs since when all of it is here, -1 when it is not
 * @param measuredAtMs of the last look
 * @param reason why it is not drained, null when it is
 */
public record Drain(long sourceEnd, long stillSinceMs, long measuredAtMs, String reason) {
    /** The source's end has to stand still for so long. */
    public static final long STILL_MS = 5_000;
    /** The default timeout. */
    public static final long WAIT_MS = 30_000;

    public static final Drain BEGIN = new Drain(-1, -1, -1, "the partition has not been checked yet");

    /**
     * @param lag records behind, -1 when unknown
     * @param end source's end, -1 when unknown
     * @param measured when the source told, in ms
     * @param openSince first offset of the oldest transaction that is open here, -1 when none is
     */
    public Drain look(Phase phase, long lag, long end, long measured, long openSince) {
        if (phase != Phase.MIRRORING) {
            return new Drain(end, -1, measured, "the partition is in state " + (phase == null ? "NONE" : phase));
        }
        if (lag < 0 || end < 0) {
            return new Drain(end, -1, measured, "the source end offset is unknown: the source does not respond");
        }
        if (lag > 0) {
            return new Drain(end, -1, measured, lag + " records are not mirrored yet");
        }
        if (openSince >= 0) {
            String open = "a transaction that began at offset " + openSince + " is still open on the source";
            return new Drain(end, -1, measured, open);
        }
        long since = stillSinceMs < 0 || end != sourceEnd ? measured : stillSinceMs;
        boolean drained = measured - since >= STILL_MS;
        return new Drain(
                end,
                since,
                measured,
                drained ? null : "caught up; waiting until the source has been idle for " + STILL_MS / 1000 + " s");
    }
}
