package io.kagami.raft.consensus;

import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Keeps a large entry or snapshot from causing an election. While the loop is busy with the state machine, this member's heartbeat timeouts
 * are suspended, and another thread repeats its last append request or acknowledgement to each peer. Raft tolerates duplicates, so safety
 * does not depend on this. An append that hangs on the disk does not count as busy. Thread-safe.
 */
public final class KeepAlive {
    /** How often {@link #repeatIfBusy} is due. */
    public static final long PERIOD_MS = 400;
    /** A member that one call keeps busy for longer falls silent, so that it is replaced. */
    public static final long BUSY_MS_MAX = 15_000;

    private final LongSupplier clockMs;
    /** By the target's node id. */
    private final Map<Integer, Runnable> repeats = new TreeMap<>();

    private long term;
    private boolean busy;
    private long busySinceMs;
    private long finishedBusyMs;
    private long busyMsAtLastCheck;

    public KeepAlive(LongSupplier clockMs) {
        this.clockMs = clockMs;
    }

    /** Forgets the messages of an earlier term, and all of them while no leader is known. */
    public synchronized void onLeadership(long currentTerm, boolean leaderKnown) {
        if (currentTerm != term || !leaderKnown) {
            repeats.clear();
        }
        term = currentTerm;
    }

    /** @param repeat sends the same bytes again, on any thread */
    public synchronized void onSent(ConsensusMessage sent, Runnable repeat) {
        boolean heartbeat =
                sent.body() instanceof AppendEntriesRequest || sent.body() instanceof AppendEntriesSuccessResponse;
        if (heartbeat && sent.body().getTerm() == term) {
            repeats.put(sent.target().node().id(), repeat);
        }
    }

    /** Calls must not be nested. */
    void whileBusy(Runnable work) {
        setBusy(true);
        try {
            work.run();
        } finally {
            setBusy(false);
        }
    }

    private synchronized void setBusy(boolean now) {
        long nowMs = clockMs.getAsLong();
        finishedBusyMs = busyMs(nowMs);
        busySinceMs = nowMs;
        busy = now;
    }

    /** The total time that the loop has spent in the state machine. */
    public synchronized long busyMs() {
        return busyMs(clockMs.getAsLong());
    }

    private long busyMs(long nowMs) {
        return finishedBusyMs + (busy ? Math.min(BUSY_MS_MAX, nowMs - busySinceMs) : 0);
    }

    /** The clock without the busy time, in which this member could not read its peers' messages. */
    synchronized long listeningMs() {
        long nowMs = clockMs.getAsLong();
        return nowMs - busyMs(nowMs);
    }

    public void repeatIfBusy() {
        List<Runnable> due = new ArrayList<>();
        synchronized (this) {
            long busyMs = busyMs(clockMs.getAsLong());
            if (busyMs - busyMsAtLastCheck >= PERIOD_MS / 2) {
                due.addAll(repeats.values());
            }
            busyMsAtLastCheck = busyMs;
        }
        due.forEach(Runnable::run);
    }
}
