package io.kagami.broker.node;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/**
 * Nanoseconds in which this process ran. While it is stopped, or its machine is moved, it hears no heartbeat, and must not end the sessions of those who
 * sent them: between two looks no more than {@link #PAUSE_NANOS_MAX} counts. Thread-safe; like {@link System#nanoTime} it has no relation to the wall clock.
 */
public final class AwakeTime implements LongSupplier {
    /** How often somebody has to {@link #look}. */
    public static final long LOOK_MS = 200;

    static final long PAUSE_NANOS_MAX = 1_000_000_000;

    private final LongSupplier nanoTime;
    private final AtomicReference<Mark> mark;

    /** {@code awake} had counted at {@code nanos}. */
    private record Mark(long nanos, long awake) {
        long at(long now) {
            // readers on other cores may be a moment behind
            return awake + Math.max(0, Math.min(PAUSE_NANOS_MAX, now - nanos));
        }
    }

    public AwakeTime(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.mark = new AtomicReference<>(new Mark(nanoTime.getAsLong(), 0));
    }

    @Override
    public long getAsLong() {
        Mark last = mark.get();
        return last.at(nanoTime.getAsLong());
    }

    public void look() {
        long now = nanoTime.getAsLong();
        mark.updateAndGet(last -> now - last.nanos() <= 0 ? last : new Mark(now, last.at(now)));
    }
}
