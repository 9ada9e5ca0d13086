package io.kagami.broker.partition.shard;

import io.kagami.protocol.platform.Platform;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One thread that wakes shards. It does no work itself: every task posts to a partition's loop. At most one task per shard waits here,
 * and the periodic ones.
 */
public final class CoordinatorTimerLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorTimerLoop.class);

    private final ScheduledExecutorService executor;

    public CoordinatorTimerLoop() {
        this("coordinator-timer");
    }

    public CoordinatorTimerLoop(String name) {
        executor = Platform.current().newLoop(name);
    }

    public Future<?> in(long delayMs, Runnable task) {
        return executor.schedule(guarded(task), Math.max(delayMs, 0), TimeUnit.MILLISECONDS);
    }

    public void every(long periodMs, Runnable task) {
        executor.scheduleWithFixedDelay(guarded(task), periodMs, periodMs, TimeUnit.MILLISECONDS);
    }

    /** A failure is told, and must not end what is done again and again. */
    private static Runnable guarded(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                LOG.error("a timer of the coordinators failed", e);
            }
        };
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
