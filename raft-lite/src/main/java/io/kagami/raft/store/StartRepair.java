package io.kagami.raft.store;

import io.kagami.raft.Node;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.HardState.Seat;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Snapshot;
import io.kagami.raft.disk.Disk;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repairs a store that failed to load. It deletes no log and no snapshot, and can be repeated after a crash at any step. */
final class StartRepair {
    private static final Logger LOG = LoggerFactory.getLogger(StartRepair.class);

    private final Disk disk;
    private final SmallFiles small;
    private final StateFile state;

    StartRepair(Disk disk) {
        this.disk = disk;
        this.small = new SmallFiles(disk);
        this.state = new StateFile(disk, small);
    }

    /** See {@link FileRaftStore#repairForStart}. */
    boolean run(UUID newDirectoryId) throws IOException {
        Optional<Seat> current = readSeat();
        Optional<SeatFile> copy = SeatFile.read(small)
                .filter(file -> current.isEmpty() || current.get().equals(file.seat()));
        if (copy.isEmpty()) {
            return false;
        }
        Seat seat = copy.get().seat();
        if (seat.generation() == Seat.NEVER) {
            // It has never voted or acknowledged an entry, so it keeps its identity.
            state.write(HardState.INITIAL.withSeat(seat));
            return true;
        }
        if (copy.get().replaceable()) {
            retire(seat, newDirectoryId);
            return true;
        }
        return current.isEmpty() && restoreTerm(copy.get());
    }

    private Optional<Seat> readSeat() throws IOException {
        try {
            return state.read().map(HardState::seat);
        } catch (StoreDamaged e) {
            LOG.debug("Only {} can have this node's seat", SeatFile.NAME, e);
            return Optional.empty();
        }
    }

    /** The term and the vote go first, so that no start takes a part of the log for the whole. */
    private void retire(Seat seat, UUID newDirectoryId) throws IOException {
        setAside(StateFile.GROUP::equals, newDirectoryId);
        setAside(name -> LogFiles.owns(name) || SnapshotFiles.owns(name), newDirectoryId);
        Node successor =
                new Node(seat.owner().id(), newDirectoryId, seat.owner().address());
        state.write(HardState.INITIAL.withSeat(new Seat(successor, seat.founders(), Seat.NEVER, false)));
        LOG.warn(
                "This node rejoins under a new directory id. Its former metadata is in {}, which can be deleted once it is ready",
                disk.describe("*.damaged"));
    }

    private void setAside(Predicate<String> selected, UUID id) throws IOException {
        for (String name : disk.list().stream().filter(selected).sorted().toList()) {
            disk.rename(name, name + "." + id + ".damaged");
        }
        disk.forceDirectory();
    }

    /** With one voter, or two and no learner that may have been promoted, each election needs every voter, so a repeated vote elects no second leader. */
    private boolean restoreTerm(SeatFile copy) throws IOException {
        Seat seat = copy.seat();
        Optional<Snapshot> snapshot = new SnapshotFiles(disk).load();
        long committed = Math.max(copy.membership().index(), new CommitFile(disk).load());
        LogFiles log = new LogFiles(disk, Long.MAX_VALUE);
        RaftStore.Stored stored;
        try {
            stored = new RaftStore.Stored(
                    HardState.INITIAL.withSeat(seat),
                    snapshot,
                    log.load(snapshot.map(Snapshot::index).orElse(0L), committed));
        } finally {
            log.close();
        }
        if (!stored.membership().isSoleVoter(seat.owner())
                && stored.membership().members().count() > 2) {
            return false;
        }
        state.write(new HardState(stored.lastTerm(), new Member(seat.owner(), seat.generation()), seat));
        return true;
    }
}
