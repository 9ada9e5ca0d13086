package io.kagami.raft.consensus;

import io.microraft.executor.RaftNodeExecutor;
import io.microraft.impl.task.LeaderElectionTimeoutTask;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * MicroRaft's executor without a thread. Calls into MicroRaft run at once. The tasks that it submits itself wait for {@link #runNext},
 * so all entries that were appended in between share one flush. An exception of any task trips the latch.
 */
final class InlineExecutor implements RaftNodeExecutor {
    private record Task(long dueMs, long sequence, Runnable action) {}

    private final LongSupplier clockMs;
    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::dueMs).thenComparingLong(Task::sequence));
    private final ElectionTimer election;
    private final FailureLatch latch;
    private long sequence;

    InlineExecutor(LongSupplier clockMs, ElectionTimer election, FailureLatch latch) {
        this.clockMs = clockMs;
        this.election = election;
        this.latch = latch;
    }

    @Override
    public void execute(Runnable task) {
        latch.run(() -> TaskBodies.run(task));
    }

    @Override
    public void submit(Runnable task) {
        schedule(task, 0, TimeUnit.MILLISECONDS);
    }

    @Override
    public void schedule(Runnable task, long delay, TimeUnit unit) {
        if (task instanceof LeaderElectionTimeoutTask) {
            election.begin(task);
        } else {
            tasks.add(new Task(clockMs.getAsLong() + unit.toMillis(delay), sequence++, task));
        }
    }

    boolean hasDueTask() {
        return nextDeadlineMs() <= clockMs.getAsLong();
    }

    void runNext() {
        execute(
                election.deadlineMs() == nextDeadlineMs()
                        ? election.expire()
                        : tasks.remove().action());
    }

    long nextDeadlineMs() {
        return Math.min(
                election.deadlineMs(),
                tasks.isEmpty() ? Long.MAX_VALUE : tasks.element().dueMs());
    }
}
