package io.kagami.mirror.kept.core;

import java.nio.ByteBuffer;
import java.time.Duration;

/**
 * The way of one item to its expiry. Both values are counted time, which no wall clock affects.
 *
 * @param dueMs the counted time at which the warning ends and the item expires; -1 until the warning has begun
 */
public record Countdown(long countedMs, long dueMs) {
    public static final Countdown START = new Countdown(0, -1);

    private static final long WARNING_MS_MAX = Duration.ofDays(1).toMillis();
    private static final int WARNING_FRACTION = 7;

    private static long warningMs(long keptMs) {
        return Math.min(WARNING_MS_MAX, keptMs / WARNING_FRACTION);
    }

    Countdown advance(long ms, long retentionMs) {
        Countdown next = new Countdown(countedMs + ms, dueMs);
        boolean warns = next.countedMs >= retentionMs - warningMs(retentionMs);
        return new Countdown(next.countedMs, warns ? next.endMs(retentionMs) : -1);
    }

    /** After a lowered retention, the warning suits the time for which the item has been kept. */
    private long endMs(long retentionMs) {
        return Math.max(retentionMs, isWarning() ? dueMs : countedMs + warningMs(Math.max(retentionMs, countedMs)));
    }

    /** The next warning has its full length again. */
    Countdown withoutWarning() {
        return new Countdown(countedMs, -1);
    }

    boolean isWarning() {
        return dueMs >= 0;
    }

    long remainingMs(long retentionMs) {
        return Math.max(0, (isWarning() || countedMs >= retentionMs ? endMs(retentionMs) : retentionMs) - countedMs);
    }

    boolean isDue(long retentionMs) {
        return isWarning() && remainingMs(retentionMs) == 0;
    }

    public ByteBuffer encode() {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(countedMs)
                .putLong(dueMs)
                .flip();
    }

    public static Countdown decode(ByteBuffer row) {
        return new Countdown(row.getLong(row.position()), row.getLong(row.position() + Long.BYTES));
    }
}
