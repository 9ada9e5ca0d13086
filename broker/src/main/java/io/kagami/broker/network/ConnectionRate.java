package io.kagami.broker.network;

import java.util.concurrent.TimeUnit;

/**
 * How many connections may come in a second, on average over {@value #WINDOW_SECONDS} of them as in Apache Kafka: a crowd after quiet times is let in
 * at once. It turns nobody away, it says how long a connection has to wait. Any thread.
 */
public final class ConnectionRate {
    static final int WINDOW_SECONDS = 10;

    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(WINDOW_SECONDS);

    private int perSecond;
    private long paidNanos;
    private boolean begun;

    public ConnectionRate(int perSecond) {
        this.perSecond = perSecond;
    }

    /** For connections that come from now on. */
    public synchronized void set(int wanted) {
        perSecond = wanted;
    }

    /**
     * Counts a connection.
     *
     * @param nowNanos of a clock that only goes forward
     * @return nanoseconds that it has to wait, 0 = none
     */
    synchronized long admit(long nowNanos) {
        if (!begun || paidNanos - nowNanos < -WINDOW_NANOS) {
            paidNanos = nowNanos - WINDOW_NANOS;
            begun = true;
        }
        paidNanos += TimeUnit.SECONDS.toNanos(1) / perSecond;
        return Math.max(0, paidNanos - nowNanos);
    }
}
