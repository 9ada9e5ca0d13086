package io.kagami.raft.store;

import io.kagami.raft.Node;
import io.kagami.raft.ReplicatedMachine;
import io.kagami.raft.StoreFault;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Membership;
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
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The store in one directory: {@code state.raft} and {@code group.raft} ({@link StateFile}), {@code log-*.raft} ({@link Frames}), {@code snapshot-*.raft}
 * ({@link SnapshotFiles}), {@code peers*.raft} ({@link ProgressFiles}), {@link SeatFile} and {@link CommitFile}.
 * Every small file is replaced atomically: written aside, forced, renamed, directory forced.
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
    private final SmallFiles small;
    private final CommitFile commit;
    private boolean broken;

    /** Null while the store has none. */
    private HardState.Seat seat;

    /** The membership in the {@link SeatFile}; null unless that has the current seat. */
    private Membership applied;

    /** Takes over the disk and closes it. */
    public FileRaftStore(Disk disk) {
        this(disk, LOG_FILE_BYTES);
    }

    FileRaftStore(Disk disk, long logFileBytes) {
        this.disk = disk;
        this.small = new SmallFiles(disk);
        this.commit = new CommitFile(disk);
        this.state = new StateFile(disk, small);
        this.log = new LogFiles(disk, logFileBytes);
        this.snapshots = new SnapshotFiles(disk);
        this.peers = new ProgressFiles(disk, small);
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
        return Files.exists(directory.resolve(StateFile.NAME)) || Files.exists(directory.resolve(StateFile.GROUP));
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
        return seat == null || (seat.member() && stored.membership().isSoleVoter(seat.owner()));
    }

    @Override
    public Stored load() {
        return attempt("read the metadata log", () -> {
            Optional<HardState> hardState = state.read();
            seat = hardState.map(HardState::seat).orElse(null);
            applied = SeatFile.read(small)
                    .filter(file -> file.seat().equals(seat))
                    .map(SeatFile::membership)
                    .orElse(null);
            if (hardState.isPresent() && hardState.get().observer()) {
                // a crash interrupted the node while it became a member or ceased to be one
                clear();
                return new Stored(hardState.get(), Optional.empty(), List.of());
            }
            Optional<Snapshot> snapshot = snapshots.load();
            long committed = applied == null ? 0 : Math.max(applied.index(), commit.load());
            List<Entry> entries = log.load(snapshot.map(Snapshot::index).orElse(0L), committed);
            if (hardState.isEmpty() && (snapshot.isPresent() || !entries.isEmpty())) {
                throw new StoreDamaged(disk.describe(StateFile.NAME)
                        + " is missing although there are a log or snapshots. Without it a vote could be given twice.");
            }
            return new Stored(hardState.orElse(HardState.INITIAL), snapshot, entries);
        });
    }

    @Override
    public void saveHardState(HardState hardState) {
        attempt("write " + disk.describe(StateFile.NAME), () -> {
            if (!hardState.seat().equals(seat)) {
                small.delete(SeatFile.NAME);
                commit.delete();
                seat = hardState.seat();
                applied = null;
            }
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
            truncate(index);
            return null;
        });
    }

    @Override
    public void installSnapshot(Snapshot snapshot) {
        attempt("install a snapshot", () -> {
            // Entries from the snapshot's index on conflict with it and must not follow it after a crash.
            // Earlier entries may have been acknowledged, so they stay until the snapshot is durable.
            truncate(snapshot.index());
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
            log.onSnapshot(snapshot.index());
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
    public void saveApplied(long index, Membership membership) {
        attempt("record the applied index", () -> {
            // A start replays earlier memberships.
            if (applied == null || (seat.member() && membership.index() > applied.index())) {
                new SeatFile(seat, membership).write(small);
                applied = membership;
            }
            if (seat.member() && applied.isSoleVoter(seat.owner())) {
                commit.raise(index);
            }
            return null;
        });
    }

    @Override
    public List<StoredFile> files() {
        return Stream.of(small.files(), commit.files(), snapshots.files(), log.files())
                .flatMap(List::stream)
                .toList();
    }

    @Override
    public StoredFile.Outcome repair(String name) {
        return attempt("repair " + disk.describe(name), () -> {
            if (files().stream().noneMatch(file -> file.name().equals(name) && !file.isIntactOn(disk))) {
                return StoredFile.Outcome.INTACT;
            }
            if (!disk.hasRoomFor(snapshots.newestBytes() + log.recentBytes())) {
                return StoredFile.Outcome.NO_SPACE;
            }
            repairAll();
            return StoredFile.Outcome.REPAIRED;
        });
    }

    /**
     * To be called, on a store that is only closed afterwards, when a load has thrown {@link StoreDamaged}. A member that the other voters can
     * replace renames its files and becomes an observer of the same group under the new directory id.
     *
     * @return false if only an operator can help
     */
    public boolean repairForStart(UUID newDirectoryId) {
        return attempt("repair the metadata log", () -> new StartRepair(disk).run(newDirectoryId));
    }

    private void repairAll() throws IOException {
        small.repair();
        commit.repair();
        snapshots.repairNewest();
        log.repair();
        snapshots.deleteDamaged();
    }

    private void truncate(long index) throws IOException {
        if (log.isDamagedAround(index)) {
            LOG.warn("The metadata log is damaged, and is rewritten from memory before its truncation");
            repairAll();
        }
        log.truncateFrom(index);
    }

    @Override
    public void close() {
        try (disk) {
            log.close();
            commit.close();
        } catch (IOException e) {
            throw new StoreFault("cannot close the metadata log: " + e.getMessage(), e);
        }
    }

    private void clear() throws IOException {
        log.clear();
        commit.delete();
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
