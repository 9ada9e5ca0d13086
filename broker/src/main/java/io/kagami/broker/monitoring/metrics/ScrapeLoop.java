package io.kagami.broker.monitoring.metrics;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** A thread that renders HTTP responses, so that the event loops of clients do not. It starts with the first task and ends when it is idle. */
public final class ScrapeLoop implements Executor, AutoCloseable {
    /** More than the connections of the listener, each of which has one request in progress. */
    static final int QUEUED_MAX = 128;

    private static final int IDLE_SECONDS = 120;

    private final ThreadPoolExecutor thread;

    public ScrapeLoop(String name) {
        thread = new ThreadPoolExecutor(
                1,
                1,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(QUEUED_MAX),
                new DefaultThreadFactory(name, true));
        thread.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
        thread.execute(task);
    }

    /** Fails with a {@link RejectedExecutionException} if the queue is full or the loop is closed. */
    public <T> CompletableFuture<T> submit(Supplier<T> task) {
        try {
            return CompletableFuture.supplyAsync(task, thread);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Does not wait: queued tasks only read. */
    @Override
    public void close() {
        thread.shutdown();
    }
}
