package io.kagami.mirror;

import java.time.InstantSource;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread {@code mirror-loop-NAME}. Its queue holds at most one task per request or append in flight (both bounded by the byte budget), per partition
 * timer, and per admin command.
 */
public final class MirrorLoop implements MirrorExecutor, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorLoop.class);
    private static final long ORIGIN_NANOS = System.nanoTime();

    private final String mirror;
    private final InstantSource clock;
    private final ScheduledThreadPoolExecutor executor;
    private volatile Thread thread;

    public MirrorLoop(String mirror, InstantSource clock) {
        this.mirror = mirror;
        this.clock = clock;
        this.executor = new ScheduledThreadPoolExecutor(1, task -> {
            Thread created = new Thread(task, "mirror-loop-" + mirror);
            created.setDaemon(true);
            thread = created;
            return created;
        });
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    @Override
    public void post(Runnable task) {
        try {
            executor.execute(guarded(task));
        } catch (RejectedExecutionException e) {
            // This happens only after close.
            LOG.atDebug().addKeyValue("mirror", mirror).log("Dropped a task of a closed mirror");
        }
    }

    @Override
    public Cancel after(long delayMs, Runnable task) {
        try {
            ScheduledFuture<?> scheduled = executor.schedule(guarded(task), delayMs, TimeUnit.MILLISECONDS);
            return () -> scheduled.cancel(false);
        } catch (RejectedExecutionException e) {
            return () -> {};
        }
    }

    @Override
    public long nowMs() {
        return clock.millis();
    }

    @Override
    public long elapsedMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - ORIGIN_NANOS);
    }

    @Override
    public double jitter() {
        return ThreadLocalRandom.current().nextDouble();
    }

    @Override
    public boolean inLoop() {
        return Thread.currentThread() == thread;
    }

    /** No further executor; does not wait. */
    public void shutdown() {
        executor.shutdown();
    }

    /** Waits up to five seconds for queued tasks. Delayed tasks are dropped. */
    @Override
    public void close() {
        executor.shutdown();
        try {
            if (!executor.awaitTermination(5, TimeUnit.SECONDS)) {
                executor.shutdownNow();
            }
        } catch (InterruptedException e) {
            executor.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }

    private Runnable guarded(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (Throwable t) {
                // This is a bug, but the other partitions still need the thread.
                LOG.atError().addKeyValue("mirror", mirror).setCause(t).log("A mirror loop task failed");
            }
        };
    }
}
