package io.kagami.raft.consensus;

import io.kagami.raft.RaftConfig;
import java.util.Random;

/**
 * The timeout of a candidate, in place of MicroRaft's fixed one. That one starts before the candidate's vote is flushed, and on slow disks
 * it ends before any voter can respond.
 */
final class ElectionTimer {
    private static final int DOUBLINGS_MAX = 20;

    private final RaftConfig.Timeouts timeouts;
    private final Random random;
    /** Null unless an election is open. */
    private Runnable onTimeout;

    private long deadlineMs = Long.MAX_VALUE;
    private int failedElections;

    ElectionTimer(RaftConfig.Timeouts timeouts, Random random) {
        this.timeouts = timeouts;
        this.random = random;
    }

    /** An election has begun. It supersedes any earlier one. */
    void begin(Runnable timeoutTask) {
        onTimeout = timeoutTask;
        deadlineMs = Long.MAX_VALUE;
    }

    boolean electionOpen() {
        return onTimeout != null;
    }

    /**
     * Starts the timeout of a new election when its requests are sent.
     *
     * @param voteFlushMs how long this node took to flush its vote; the voters are expected to take as long
     */
    void onFlushed(long nowMs, long voteFlushMs) {
        if (onTimeout == null || deadlineMs != Long.MAX_VALUE) {
            return;
        }
        long maxMs = Math.max(timeouts.electionMs(), timeouts.electionBackoffMaxMs());
        long timeoutMs = Math.min(maxMs, (long) timeouts.electionMs() << Math.min(failedElections, DOUBLINGS_MAX));
        // Two candidates split the vote again unless their timeouts differ by more than a flush.
        long spreadMs = (failedElections == 0 ? timeoutMs / 3 : timeoutMs) + 4 * voteFlushMs;
        deadlineMs = nowMs + timeoutMs + voteFlushMs + random.nextLong(spreadMs + 1);
    }

    /** A leader is known. */
    void reset() {
        onTimeout = null;
        deadlineMs = Long.MAX_VALUE;
        failedElections = 0;
    }

    long deadlineMs() {
        return deadlineMs;
    }

    /** Ends the open election and returns the task that starts the next one. */
    Runnable expire() {
        Runnable task = onTimeout;
        onTimeout = null;
        deadlineMs = Long.MAX_VALUE;
        failedElections++;
        return task;
    }
}
