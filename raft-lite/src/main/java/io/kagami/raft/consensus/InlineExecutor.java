package io.kagami.raft.consensus;

import io.microraft.executor.RaftNodeExecutor;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * MicroRaft's executor without a thread. Calls into MicroRaft run at once. The tasks that it submits itself wait for {@link #runNext},
 * so all entries that were appended in between share one flush.
 */
final class InlineExecutor implements RaftNodeExecutor {
    private record Task(long dueMs, long sequence, Runnable action) {}

    private final LongSupplier clockMs;
    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::dueMs).thenComparingLong(Task::sequence));
    private long sequence;

    InlineExecutor(LongSupplier clockMs) {
        this.clockMs = clockMs;
    }

    @Override
    public void execute(Runnable task) {
        task.run();
    }

    @Override
    public void submit(Runnable task) {
        schedule(task, 0, TimeUnit.MILLISECONDS);
    }

    @Override
    public void schedule(Runnable task, long delay, TimeUnit unit) {
        tasks.add(new Task(clockMs.getAsLong() + unit.toMillis(delay), sequence++, task));
    }

    boolean hasDueTask() {
        return nextDeadlineMs() <= clockMs.getAsLong();
    }

    void runNext() {
        tasks.remove().action().run();
    }

    long nextDeadlineMs() {
        return tasks.isEmpty() ? Long.MAX_VALUE : tasks.element().dueMs();
    }
}
