package io.kagami.broker.partition;

import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

/**
 * A thread that runs the {@link PartitionQueue}s of some partitions of one log directory.
 *
 * <p>Clients' tasks are rejected beyond {@link #CLIENT_TASKS_MAX}, so that the broker's own tasks always find room. Only a bug can reach
 * {@link #TASKS_MAX}. A task that throws may have left half-changed state, so the fatal handler is called.
 */
final class PartitionLoop implements AutoCloseable {
    static final int CLIENT_TASKS_MAX = 10_000;
    static final int TASKS_MAX = 1_000_000;

    private static final long CLOSE_TASK_MS_MAX = 10_000;
    private static final long NOT_BUSY = Long.MIN_VALUE;

    /** At most one turn per partition. */
    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>(TASKS_MAX);

    private final AtomicInteger admitted = new AtomicInteger();
    private final AtomicInteger clientTasks = new AtomicInteger();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final Thread thread;
    private final Executor watched;
    private final BiConsumer<String, Throwable> fatal;
    private volatile boolean closing;
    private volatile long busySinceNanos = NOT_BUSY;

    /** @param watched runs a task on the calling thread, where a hang of it is seen */
    PartitionLoop(String name, Executor watched, BiConsumer<String, Throwable> fatal) {
        this.watched = watched;
        this.fatal = fatal;
        this.thread = new Thread(this::run, name);
        thread.setDaemon(true);
        thread.start();
    }

    /** Counts the task as queued until the returned wrapper runs. */
    Runnable admit(Runnable task) {
        if (closing || admitted.get() >= TASKS_MAX) {
            throw new RejectedExecutionException(
                    thread.getName() + (closing ? " is closed" : " has too many queued tasks"));
        }
        return counted(admitted, task);
    }

    /** Like {@link #admit}, for a client's task. Empty if it is rejected. */
    Optional<Runnable> admitClient(Runnable task) {
        return closing || clientTasks.get() >= CLIENT_TASKS_MAX
                ? Optional.empty()
                : Optional.of(counted(clientTasks, task));
    }

    private static Runnable counted(AtomicInteger count, Runnable task) {
        count.incrementAndGet();
        return () -> {
            count.decrementAndGet();
            task.run();
        };
    }

    void schedule(Runnable turn) {
        tasks.add(turn);
    }

    int queued() {
        return admitted.get() + clientTasks.get();
    }

    /** How long the current task has been running, or 0. */
    long busyMs() {
        long since = busySinceNanos;
        return since == NOT_BUSY ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since);
    }

    private void run() {
        try {
            while (!closing || !tasks.isEmpty()) {
                Runnable task = tasks.poll(closing ? 0 : 1, TimeUnit.SECONDS);
                if (task != null) {
                    runOne(task);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            fatal.accept(thread.getName() + " was interrupted", e);
        } finally {
            ended.countDown();
        }
    }

    private void runOne(Runnable task) {
        busySinceNanos = System.nanoTime();
        try {
            watched.execute(task);
        } catch (RuntimeException | Error e) {
            fatal.accept(thread.getName() + " met a broken invariant", e);
        } finally {
            busySinceNanos = NOT_BUSY;
        }
    }

    /** Runs what is queued, takes nothing new, and waits for the end. Not from the loop itself. */
    @Override
    public void close() {
        closing = true;
        tasks.offer(() -> {});
        try {
            while (!ended.await(1, TimeUnit.SECONDS)) {
                if (busyMs() > CLOSE_TASK_MS_MAX) {
                    fatal.accept(
                            thread.getName() + " does not end",
                            new IllegalStateException("one task has run for " + busyMs() + " ms"));
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
