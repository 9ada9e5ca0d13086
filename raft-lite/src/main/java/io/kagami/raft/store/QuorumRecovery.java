package io.kagami.raft.store;

import io.kagami.raft.Node;
import io.kagami.raft.ReplicatedMachine;
import io.kagami.raft.StoreFault;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.HardState.Seat;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Proposal;
import io.kagami.raft.core.Snapshot;
import io.kagami.raft.core.Succession;
import java.util.List;

/**
 * Turns the store of a stopped member whose group has lost its majority into that of a new group, with this node as the only voter. Messages
 * between the two groups are refused; see {@link Succession}.
 *
 * <p>There are two atomic steps: the new founders replace the old ones, and a snapshot replaces the log. Between them the node refuses to
 * start, and a repeated recovery continues with the stored founders.
 */
public final class QuorumRecovery {
    private final RaftStore store;
    private final RaftStore.Stored stored;

    /** Loads the store, which the caller closes. Only {@link #commit} writes to it. */
    public QuorumRecovery(RaftStore store) {
        this.store = store;
        this.stored = store.load();
    }

    /** False for an empty store and for an observer, which keep no log. */
    public boolean hasLog() {
        return stored.hardState().legacy() || (seat() != null && seat().member());
    }

    /** Whether the node needs no other voter, as after a finished recovery. This and the following methods need {@link #hasLog}. */
    public boolean soleVoter() {
        return seat() == null || (!unfinished() && membership().isSoleVoter(seat().owner()));
    }

    /** Whether an earlier recovery was interrupted between its two steps. */
    public boolean unfinished() {
        return Succession.unfinished(stored.hardState(), snapshotIndex());
    }

    public Node owner() {
        return seat().owner();
    }

    /** The latest membership in the log, committed or not. */
    public Membership membership() {
        return stored.membership();
    }

    public long lastIndex() {
        return snapshotIndex() + stored.entries().size();
    }

    /** The term of the last entry. Among several survivors, the highest term and then the highest index mark the newest log. */
    public long lastTerm() {
        return stored.lastTerm();
    }

    /** Applies the whole log. A member cannot know offline which entries were committed, and any of them may have been. */
    public void replay(ReplicatedMachine machine) {
        stored.snapshot().ifPresent(snapshot -> machine.restore(snapshot.index(), snapshot.state()));
        for (Entry entry : stored.entries()) {
            Proposal.command(entry).ifPresent(command -> machine.apply(entry.index(), command));
        }
        machine.applied();
    }

    /**
     * The founders of the new group. After an interruption they are the stored ones, whatever the arguments are.
     *
     * @param survivors the other nodes that may rejoin with their data
     */
    public Membership founders(List<Node> survivors, long random) {
        return unfinished()
                ? seat().founders()
                : Succession.founders(seat().founders(), lastIndex(), owner(), random, survivors);
    }

    /** @param state the machine's snapshot at the index of the founders */
    public void commit(Membership founders, byte[] state) {
        Member voter = founders.voters().get(0);
        long term = Math.max(1, stored.hardState().term());
        store.saveHardState(new HardState(term, null, new Seat(voter.node(), founders, voter.generation(), true)));
        Membership alone = new Membership(founders.index(), founders.voters(), List.of());
        store.installSnapshot(new Snapshot(founders.index(), term, alone, state));
    }

    /** Makes a stopped node an observer of the group that has replaced its own, in one atomic step. Its log, if it has one, is deleted. */
    public void rejoin(Superseded superseded) {
        Membership founders = superseded.founders();
        // With this generation, the node does not take its place among the founders' learners for an admission.
        store.saveHardState(new HardState(0, null, new Seat(owner(), founders, founders.index(), false)));
    }

    /** Refuses to start a node between the two steps. */
    public static void requireFinished(RaftStore.Stored stored) {
        if (Succession.unfinished(
                stored.hardState(), stored.snapshot().map(Snapshot::index).orElse(0L))) {
            throw new StoreFault("The recovery of this node's metadata was interrupted. To finish it, run"
                    + " kagami storage recover --config FILE --yes again.");
        }
    }

    private Seat seat() {
        return stored.hardState().seat();
    }

    private long snapshotIndex() {
        return stored.snapshot().map(Snapshot::index).orElse(0L);
    }
}
