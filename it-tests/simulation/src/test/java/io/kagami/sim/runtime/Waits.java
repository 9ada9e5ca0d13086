package io.kagami.sim.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** What {@link SimAgent} puts in place of the JVM's ways to wait. Each method has the name and arguments of the call that it replaces. */
public final class Waits {
    /** Netty would notify a listener on a real thread once the event loop has ended, so its futures are polled. */
    private static final long POLL_NANOS = 1_000_000;

    private Waits() {}

    public static void monitorEnter(Object lock) {
        Scheduler scheduler = Scheduler.current();
        if (scheduler != null) {
            scheduler.monitors().enter(lock);
        }
    }

    public static void monitorExit(Object lock) {
        Scheduler scheduler = Scheduler.current();
        if (scheduler != null) {
            scheduler.monitors().exit(lock);
        }
    }

    public static void wait(Object lock, long timeoutMs) throws InterruptedException {
        Scheduler.current().monitors().await(lock, TimeUnit.MILLISECONDS.toNanos(timeoutMs));
    }

    public static void notifyAll(Object lock) {
        Scheduler.current().monitors().signalAll(lock);
    }

    public static void parkNanos(long nanos) {
        Scheduler.current().await(Strand.Wait.INTERRUPTIBLE, nanos, wake -> {});
    }

    public static <T> T join(CompletableFuture<T> future) {
        while (!future.isDone()) {
            await(future, Strand.Wait.THREAD, Long.MAX_VALUE);
        }
        return future.join();
    }

    public static <T> T get(CompletableFuture<T> future) throws InterruptedException, ExecutionException {
        while (!future.isDone()) {
            awaitInterruptibly(future, Long.MAX_VALUE);
        }
        return future.get();
    }

    public static <T> T get(CompletableFuture<T> future, long timeout, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        if (!future.isDone()) {
            awaitInterruptibly(future, unit.toNanos(timeout));
        }
        if (!future.isDone()) {
            throw new TimeoutException();
        }
        return future.get();
    }

    private static void awaitInterruptibly(CompletableFuture<?> future, long timeoutNanos) throws InterruptedException {
        Scheduler.current().running().checkInterrupt();
        await(future, Strand.Wait.INTERRUPTIBLE, timeoutNanos);
        Scheduler.current().running().checkInterrupt();
    }

    private static void await(CompletableFuture<?> future, Strand.Wait kind, long timeoutNanos) {
        Scheduler.current().await(kind, timeoutNanos, wake -> future.whenComplete((value, failure) -> wake.run()));
    }

    public static Object awaitUninterruptibly(io.netty.util.concurrent.Future<?> future) {
        awaitUninterruptibly(future, 1, TimeUnit.DAYS);
        return future;
    }

    public static boolean awaitUninterruptibly(io.netty.util.concurrent.Future<?> future, long timeoutMs) {
        return awaitUninterruptibly(future, timeoutMs, TimeUnit.MILLISECONDS);
    }

    public static boolean awaitUninterruptibly(io.netty.util.concurrent.Future<?> future, long timeout, TimeUnit unit) {
        for (long left = unit.toNanos(timeout); left > 0 && !future.isDone(); left -= POLL_NANOS) {
            Scheduler.current().await(Strand.Wait.THREAD, POLL_NANOS, wake -> {});
        }
        return future.isDone();
    }
}
