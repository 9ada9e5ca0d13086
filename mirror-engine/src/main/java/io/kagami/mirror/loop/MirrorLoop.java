package io.kagami.mirror.loop;

import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.time.InstantSource;
import java.util.Random;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread {@code mirror-loop-NAME}. Its queue holds at most one task per request or append in flight (both bounded by the byte budget), per partition
 * timer, and per admin command.
 */
public final class MirrorLoop implements MirrorExecutor, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorLoop.class);

    private static final long CLOSE_MS = 5_000;

    private final String mirror;
    private final InstantSource clock;
    private final ScheduledExecutorService executor;
    private final Random random = Platform.current().newRandom();

    /** Null between tasks. */
    private volatile Thread thread;

    public MirrorLoop(String mirror, InstantSource clock) {
        this.mirror = mirror;
        this.clock = clock;
        this.executor = Platform.current().newLoop("mirror-loop-" + mirror);
    }

    @Override
    public void post(Runnable task, Runnable dropped) {
        try {
            executor.execute(() -> run(task));
        } catch (RejectedExecutionException e) {
            // This happens only after close.
            LOG.atDebug().addKeyValue("mirror", mirror).log("Dropped a task of a closed mirror");
            dropped.run();
        }
    }

    @Override
    public Cancel after(long delayMs, Runnable task) {
        try {
            ScheduledFuture<?> scheduled = executor.schedule(() -> run(task), delayMs, TimeUnit.MILLISECONDS);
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
        return TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime());
    }

    @Override
    public double jitter() {
        return random.nextDouble();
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
        if (!Tasks.awaitTermination(executor, CLOSE_MS)) {
            executor.shutdownNow();
        }
    }

    private void run(Runnable task) {
        thread = Thread.currentThread();
        try {
            task.run();
        } catch (Throwable t) {
            // This is a bug, but the other partitions still need the thread.
            LOG.atError().addKeyValue("mirror", mirror).setCause(t).log("A mirror loop task failed");
        } finally {
            thread = null;
        }
    }
}
