package io.kagami.broker.network;

import io.kagami.broker.node.TokenBucket;

/**
 * How many connections may come in a second, on average over {@value #WINDOW_SECONDS} of them as in Apache Kafka: a crowd after quiet times is let in
 * at once. It turns nobody away, it says how long a connection has to wait. Any thread.
 */
public final class ConnectionRate {
    static final int WINDOW_SECONDS = 10;

    private int perSecond;

    /** Null before the first connection. */
    private TokenBucket bucket;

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
        bucket = (bucket == null ? TokenBucket.full(WINDOW_SECONDS, nowNanos) : bucket).charge(1, perSecond, nowNanos);
        return bucket.throttleNanos();
    }
}
