package io.kagami.broker.node;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The wall clock for deleting what is old: when somebody sets it ahead, that counts only {@link #DOUBTED_MS} after it was noticed. So who sets a wrong date can take it
 * back before all records are too old. Back it goes at once. Any thread.
 */
public final class SettledClock implements InstantSource {
    static final long DOUBTED_MS = 600_000;

    /** More than a clock that is merely corrected moves between two looks. */
    private static final long JUMP_MS = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(SettledClock.class);

    private final InstantSource wall;
    private final LongSupplier nanoTime;
    private final long originNanos;
    /** How far the wall clock that counts is ahead of the elapsed time. */
    private long aheadMs;

    private boolean doubting;
    private long doubtedSinceMs;

    /** @param nanoTime as {@link System#nanoTime}, which nobody can set */
    public SettledClock(InstantSource wall, LongSupplier nanoTime) {
        this.wall = wall;
        this.nanoTime = nanoTime;
        this.originNanos = nanoTime.getAsLong();
        this.aheadMs = wall.millis() - elapsedMs();
    }

    /** A view that shows the epoch while the cluster is frozen, so that nothing is old enough to expire. */
    public InstantSource unless(BooleanSupplier frozen) {
        return () -> {
            Instant now = instant();
            return frozen.getAsBoolean() ? Instant.EPOCH : now;
        };
    }

    private long elapsedMs() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - originNanos);
    }

    @Override
    public synchronized long millis() {
        long elapsedMs = elapsedMs();
        long now = wall.millis() - elapsedMs;
        boolean jumped = now - aheadMs > JUMP_MS;
        if (jumped && !doubting) {
            doubtedSinceMs = elapsedMs;
            LOG.warn(
                    "The clock is ahead by {}: it was set, or the machine stood still. If it is wrong, set it back: in {} minutes records and offsets that are too old by it are deleted",
                    Duration.ofSeconds((now - aheadMs) / 1_000),
                    TimeUnit.MILLISECONDS.toMinutes(DOUBTED_MS));
        }
        doubting = jumped && elapsedMs - doubtedSinceMs < DOUBTED_MS;
        if (!doubting) {
            aheadMs = now;
        }
        return elapsedMs + aheadMs;
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(millis());
    }
}
