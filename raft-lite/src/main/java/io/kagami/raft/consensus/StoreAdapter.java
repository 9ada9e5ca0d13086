package io.kagami.raft.consensus;

import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Snapshot;
import io.kagami.raft.store.RaftStore;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * MicroRaft's store on top of a {@link RaftStore}. Every write waits for the next flush, which precedes every message, so a new term
 * and its vote are written together.
 */
final class StoreAdapter implements io.microraft.persistence.RaftStore {
    private static final long NO_TRUNCATION = Long.MAX_VALUE;
    private static final int GROUP_BYTES_MAX = 32 << 20;

    private final RaftStore store;
    private final FailureLatch latch;
    private final LongSupplier clockMs;
    private final List<Entry> unflushed = new ArrayList<>();
    private long truncateFrom = NO_TRUNCATION;
    private HardState hardState;
    private boolean hardStateChanged;
    private long hardStateFlushMs;

    StoreAdapter(RaftStore store, HardState hardState, FailureLatch latch, LongSupplier clockMs) {
        this.clockMs = clockMs;
        this.store = store;
        this.hardState = hardState;
        this.latch = latch;
    }

    HardState hardState() {
        return hardState;
    }

    /** How long the last write of the term and the vote took. */
    long hardStateFlushMs() {
        return hardStateFlushMs;
    }

    void saveSnapshot(Snapshot snapshot) {
        flush();
        store.saveSnapshot(snapshot);
    }

    /** MicroRaft has just truncated all uncommitted entries. Some may have been acknowledged, so the store drops them only with the snapshot. */
    void installSnapshot(Snapshot snapshot) {
        unflushed.clear();
        truncateFrom = NO_TRUNCATION;
        flush();
        store.installSnapshot(snapshot);
    }

    @Override
    public void persistAndFlushTerm(RaftTermPersistentState state) {
        hardState = new HardState(state.getTerm(), Endpoint.member(state.getVotedFor()), hardState.seat());
        hardStateChanged = true;
    }

    @Override
    public void persistLogEntries(List<LogEntry> entries) {
        entries.forEach(entry -> unflushed.add(Models.entry(entry)));
    }

    @Override
    public void truncateLogEntriesFrom(long index) {
        unflushed.removeIf(entry -> entry.index() >= index);
        truncateFrom = Math.min(truncateFrom, index);
    }

    @Override
    public void flush() {
        latch.run(() -> {
            if (hardStateChanged) {
                long startMs = clockMs.getAsLong();
                store.saveHardState(hardState);
                hardStateFlushMs = clockMs.getAsLong() - startMs;
                hardStateChanged = false;
            }
            if (truncateFrom != NO_TRUNCATION) {
                store.truncateFrom(truncateFrom);
                truncateFrom = NO_TRUNCATION;
            }
            while (!unflushed.isEmpty()) {
                List<Entry> group = unflushed.subList(0, groupSize());
                store.append(List.copyOf(group));
                group.clear();
            }
        });
    }

    private int groupSize() {
        int size = 0;
        for (long bytes = 0; size < unflushed.size() && bytes < GROUP_BYTES_MAX; size++) {
            bytes += Entry.HEADER_BYTES + unflushed.get(size).sizeInBytes();
        }
        return size;
    }

    @Override
    public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) {
        // The seat is stored before MicroRaft starts, and the voting flag follows from the snapshot and the log.
    }

    @Override
    public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) {
        // The founders are stored before MicroRaft starts.
    }

    @Override
    public void persistSnapshotChunk(SnapshotChunk chunk) {
        // MachineAdapter stores each snapshot as a whole.
    }

    @Override
    public void deleteSnapshotChunks(long index, int count) {
        // Chunks of an incomplete snapshot are never stored.
    }

    @Override
    public void truncateLogEntriesUntil(long index) {
        // The store deletes old log files when it saves a snapshot.
    }
}
