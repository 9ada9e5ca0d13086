package io.kagami.raft.group;

import io.kagami.raft.Node;
import io.kagami.raft.StoreFault;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.HardState.Seat;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Snapshot;
import io.kagami.raft.store.RaftStore;
import io.kagami.raft.store.RaftStore.Stored;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Makes each change of a node's place in its group durable. Every method returns what the store holds afterwards. */
public final class Seating {
    private final Node self;
    private final RaftStore store;

    public Seating(Node self, RaftStore store) {
        this.self = self;
        this.store = store;
    }

    /** A store of version 1 becomes that of a group founded by this node alone. Its log and snapshots stay as they are. */
    public Stored load() {
        Stored stored = store.load();
        HardState state = stored.hardState();
        if (state.legacy()) {
            state = state.withSeat(new Seat(self, Membership.founders(List.of(self)), 0, true));
            store.saveHardState(state);
        }
        Seat seat = state.seat();
        if (seat != null && !seat.owner().sameAs(self)) {
            throw new StoreFault(
                    "The metadata log belongs to node " + seat.owner().id() + " with the directory id "
                            + seat.owner().directoryId() + ", not to node " + self.id() + " with " + self.directoryId()
                            + ". Correct node.id or metadata.log.dir. If the directory is a copy of another node's, empty it:"
                            + " a node of a cluster then rejoins by itself.");
        }
        Optional<Snapshot> snapshot = stored.snapshot()
                .map(s -> s.membership() != null ? s : new Snapshot(s.index(), s.term(), seat.founders(), s.state()));
        return new Stored(state, snapshot, stored.entries());
    }

    /** An empty node enters a group: as a voter if it is one of the founders, otherwise as an observer. */
    public Stored enter(Membership founders) {
        boolean founder = founders.voter(self).isPresent();
        Seat seat = new Seat(self, founders, founder ? 0 : Seat.NEVER, founder);
        return save(HardState.INITIAL.withSeat(seat), Optional.empty());
    }

    /** An observer becomes a member whose log starts with a snapshot of what it has applied. */
    public Stored admit(HardState state, Member member, Snapshot snapshot) {
        store.installSnapshot(snapshot);
        Seat seat = new Seat(self, state.seat().founders(), member.generation(), true);
        HardState admitted =
                snapshot.term() > state.term() ? new HardState(snapshot.term(), null, seat) : state.withSeat(seat);
        return save(admitted, Optional.of(snapshot));
    }

    /** A member whose removal is committed becomes an observer. */
    public Stored dismiss(HardState state) {
        Seat seat = new Seat(self, state.seat().founders(), state.seat().generation(), false);
        return save(state.withSeat(seat), Optional.empty());
    }

    /** A node whose store was rolled back becomes an observer under a new directory id. One atomic write changes both. */
    public void retire(HardState state, UUID newDirectoryId) {
        Node successor = new Node(self.id(), newDirectoryId, self.address());
        store.saveHardState(
                HardState.INITIAL.withSeat(new Seat(successor, state.seat().founders(), Seat.NEVER, false)));
    }

    private Stored save(HardState state, Optional<Snapshot> snapshot) {
        store.saveHardState(state);
        return new Stored(state, snapshot, List.of());
    }
}
