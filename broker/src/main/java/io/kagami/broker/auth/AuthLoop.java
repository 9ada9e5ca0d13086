package io.kagami.broker.auth;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Threads for what would block an event loop: verifying tokens and tickets, and reloading certificates. They start on first use. */
final class AuthLoop implements AutoCloseable {
    private static final int THREADS = 4;
    private static final int QUEUED_BYTES_MAX = 16 << 20;
    private static final int TASK_BYTES = 1024;

    private final ScheduledExecutorService threads =
            Executors.newScheduledThreadPool(THREADS, new DefaultThreadFactory("auth-loop", true));
    private final Semaphore queuedBytes = new Semaphore(QUEUED_BYTES_MAX);

    /** Returns empty if too many logins are already waiting. */
    <T> Optional<CompletableFuture<T>> submit(int tokenBytes, Supplier<T> task) {
        int bytes = tokenBytes + TASK_BYTES;
        return queuedBytes.tryAcquire(bytes)
                ? Optional.of(CompletableFuture.supplyAsync(task, threads)
                        .whenComplete((result, failure) -> queuedBytes.release(bytes)))
                : Optional.empty();
    }

    void every(long intervalMs, Runnable task) {
        threads.scheduleWithFixedDelay(task, intervalMs, intervalMs, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        threads.shutdown();
    }
}
