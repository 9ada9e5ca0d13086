package io.kagami.raft.runtime;

import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Progress;
import io.kagami.raft.core.Snapshot;
import io.kagami.raft.store.RaftStore;
import java.util.List;

/** A store with a planted fault: one kind of write returns at once and reaches the disk only with the next write. */
final class LateFlushStore implements RaftStore {
    enum Late {
        VOTES,
        ENTRIES
    }

    private final RaftStore store;
    private final Late late;
    private Runnable postponed = () -> {};

    LateFlushStore(RaftStore store, Late late) {
        this.store = store;
        this.late = late;
    }

    private void write(boolean postpone, Runnable write) {
        postponed.run();
        postponed = postpone ? write : () -> {};
        if (!postpone) {
            write.run();
        }
    }

    @Override
    public Stored load() {
        return store.load();
    }

    @Override
    public void saveHardState(HardState state) {
        write(late == Late.VOTES && state.votedFor() != null && !state.observer(), () -> store.saveHardState(state));
    }

    @Override
    public void append(List<Entry> entries) {
        write(late == Late.ENTRIES, () -> store.append(entries));
    }

    @Override
    public void truncateFrom(long index) {
        write(false, () -> store.truncateFrom(index));
    }

    @Override
    public void installSnapshot(Snapshot snapshot) {
        write(false, () -> store.installSnapshot(snapshot));
    }

    @Override
    public void saveSnapshot(Snapshot snapshot) {
        write(false, () -> store.saveSnapshot(snapshot));
    }

    @Override
    public List<Progress> loadPeers() {
        return store.loadPeers();
    }

    @Override
    public void savePeers(List<Progress> peers, boolean flush) {
        store.savePeers(peers, flush);
    }

    @Override
    public void close() {
        store.close();
    }
}
