package io.kagami.broker.partition;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * The tasks of one partition, which run one at a time and in order. Partitions take turns on a {@link PartitionLoop}, so a long queue
 * delays the others by one task only. Thread-safe.
 */
final class PartitionQueue implements Executor {
    /** The first task is running, or its turn is scheduled. */
    private final Deque<Runnable> tasks = new ArrayDeque<>(2);

    private volatile PartitionLoop loop;
    private volatile Thread running;

    PartitionQueue(PartitionLoop loop) {
        this.loop = loop;
    }

    PartitionLoop loop() {
        return loop;
    }

    boolean isEmpty() {
        synchronized (tasks) {
            return tasks.isEmpty();
        }
    }

    /** Takes effect with the next turn. */
    void moveTo(PartitionLoop next) {
        loop = next;
    }

    /** Whether the caller is a task of this queue. */
    boolean inLoop() {
        return Thread.currentThread() == running;
    }

    @Override
    public void execute(Runnable task) {
        enqueue(loop.admit(task));
    }

    /** Queues a task, and completes with its outcome. */
    CompletableFuture<Void> submit(Runnable task) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        try {
            execute(() -> {
                try {
                    task.run();
                    done.complete(null);
                } catch (RuntimeException | Error e) {
                    done.completeExceptionally(e);
                    throw e;
                }
            });
        } catch (RejectedExecutionException e) {
            done.completeExceptionally(e);
        }
        return done;
    }

    /** Queues a client's task. Returns false if the loop has too many or is closed. */
    boolean offer(Runnable task) {
        Optional<Runnable> admitted = loop.admitClient(task);
        try {
            admitted.ifPresent(this::enqueue);
            return admitted.isPresent();
        } catch (RejectedExecutionException closedMeanwhile) {
            return false;
        }
    }

    /** As {@link #execute}, but the given executor may get the task if none is ahead of it. It must accept it, and may block on the disk. */
    void execute(Runnable task, Executor other) {
        PartitionLoop on = loop;
        if (addIsFirst(on.admit(task))) {
            on.delegate(() -> takeTurn(on), other);
        }
    }

    private void enqueue(Runnable task) {
        if (addIsFirst(task)) {
            scheduleTurn(loop);
        }
    }

    private boolean addIsFirst(Runnable task) {
        synchronized (tasks) {
            tasks.add(task);
            return tasks.size() == 1;
        }
    }

    private void takeTurn(PartitionLoop current) {
        Runnable task;
        synchronized (tasks) {
            task = tasks.getFirst();
        }
        running = Thread.currentThread();
        try {
            task.run();
        } finally {
            running = null;
            boolean more;
            synchronized (tasks) {
                tasks.removeFirst();
                more = !tasks.isEmpty();
            }
            if (more) {
                scheduleNextTurn(current);
            }
        }
    }

    /** The queue may have moved to a loop that has ended. The current one does not end before its turns. */
    private void scheduleNextTurn(PartitionLoop current) {
        try {
            scheduleTurn(loop);
        } catch (RejectedExecutionException ended) {
            scheduleTurn(current);
        }
    }

    private void scheduleTurn(PartitionLoop on) {
        on.schedule(() -> takeTurn(on));
    }
}
