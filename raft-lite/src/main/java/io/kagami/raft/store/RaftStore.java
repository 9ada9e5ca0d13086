package io.kagami.raft.store;

import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.MembershipChange;
import io.kagami.raft.core.Progress;
import io.kagami.raft.core.Snapshot;
import java.util.List;
import java.util.Optional;

/**
 * Port: what survives a crash. Called on the raft loop only. Every write is on the disk when its method returns; a {@code StoreFault}
 * leaves the store unusable, because after a failed fsync nothing is known of what was written.
 */
public interface RaftStore extends AutoCloseable {
    /** @param entries above the snapshot, in order, without holes */
    record Stored(HardState hardState, Optional<Snapshot> snapshot, List<Entry> entries) {
        /** The latest membership in a member's log, committed or not. */
        Membership membership() {
            Membership latest =
                    snapshot.map(Snapshot::membership).orElse(hardState.seat().founders());
            for (Entry entry : entries) {
                if (entry.kind() == Entry.Kind.MEMBERSHIP) {
                    latest = MembershipChange.of(entry).result();
                }
            }
            return latest;
        }

        long lastTerm() {
            return entries.isEmpty()
                    ? snapshot.map(Snapshot::term).orElse(0L)
                    : entries.get(entries.size() - 1).term();
        }
    }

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

    /** Records what the node has applied, so that a later load can tell damage from a crash. A member must have stored those entries. */
    default void saveApplied(long index, Membership membership) {}

    /** The files that should exist. Does no I/O. */
    default List<StoredFile> files() {
        return List.of();
    }

    /** Rereads one of the {@link #files}. If it is damaged, all damaged files are rewritten from memory, or deleted if they are redundant. */
    default StoredFile.Outcome repair(String name) {
        return StoredFile.Outcome.INTACT;
    }

    @Override
    void close();
}
