package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.core.ByteRate;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Bounds the bytes that are requested or waiting to be appended, across all mirrors of this broker. A grant never exceeds a connection's fair share, so
 * that no connection starves. A caller that gets nothing is woken when bytes are returned. Thread-safe.
 */
public final class FlightBudget {
    /** One request in flight, and one response waiting to be appended. */
    private static final int GRANTS_PER_CONNECTION = 2;

    private final long bytesMax;
    private final ByteRate rate;
    private final Deque<Runnable> waiters = new ArrayDeque<>();
    private long used;
    private int connections;
    private int catchUps;

    /** @param bytesPerSecond that all mirrors together may receive, or {@link ByteRate#UNLIMITED} */
    public FlightBudget(long bytesMax, long bytesPerSecond) {
        this.bytesMax = bytesMax;
        this.rate = new ByteRate(bytesPerSecond);
    }

    /** See {@link ByteRate#change}. The caller must wake fetchers that wait under the old rate. */
    public synchronized void rate(long bytesPerSecond) {
        rate.change(bytesPerSecond);
    }

    /** How long the throttle delays the next request. */
    public synchronized long delayMs(long nowMs) {
        return rate.delayMs(nowMs);
    }

    synchronized long sessionDelayMs(long nowMs) {
        return rate.sessionDelayMs(nowMs);
    }

    /** Charges a response to the throttle. */
    public synchronized void received(long bytes, long nowMs) {
        rate.spend(bytes, nowMs);
    }

    synchronized void receivedInSession(long bytes, long nowMs) {
        rate.spendInSession(bytes, nowMs);
    }

    /** See {@link ByteRate#cost}. */
    synchronized long cost(long bytes, long bytesPerSecondAtRequest) {
        return rate.cost(bytes, bytesPerSecondAtRequest);
    }

    synchronized void onBacklogFound() {
        rate.onBacklogFound();
    }

    /** The largest request that the throttle allows. */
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
     * Grants between {@code min} and {@code wanted} bytes, or the fair share if that is less. If it returns 0, {@code wake} runs once, on any thread, when
     * bytes are returned.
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

    /** Replaces a grant with the size of its response, which can exceed the grant, and the bound, by one batch. */
    public void settle(long granted, long received) {
        give(granted - received);
    }

    /** Grants all the bytes or none. */
    synchronized boolean tryTake(long bytes) {
        boolean free = used + bytes <= bytesMax;
        if (free) {
            used += bytes;
        }
        return free;
    }

    synchronized void joinCatchUp() {
        catchUps++;
    }

    synchronized void leaveCatchUp() {
        catchUps--;
    }

    /** What one catch-up may hold. Half of the budget is left to the sessions, and an eighth to requests that fill gaps. */
    synchronized long catchUpShare() {
        return bytesMax / 8 * 3 / Math.max(1, catchUps);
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
