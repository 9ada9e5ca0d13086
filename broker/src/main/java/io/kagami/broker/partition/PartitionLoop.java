package io.kagami.broker.partition;

import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * A thread that runs the {@link PartitionQueue}s of some partitions of one log directory. A replica fetcher can run one turn beside it.
 *
 * <p>Clients' tasks are rejected beyond {@link #CLIENT_TASKS_MAX}, so that the broker's own tasks always find room. Only a bug can reach
 * {@link #TASKS_MAX}. A task that throws may have left half-changed state, so the fatal handler is called.
 */
final class PartitionLoop implements AutoCloseable {
    static final int CLIENT_TASKS_MAX = 10_000;
    static final int TASKS_MAX = 1_000_000;

    private static final long CLOSE_TASK_MS_MAX = 10_000;
    private static final long CLOSE_POLL_MS = 1_000;
    private static final long NOT_BUSY = Long.MIN_VALUE;
    private static final int ENDED = -1;

    /** Turns that are queued or running, at most one per partition, or {@link #ENDED}. */
    private final AtomicInteger turns = new AtomicInteger();

    private final AtomicInteger admitted = new AtomicInteger();
    private final AtomicInteger clientTasks = new AtomicInteger();
    private final String name;
    private final ExecutorService thread;
    private final Executor watched;
    private final BiConsumer<String, Throwable> fatal;
    private volatile boolean closing;
    private final BooleanSupplier mayDelegate;
    private final AtomicLong busySinceNanos = new AtomicLong(NOT_BUSY);

    /** The same for a turn that another thread runs. There is at most one. */
    private final AtomicLong delegatedSinceNanos = new AtomicLong(NOT_BUSY);

    /** @param watched runs a task on the calling thread, where a hang of it is seen */
    PartitionLoop(String name, Executor watched, BooleanSupplier mayDelegate, BiConsumer<String, Throwable> fatal) {
        this.mayDelegate = mayDelegate;
        this.watched = watched;
        this.fatal = fatal;
        this.name = name;
        this.thread = Platform.current().newPool(name, 1);
    }

    /** Counts the task as queued until the returned wrapper runs. */
    Runnable admit(Runnable task) {
        if (closing || admitted.get() >= TASKS_MAX) {
            throw new RejectedExecutionException(name + (closing ? " is closed" : " has too many queued tasks"));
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
        beginTurn();
        runOnThread(turn);
    }

    /** Has the executor run the turn if it may, which saves waking this thread. */
    void delegate(Runnable turn, Executor other) {
        beginTurn();
        other.execute(() -> {
            if (mayDelegate.getAsBoolean() && delegatedSinceNanos.compareAndSet(NOT_BUSY, Platform.nanoTime())) {
                run(turn, delegatedSinceNanos);
            } else {
                runOnThread(turn);
            }
        });
    }

    /** The thread accepts tasks until the turn has ended. */
    private void beginTurn() {
        if (turns.getAndUpdate(count -> count == ENDED ? ENDED : count + 1) == ENDED) {
            throw new RejectedExecutionException(name + " is closed");
        }
    }

    private void runOnThread(Runnable turn) {
        thread.execute(() -> run(turn, busySinceNanos));
    }

    private void endIfDrained() {
        if (closing && turns.compareAndSet(0, ENDED)) {
            thread.shutdown();
        }
    }

    int queued() {
        return admitted.get() + clientTasks.get();
    }

    /** How long the current task has been running, or 0. */
    long busyMs() {
        return Math.max(msSince(busySinceNanos.get()), msSince(delegatedSinceNanos.get()));
    }

    private static long msSince(long since) {
        return since == NOT_BUSY ? 0 : TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime() - since);
    }

    private void run(Runnable task, AtomicLong sinceNanos) {
        sinceNanos.set(Platform.nanoTime());
        try {
            watched.execute(task);
        } catch (RuntimeException | Error e) {
            fatal.accept(name + " met a broken invariant", e);
        } finally {
            sinceNanos.set(NOT_BUSY);
            turns.decrementAndGet();
            endIfDrained();
        }
    }

    /** Runs what is queued, takes nothing new, and waits for the end. Not from the loop itself. */
    @Override
    public void close() {
        closing = true;
        endIfDrained();
        while (!Tasks.awaitTermination(thread, CLOSE_POLL_MS)
                && !Thread.currentThread().isInterrupted()) {
            if (busyMs() > CLOSE_TASK_MS_MAX) {
                fatal.accept(
                        name + " does not end", new IllegalStateException("one task has run for " + busyMs() + " ms"));
                return;
            }
        }
    }
}
