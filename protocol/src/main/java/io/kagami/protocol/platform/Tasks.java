package io.kagami.protocol.platform;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Joins, delays and timeouts on the current {@link Platform}. The executors may be kept in static fields. */
public final class Tasks {
    private Tasks() {}

    /** Runs each task on a new thread, for steps that may block: DNS, key files, logins. Callers bound the number of tasks. */
    public static Executor blocking(String name) {
        return task -> Platform.current().spawn(name, task);
    }

    /** Runs each task on the timer thread, so it must not block. */
    public static Executor delayed(long delayMs) {
        return task -> Platform.current().schedule(task, delayMs);
    }

    public static Executor delayed(long delayMs, Executor executor) {
        return task -> Platform.current().schedule(() -> executor.execute(task), delayMs);
    }

    /** As {@link CompletableFuture#orTimeout}. */
    public static <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, long timeoutMs) {
        return onTimeout(future, () -> future.completeExceptionally(new TimeoutException()), timeoutMs);
    }

    /** As {@link CompletableFuture#completeOnTimeout}. */
    public static <T> CompletableFuture<T> completeOnTimeout(CompletableFuture<T> future, T value, long timeoutMs) {
        return onTimeout(future, () -> future.complete(value), timeoutMs);
    }

    private static <T> CompletableFuture<T> onTimeout(CompletableFuture<T> future, Runnable expire, long timeoutMs) {
        if (!future.isDone()) {
            Future<?> timeout = Platform.current().schedule(expire, timeoutMs);
            future.whenComplete((value, failure) -> timeout.cancel(false));
        }
        return future;
    }

    /** Waits for an executor that has been shut down. False after the timeout or an interrupt, whose flag is kept. */
    public static boolean awaitTermination(ExecutorService executor, long timeoutMs) {
        try {
            return executor.awaitTermination(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Completes when all parts have, with their results in order. It fails if any part has failed. */
    public static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> parts) {
        return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> parts.stream().map(CompletableFuture::join).toList());
    }
}
