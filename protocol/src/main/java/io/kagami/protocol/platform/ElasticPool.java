package io.kagami.protocol.platform;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A cached thread pool that runs a limited number of tasks at once, and queues the others. A fixed pool would start a thread for each task
 * although others are idle, and then keep all of them alive by using them in turn.
 */
final class ElasticPool extends ThreadPoolExecutor {
    private final Queue<Runnable> queued = new ArrayDeque<>();
    private final int runningMax;
    private int running;

    ElasticPool(int runningMax, long idleSeconds, ThreadFactory threads) {
        super(0, Integer.MAX_VALUE, idleSeconds, TimeUnit.SECONDS, new SynchronousQueue<>(), threads);
        this.runningMax = runningMax;
    }

    @Override
    public synchronized void execute(Runnable task) {
        if (isShutdown()) {
            throw new RejectedExecutionException("the pool is shut down");
        }
        if (running == runningMax) {
            queued.add(task);
        } else {
            super.execute(() -> drain(task));
            running++;
        }
    }

    private void drain(Runnable first) {
        for (Runnable task = first; task != null; task = next()) {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                // After a shutdown, no new thread could take over the queue.
                Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), e);
            }
        }
    }

    private synchronized Runnable next() {
        // The interrupt of a cancelled task must not reach the next one.
        Thread.interrupted();
        if (queued.isEmpty()) {
            running--;
        }
        return queued.poll();
    }

    @Override
    public synchronized List<Runnable> shutdownNow() {
        super.shutdownNow();
        List<Runnable> unstarted = List.copyOf(queued);
        queued.clear();
        return unstarted;
    }
}
