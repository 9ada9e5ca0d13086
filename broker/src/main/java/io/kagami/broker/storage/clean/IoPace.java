package io.kagami.broker.storage.clean;

import io.kagami.log.clean.Pace;
import java.util.function.LongSupplier;

/** One budget of bytes per second for threads that work in the background together, and the switch that ends them. Any thread. */
public final class IoPace implements Pace {
    private static final double NANOS = 1e9;

    /** Nobody waits for longer than that for a change. */
    private static final double EVER_NANOS = 1e18;

    /** Unused budget is kept for so long, so that a short rest does not slow a thread down for ever. */
    private static final long BURST_NANOS = 100_000_000;

    private double bytesPerSecond;
    private final LongSupplier nanoClock;
    private double freeAtNanos;
    private boolean stopped;
    /** Nobody goes on waiting for what was worked out before the last change. */
    private int changes;

    /**
     * @param bytesPerSecond 0 lets nothing through
     * @param nanoClock as {@link System#nanoTime}
     */
    public IoPace(double bytesPerSecond, LongSupplier nanoClock) {
        this.bytesPerSecond = bytesPerSecond;
        this.nanoClock = nanoClock;
        this.freeAtNanos = nanoClock.getAsLong();
    }

    /** From now on; what was spent before is forgiven, and who waits or rests looks again. */
    public synchronized void bytesPerSecond(double other) {
        bytesPerSecond = other;
        freeAtNanos = nanoClock.getAsLong();
        changes++;
        notifyAll();
    }

    @Override
    public void spent(long bytes) throws Stopped {
        synchronized (this) {
            freeAtNanos = Math.max(freeAtNanos, (double) nanoClock.getAsLong() - BURST_NANOS)
                    + bytes / bytesPerSecond * NANOS;
            waitUntil((long) Math.min(freeAtNanos, nanoClock.getAsLong() + EVER_NANOS));
            if (stopped) {
                throw new Stopped();
            }
        }
    }

    /** Waits for a time, or less when everything ends or the rate is changed. */
    public synchronized void rest(long ms) {
        waitUntil(nanoClock.getAsLong() + ms * 1_000_000);
    }

    /** Ended by {@link #stop}, not by an interrupt: that would close the file channel that is being read, for every reader. */
    private synchronized void waitUntil(long nanos) {
        int seen = changes;
        try {
            for (long left = nanos - nanoClock.getAsLong(); !stopped && changes == seen && left > 0; ) {
                wait(Math.min(left / 1_000_000 + 1, 1_000));
                left = nanos - nanoClock.getAsLong();
            }
        } catch (InterruptedException e) {
            stopped = true;
            Thread.currentThread().interrupt();
        }
    }

    public synchronized boolean stopped() {
        return stopped;
    }

    public synchronized void stop() {
        stopped = true;
        notifyAll();
    }
}
