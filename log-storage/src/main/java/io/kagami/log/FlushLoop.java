package io.kagami.log;

import io.kagami.log.disk.DiskThreads;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The threads {@code flush-N} of one data directory, which wait for its disk so that no other thread has to. All who ask for the same log
 * while one force of it runs are served by the next one together. Bounded by the number of logs: each has at most one force and one task here.
 */
final class FlushLoop implements AutoCloseable {
    /** Forces of different files that are under way together share the commits of the file system's journal. */
    private static final int THREADS = RecoveryLoop.DISK_THREADS;

    /** Resume checkpoints have their own threads, because clients wait for the others. */
    private static final int CHECKPOINT_THREADS = 2;

    private static final int CLOSE_S = 5;

    private final Map<PartitionLog, Turn> turns = new HashMap<>();
    private final ExecutorService threads;
    private final ExecutorService checkpoints;
    private volatile boolean closing;
    private final AtomicLong flushes = new AtomicLong();

    /** One log: the force that is asked for and not begun, or null. */
    private static final class Turn {
        private CompletableFuture<Void> next = new CompletableFuture<>();
    }

    FlushLoop(DiskThreads diskThreads) {
        this.threads = diskThreads.pools().apply("flush", THREADS);
        this.checkpoints = diskThreads.pools().apply("checkpoint", CHECKPOINT_THREADS);
    }

    /** Completes on a flush thread when all that the view of the log shows by now is on disk, or with a {@link StorageFault}. */
    CompletableFuture<Void> force(PartitionLog log) {
        CompletableFuture<Void> asked;
        synchronized (turns) {
            Turn turn = turns.get(log);
            if (turn != null) {
                turn.next = turn.next == null ? new CompletableFuture<>() : turn.next;
                return turn.next;
            }
            turn = new Turn();
            asked = turn.next;
            turns.put(log, turn);
        }
        submit(log);
        return asked;
    }

    /** Skips the task if the directory is being closed. */
    CompletableFuture<Void> run(Runnable task) {
        return run(task, threads);
    }

    /** For a task that no client waits for. It is skipped unless it has begun when the directory is closed. */
    CompletableFuture<Void> runInBackground(Runnable task) {
        return run(
                () -> {
                    if (!closing) {
                        task.run();
                    }
                },
                checkpoints);
    }

    private static CompletableFuture<Void> run(Runnable task, ExecutorService pool) {
        try {
            return CompletableFuture.runAsync(task, pool);
        } catch (RejectedExecutionException closed) {
            return CompletableFuture.completedFuture(null);
        }
    }

    private void submit(PartitionLog log) {
        try {
            threads.execute(() -> runOne(log));
        } catch (RejectedExecutionException closed) {
            CompletableFuture<Void> asked;
            synchronized (turns) {
                asked = turns.remove(log).next;
            }
            asked.completeExceptionally(new StorageFault("log " + log.name() + " is being closed", closed));
        }
    }

    private void runOne(PartitionLog log) {
        CompletableFuture<Void> asked;
        synchronized (turns) {
            Turn turn = turns.get(log);
            asked = turn.next;
            turn.next = null;
        }
        Throwable failure = null;
        try {
            log.force();
        } catch (RuntimeException | Error e) {
            failure = e;
        }
        flushes.incrementAndGet();
        boolean again;
        synchronized (turns) {
            again = turns.get(log).next != null;
            if (!again) {
                turns.remove(log);
            }
        }
        if (again) {
            submit(log);
        }
        if (failure == null) {
            asked.complete(null);
        } else {
            asked.completeExceptionally(failure);
        }
    }

    /** Forces what was asked for; gives up only when no flush completes for some time. */
    @Override
    public void close() {
        closing = true;
        checkpoints.shutdown();
        threads.shutdown();
        await(threads);
        await(checkpoints);
    }

    private void await(ExecutorService pool) {
        try {
            long completed = flushes.get();
            while (!pool.awaitTermination(CLOSE_S, TimeUnit.SECONDS)) {
                if (completed == flushes.get()) {
                    pool.shutdownNow();
                    return;
                }
                completed = flushes.get();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
