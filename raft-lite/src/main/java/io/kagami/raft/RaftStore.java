package io.kagami.raft;

import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Progress;
import io.kagami.raft.core.Snapshot;
import java.util.List;
import java.util.Optional;

/**
 * Port: what survives a crash. Called on the raft loop only. Every write is on the disk when its method returns; a {@link StoreFault}
 * leaves the store unusable, because after a failed fsync nothing is known of what was written.
 */
public interface RaftStore extends AutoCloseable {
    /** @param entries above the snapshot, in order, without holes */
    record Stored(HardState hardState, Optional<Snapshot> snapshot, List<Entry> entries) {}

    /** Reads everything; once, before any write. */
    Stored load();

    /** An observer keeps no log, so saving an observer's state also deletes the log and the snapshots. */
    void saveHardState(HardState hardState);

    /** Entries continue the log. All of them become durable with one fsync. */
    void append(List<Entry> entries);

    /** Removes the entries from this index on, which lies above the newest snapshot. */
    void truncateFrom(long index);

    /** Replaces the whole log by a snapshot whose last entry the log does not contain. */
    void installSnapshot(Snapshot snapshot);

    /** Saves a snapshot of a prefix of the log and drops what only older snapshots needed. A full disk keeps the log instead. */
    void saveSnapshot(Snapshot snapshot);

    /** What {@link #savePeers} has stored, in which a node may appear more than once. */
    List<Progress> loadPeers();

    /** Stores the progress of other members. Without {@code flush}, a power failure may undo the write. */
    void savePeers(List<Progress> peers, boolean flush);

    @Override
    void close();
}
