package io.kagami.mirror.core;

/**
 * Bytes per second, as a bucket that fills with time and holds one second's worth. What is spent is known only afterwards, so the bucket
 * may go into debt; nothing more is asked for until the debt is paid. Time is an argument, and may jump. Not thread-safe.
 *
 * <p>Fetch sessions have a second balance, which backlogs are not charged to. Caught-up partitions therefore continue while a backlog's debt is paid.
 */
public final class ByteRate {
    /** No limit. */
    public static final long UNLIMITED = Long.MAX_VALUE;

    private static final long MS_PER_SECOND = 1000;
    /** The share of the rate that sessions may use during a debt. The rest pays the debt. */
    private static final double SESSION_SHARE = 0.8;

    private long perSecond;
    private double bytes;
    /** Never below {@link #bytes}. */
    private double sessionBytes;

    private long filledMs = Long.MIN_VALUE;

    /** @param perSecond above 0, or {@link #UNLIMITED} */
    public ByteRate(long perSecond) {
        this.perSecond = positive(perSecond);
        this.bytes = (double) perSecond;
        this.sessionBytes = bytes;
    }

    /** Another rate from now on. What is owed stays owed, but for what a second of the new rate would pay: nobody waits long for an old limit. */
    public void change(long newPerSecond) {
        perSecond = positive(newPerSecond);
        bytes = Math.max(-(double) perSecond, Math.min((double) perSecond, bytes));
        sessionBytes = Math.max(bytes, Math.min((double) perSecond, sessionBytes));
    }

    private static long positive(long rate) {
        if (rate < 1) {
            throw new IllegalArgumentException("a rate must be positive, not " + rate);
        }
        return rate;
    }

    /** Most that should be asked for at once. */
    public long burst() {
        return perSecond;
    }

    /** How long to wait before more is asked for, in ms; 0: now. */
    public long delayMs(long nowMs) {
        if (perSecond == UNLIMITED) {
            return 0;
        }
        fill(nowMs);
        return msUntilPositive(bytes, (double) perSecond);
    }

    /** How long a fetch session must wait, in ms. */
    public long sessionDelayMs(long nowMs) {
        long delayMs = delayMs(nowMs);
        return Math.min(delayMs, msUntilPositive(sessionBytes, SESSION_SHARE * perSecond));
    }

    private static long msUntilPositive(double balance, double bytesPerSecond) {
        return balance > 0 ? 0 : 1 + (long) Math.ceil(-balance * MS_PER_SECOND / bytesPerSecond);
    }

    /** What a response is charged. If the rate was lowered after the request, the response costs only the time that it would have cost before. */
    public long cost(long responseBytes, long perSecondAtRequest) {
        return perSecondAtRequest <= perSecond
                ? responseBytes
                : (long) ((double) responseBytes * perSecond / perSecondAtRequest);
    }

    /** Charges the response of a fetch session. */
    public void spendInSession(long spent, long nowMs) {
        if (perSecond != UNLIMITED) {
            spend(spent, nowMs);
            sessionBytes = Math.max(bytes, sessionBytes - (double) spent);
        }
    }

    /** A session's response was the start of a backlog, so sessions owe at most one second's worth of it. */
    public void onBacklogFound() {
        sessionBytes = Math.max(sessionBytes, -(double) perSecond);
    }

    public void spend(long spent, long nowMs) {
        if (perSecond != UNLIMITED) {
            fill(nowMs);
            bytes -= (double) spent;
        }
    }

    private void fill(long nowMs) {
        if (filledMs != Long.MIN_VALUE) {
            double passed = (double) Math.max(0, nowMs - filledMs); // a clock set back fills nothing
            bytes = Math.min((double) perSecond, bytes + passed * perSecond / MS_PER_SECOND);
            double refilled = sessionBytes + SESSION_SHARE * passed * perSecond / MS_PER_SECOND;
            sessionBytes = Math.max(bytes, Math.min((double) perSecond, refilled));
        }
        filledMs = nowMs;
    }
}
