package io.kagami.raft;

import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.MembershipChange;
import io.kagami.raft.core.Progress;
import io.kagami.raft.core.Proposal;
import io.kagami.raft.core.Snapshot;
import io.kagami.raft.disk.Disk;
import io.kagami.raft.disk.FileDisk;
import io.kagami.raft.disk.ReadOnlyDisk;
import io.kagami.raft.disk.ReservedDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The store in one directory: {@code state.raft} and {@code group.raft} ({@link StateFile}), {@code log-*.raft} ({@link Frames}), {@code snapshot-*.raft}
 * ({@link SnapshotFiles}), {@code peers*.raft} ({@link ProgressFiles}). Every small file is replaced atomically: written aside, forced, renamed, directory forced.
 */
public final class FileRaftStore implements RaftStore {
    private static final Logger LOG = LoggerFactory.getLogger(FileRaftStore.class);
    /** A log file is rolled beyond this; recovery reads one file at a time into memory. */
    private static final long LOG_FILE_BYTES = 32L << 20;

    private final Disk disk;
    private final StateFile state;
    private final LogFiles log;
    private final SnapshotFiles snapshots;
    private final ProgressFiles peers;
    private boolean broken;

    /** Takes over the disk and closes it. */
    public FileRaftStore(Disk disk) {
        this(disk, LOG_FILE_BYTES);
    }

    FileRaftStore(Disk disk, long logFileBytes) {
        this.disk = disk;
        this.state = new StateFile(disk);
        this.log = new LogFiles(disk, logFileBytes);
        this.snapshots = new SnapshotFiles(disk);
        this.peers = new ProgressFiles(disk);
    }

    /** Opens or creates the store of a directory and locks it. */
    public static FileRaftStore open(Path directory) {
        try {
            return new FileRaftStore(new ReservedDisk(
                    FileDisk.open(directory), () -> directory.toFile().getUsableSpace()));
        } catch (IOException e) {
            throw new StoreFault("cannot open the metadata directory " + directory + ": " + e.getMessage(), e);
        }
    }

    /** Whether the directory holds the store of a node that has founded or joined a group. */
    public static boolean belongsToGroup(Path directory) {
        return Files.exists(directory.resolve(StateFile.NAME));
    }

    /** The node that the store belongs to; empty if it belongs to no group or is of version 1. Changes nothing. */
    public static Optional<Node> owner(Path directory) {
        if (!belongsToGroup(directory)) {
            return Optional.empty();
        }
        try (FileRaftStore store = new FileRaftStore(new ReadOnlyDisk(directory))) {
            return store.attempt("read the metadata log", store.state::read)
                    .map(HardState::seat)
                    .map(HardState.Seat::owner);
        }
    }

    /**
     * Replays the store of a stopped node without changing it. Only a sole voter knows offline that its whole log is committed.
     *
     * @return false, with nothing applied, unless the store is that of the only voter of its group
     */
    public static boolean replayOffline(Path directory, ReplicatedMachine machine) {
        if (!belongsToGroup(directory)) {
            return false;
        }
        Stored stored;
        try (FileRaftStore store = new FileRaftStore(new ReadOnlyDisk(directory))) {
            stored = store.load();
        }
        if (!soleVoter(stored)) {
            return false;
        }
        stored.snapshot().ifPresent(snapshot -> machine.restore(snapshot.index(), snapshot.state()));
        for (Entry entry : stored.entries()) {
            Proposal.command(entry).ifPresent(command -> machine.apply(entry.index(), command));
        }
        machine.applied();
        return true;
    }

    private static boolean soleVoter(Stored stored) {
        HardState.Seat seat = stored.hardState().seat();
        if (seat == null) {
            return true;
        }
        Membership latest = stored.snapshot().map(Snapshot::membership).orElse(seat.founders());
        for (Entry entry : stored.entries()) {
            if (entry.kind() == Entry.Kind.MEMBERSHIP) {
                latest = MembershipChange.of(entry).result();
            }
        }
        return seat.member() && latest.isSoleVoter(seat.owner());
    }

    @Override
    public Stored load() {
        return attempt("read the metadata log", () -> {
            Optional<HardState> hardState = state.read();
            if (hardState.isPresent() && hardState.get().observer()) {
                // a crash interrupted the node while it became a member or ceased to be one
                clear();
                return new Stored(hardState.get(), Optional.empty(), List.of());
            }
            Optional<Snapshot> snapshot = snapshots.load();
            List<Entry> entries = log.load(snapshot.map(Snapshot::index).orElse(0L));
            if (hardState.isEmpty() && (snapshot.isPresent() || !entries.isEmpty())) {
                throw new StoreFault(disk.describe(StateFile.NAME)
                        + " is missing although there are a log or snapshots. Without it a vote could be given twice. "
                        + StoreFault.REMEDY);
            }
            return new Stored(hardState.orElse(HardState.INITIAL), snapshot, entries);
        });
    }

    @Override
    public void saveHardState(HardState hardState) {
        attempt("write " + disk.describe(StateFile.NAME), () -> {
            state.write(hardState);
            if (hardState.observer()) {
                clear();
            }
            return null;
        });
    }

    @Override
    public void append(List<Entry> entries) {
        attempt("append to the metadata log", () -> {
            log.append(entries);
            return null;
        });
    }

    @Override
    public void truncateFrom(long index) {
        attempt("truncate the metadata log", () -> {
            log.truncateFrom(index);
            return null;
        });
    }

    @Override
    public void installSnapshot(Snapshot snapshot) {
        attempt("install a snapshot", () -> {
            // Entries from the snapshot's index on conflict with it and must not follow it after a crash.
            // Earlier entries may have been acknowledged, so they stay until the snapshot is durable.
            log.truncateFrom(snapshot.index());
            snapshots.save(snapshot);
            log.restartAfter(snapshot.index());
            snapshots.keepNewest(1);
            return null;
        });
    }

    @Override
    public void saveSnapshot(Snapshot snapshot) {
        attempt("write a snapshot", () -> {
            if (!disk.hasRoomFor(snapshot.state().length)) {
                LOG.warn(
                        "The metadata disk has no space for a snapshot of {} bytes. The log is kept instead; free some space",
                        snapshot.state().length);
                return null;
            }
            snapshots.save(snapshot);
            log.rollNext();
            log.dropUpTo(snapshots.coveredTwice());
            return null;
        });
    }

    @Override
    public List<Progress> loadPeers() {
        return attempt("read the progress of the other voters", peers::read);
    }

    @Override
    public void savePeers(List<Progress> progress, boolean flush) {
        attempt("write the progress of the other voters", () -> {
            peers.write(progress, flush);
            return null;
        });
    }

    @Override
    public void close() {
        try (disk) {
            log.close();
        } catch (IOException e) {
            throw new StoreFault("cannot close the metadata log: " + e.getMessage(), e);
        }
    }

    private void clear() throws IOException {
        log.clear();
        snapshots.clear();
        disk.forceDirectory();
    }

    private interface Work<T> {
        T run() throws IOException;
    }

    private <T> T attempt(String what, Work<T> work) {
        if (broken) {
            throw new StoreFault(
                    "cannot " + what + ": an earlier operation failed and the state of the files is not known");
        }
        boolean done = false;
        try {
            T result = work.run();
            done = true;
            return result;
        } catch (IOException e) {
            throw new StoreFault("cannot " + what + ": " + e, e);
        } finally {
            broken = !done;
        }
    }
}
