package io.kagami.raft.group;

import io.kagami.raft.ReplicatedMachine;
import io.kagami.raft.consensus.Applier;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.MembershipChange;
import io.kagami.raft.core.Proposal;
import io.kagami.raft.core.Snapshot;
import java.util.ArrayList;
import java.util.List;

/** Applies committed entries to the machine, on members and observers alike, and keeps what a leader serves to observers. */
public final class AppliedLog implements Applier {
    /** Entries of up to this size are kept below a new snapshot, so that an observer that is slightly behind does not need it. */
    private final int overlapBytes;

    private final ReplicatedMachine machine;
    private final Proposer proposer;
    /** Consecutive, and ending at {@code index}. On a member they include every entry above {@code snapshot}. */
    private final List<Entry> recent = new ArrayList<>();

    private Snapshot snapshot;
    private Membership membership;
    private volatile long index;
    private long term;
    private boolean batchOpen;

    public AppliedLog(ReplicatedMachine machine, Proposer proposer, int overlapBytes) {
        this.machine = machine;
        this.proposer = proposer;
        this.overlapBytes = overlapBytes;
    }

    /** Sets the membership that is in force before the first entry. */
    public void begin(Membership founders) {
        membership = founders;
    }

    /** Thread-safe. */
    @Override
    public long index() {
        return index;
    }

    public long term() {
        return term;
    }

    /** Null while the node belongs to no group. */
    public Membership membership() {
        return membership;
    }

    @Override
    public void apply(Entry entry) {
        if (entry.index() != index + 1) {
            throw new IllegalStateException(entry + " does not follow the applied index " + index);
        }
        Proposal.command(entry).ifPresent(command -> machine.apply(entry.index(), command));
        if (entry.kind() == Entry.Kind.MEMBERSHIP) {
            membership = MembershipChange.of(entry).result();
        }
        index = entry.index();
        term = entry.term();
        batchOpen = true;
        recent.add(entry);
        proposer.applied(entry);
    }

    /** Tells the machine that the entries applied so far form a batch. */
    public void endBatch() {
        if (batchOpen) {
            batchOpen = false;
            machine.applied();
        }
    }

    @Override
    public Snapshot snapshot() {
        endBatch();
        snapshot = new Snapshot(index, term, membership, machine.snapshot());
        int first = recent.size();
        for (long bytes = 0; first > 0 && bytes < overlapBytes; first--) {
            bytes += Entry.HEADER_BYTES + recent.get(first - 1).sizeInBytes();
        }
        recent.subList(0, first).clear();
        return snapshot;
    }

    @Override
    public void restore(Snapshot restored) {
        endBatch();
        machine.restore(restored.index(), restored.state());
        snapshot = restored;
        membership = restored.membership();
        index = restored.index();
        term = restored.term();
        recent.clear();
        proposer.skipped();
    }

    /** Frees what only a member needs. */
    void forget() {
        recent.clear();
        snapshot = null;
    }

    /** Whether all applied entries above the index are available. */
    boolean hasEntriesAfter(long after) {
        return after >= index - recent.size();
    }

    /** As many entries as fit into the size, but at least one if there is any. */
    List<Entry> entriesAfter(long after, int bytesMax) {
        List<Entry> entries = new ArrayList<>();
        long bytes = 0;
        for (long left = index - after; left > 0; left--) {
            Entry entry = recent.get(recent.size() - (int) left);
            bytes += Entry.HEADER_BYTES + entry.sizeInBytes();
            if (bytes > bytesMax && !entries.isEmpty()) {
                break;
            }
            entries.add(entry);
        }
        return entries;
    }

    Snapshot latestSnapshot() {
        return snapshot;
    }
}
