package io.kagami.mirror.fetch;

import io.kagami.mirror.core.ByteRate;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Bytes that may be asked for or wait for their append, over all mirrors of this broker: back-pressure without a queue of data. A grant may be
 * less than wanted, and is never more than a share that leaves as much for every other connection, or those that were first would keep it all. Who
 * gets nothing is woken when bytes come back. Thread-safe.
 */
public final class FlightBudget {
    /** One that is asked for, and one that waits for its append. */
    private static final int GRANTS_PER_CONNECTION = 2;

    private final long bytesMax;
    private final ByteRate rate;
    private final Deque<Runnable> waiters = new ArrayDeque<>();
    private long used;
    private int connections;

    public FlightBudget(long bytesMax) {
        this(bytesMax, ByteRate.UNLIMITED);
    }

    /** @param bytesPerSecond that all mirrors together may receive, or {@link ByteRate#UNLIMITED} */
    public FlightBudget(long bytesMax, long bytesPerSecond) {
        this.bytesMax = bytesMax;
        this.rate = new ByteRate(bytesPerSecond);
    }

    /** As for {@link ByteRate#change}. Who waits for the old rate must be woken by the caller. */
    public synchronized void rate(long bytesPerSecond) {
        rate.change(bytesPerSecond);
    }

    /** How long nobody should ask for more, in ms. */
    public synchronized long delayMs(long nowMs) {
        return rate.delayMs(nowMs);
    }

    /** That much was received. */
    public synchronized void received(long bytes, long nowMs) {
        rate.spend(bytes, nowMs);
    }

    /** Most that should be asked for at once. */
    public synchronized long burst() {
        return rate.burst();
    }

    /** One more connection shares the budget, until it leaves. */
    public synchronized void join() {
        connections++;
    }

    public synchronized void leave() {
        connections--;
    }

    /**
     * Takes between {@code min} and {@code wanted} bytes, or its share if that is less, or nothing (0): then {@code wake} runs once, on some thread,
     * when it is worth asking again.
     */
    public synchronized long take(long min, long wanted, Runnable wake) {
        long share = Math.max(1, bytesMax / GRANTS_PER_CONNECTION / Math.max(1, connections));
        long most = Math.min(wanted, share);
        long free = bytesMax - used;
        if (free >= Math.min(min, most)) {
            long granted = Math.min(free, most);
            used += granted;
            return granted;
        }
        waiters.add(wake);
        return 0;
    }

    /** An answer was larger than what was granted for it (one large batch): takes the rest, even beyond the bound. */
    public synchronized void takeMore(long bytes) {
        used += bytes;
    }

    public void give(long bytes) {
        Runnable[] woken;
        synchronized (this) {
            used -= bytes;
            if (used < 0) {
                throw new IllegalStateException("more bytes released than reserved");
            }
            woken = waiters.toArray(Runnable[]::new);
            waiters.clear();
        }
        for (Runnable wake : woken) {
            wake.run();
        }
    }

    public synchronized long used() {
        return used;
    }
}
