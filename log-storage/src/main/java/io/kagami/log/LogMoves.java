package io.kagami.log;

import io.kagami.log.clean.Pace;
import io.kagami.log.core.FutureFate;
import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.FileReason;
import io.kagami.log.disk.SpaceFloor.Writer;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs on their way from one data directory to another (KIP-113). The copy grows in {@code <log>.<id>-future} beside the log, which is used as
 * ever; when little is missing, the log's writer copies the rest and puts the copy in the log's place. The moment that decides is when the log's
 * own directory loses its name: a crash before leaves the log, one after it the copy, see {@link FutureFate}.
 */
public final class LogMoves {
    private static final Logger LOG = LoggerFactory.getLogger(LogMoves.class);

    /** What a writer may be held up with. When more comes in while a copy is finished, twice as much the next time, or it would never end. */
    private static final long REST_BYTES_MIN = 4 << 20;

    private static final long REST_BYTES_MAX = 256 << 20;

    /** Nobody says that such a log will ever be made. */
    private static final int WISHES_MAX = 10_000;

    private final Disk disk;
    private final InstantSource clock;
    private final LogDirectories directories;
    private final Map<LogName, Move> moves = new ConcurrentHashMap<>();
    /** Guarded by itself. */
    private final Map<LogName, Path> wishes = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<LogName, Path> eldest) {
            return size() > WISHES_MAX;
        }
    };

    LogMoves(Disk disk, InstantSource clock, LogDirectories directories) {
        this.disk = disk;
        this.clock = clock;
        this.directories = directories;
    }

    /**
     * A copy that is growing.
     *
     * @param directory the data directory it is in
     */
    public record Growing(LogName name, Path directory, long sizeInBytes, long endOffset) {}

    private static final class Move {
        private final LogName name;
        private final FileLogDirectory to;
        private final FutureLog copy;
        private long restBytes = REST_BYTES_MIN;
        private int snapshotsOf = -1;
        private boolean busy;
        private volatile boolean dropped;

        Move(LogName name, FileLogDirectory to, FutureLog copy) {
            this.name = name;
            this.to = to;
            this.copy = copy;
        }

        synchronized boolean enter() {
            boolean free = !busy && !dropped;
            busy |= free;
            return free;
        }

        synchronized void leave() {
            busy = false;
            if (dropped) {
                copy.release();
            }
        }

        /** False, for the caller to return. */
        boolean allowMore() {
            restBytes = Math.min(2 * restBytes, REST_BYTES_MAX);
            return false;
        }

        /** Whoever copies right now ends soon and closes the files. */
        synchronized void drop() {
            dropped = true;
            if (!busy) {
                copy.release();
            }
        }
    }

    /** Any thread. */
    public Collection<Growing> growing() {
        List<Growing> all = new ArrayList<>();
        moves.forEach((name, move) ->
                all.add(new Growing(name, move.to.root(), move.copy.sizeInBytes(), move.copy.endOffset())));
        return all;
    }

    /**
     * The log is to be in this directory: a copy begins to grow there, unless one does; a copy elsewhere is given up. Called by the log's
     * writer.
     *
     * @throws StorageFault when that directory, or another one, is offline; nothing has changed then
     */
    public void begin(LogName name, Path directory) {
        FileLogDirectory to = directories
                .at(directory)
                .orElseThrow(() -> new StorageFault("data directory " + directory + " is offline", null));
        Move running = moves.get(name);
        if (running != null && running.to == to) {
            return;
        }
        if (to.get(name).isPresent()) {
            drop(name);
            return;
        }
        directories.incomplete().ifPresent(why -> {
            throw new StorageFault("no log is moved while a data directory is offline: " + why, null);
        });
        drop(name);
        Path path = to.root().resolve(DirectoryNames.future(disk, name));
        try {
            to.requirePresent();
            to.remove(to.directoryOf(name)); // what a create left that did not get far would be in the way
            disk.createDirectory(path);
            disk.forceDirectory(to.root());
        } catch (IOException e) {
            throw new StorageFault("cannot begin a copy of log " + name + " in " + path + ": " + FileReason.of(e), e);
        }
        moves.put(name, new Move(name, to, new FutureLog(disk, path, clock)));
        LOG.atInfo()
                .addKeyValue("log", name)
                .addKeyValue("directory", to.root())
                .log("Log begins to move");
    }

    /** A log that there is not yet is to be made in this directory, if that can be used then; forgotten at a stop. Any thread. */
    public void wish(LogName name, Path directory) {
        synchronized (wishes) {
            wishes.put(name, directory);
        }
    }

    /** Where a log is wished that is made now. */
    Optional<Path> wished(LogName name) {
        synchronized (wishes) {
            return Optional.ofNullable(wishes.remove(name));
        }
    }

    /** The log stays where it is, or is gone. Called by its writer, or when it has none; absent is fine. */
    public void drop(LogName name) {
        Move move = moves.remove(name);
        if (move == null) {
            return;
        }
        move.drop();
        move.to.offsets().notExpected(name);
        Path doomed = move.to.root().resolve(DirectoryNames.deleted(disk, name));
        try {
            disk.rename(move.copy.directory(), doomed);
            disk.forceDirectory(move.to.root());
            move.to.removeSoon(doomed);
            LOG.atInfo()
                    .addKeyValue("log", name)
                    .addKeyValue("directory", move.to.root())
                    .log("Log does not move any more");
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("directory", move.copy.directory())
                    .setCause(e)
                    .log("Copy of a log cannot be removed; the next start takes it up again");
        }
    }

    /** What the copying thread noted of the log before it tried to finish. */
    private record Picture(int cuts, long endOffset, ByteBuffer producers) {}

    /**
     * Copies what is missing, and puts the copy in the log's place when that is possible. Called again and again, from any thread but the log's
     * writer; waits for disks.
     *
     * @param writer runs tasks on the writer's thread, soon
     * @param moved told of the log in its new directory, by the writer: all that follows goes there
     * @return whether there is nothing more to do
     * @throws StorageFault when it did not work this time; the log is as it was
     * @throws Pace.Stopped when the pace says so
     */
    public boolean advance(LogName name, Pace pace, Executor writer, Consumer<PartitionLog> moved) throws Pace.Stopped {
        Move move = moves.get(name);
        if (move == null || !move.enter()) {
            return true;
        }
        Pace steps = bytes -> {
            pace.spent(bytes);
            if (move.dropped) {
                throw new Pace.Stopped();
            }
            requireSpace(move, bytes);
        };
        try {
            return directories.get(name).orElse(null) instanceof SegmentedLog log
                    && !log.offline()
                    && advance(move, log, steps, writer, moved);
        } catch (IOException | InternalError e) {
            if (move.dropped) {
                return true;
            }
            throw new StorageFault("cannot copy log " + name + " to " + move.to.root() + ": " + FileReason.of(e), e);
        } catch (Pace.Stopped | StorageFault e) {
            if (move.dropped) {
                return true;
            }
            throw e;
        } finally {
            move.leave();
        }
    }

    private boolean advance(Move move, SegmentedLog log, Pace pace, Executor writer, Consumer<PartitionLog> moved)
            throws IOException, Pace.Stopped {
        if (move.copy.missing(log.view()) > move.to.space().room()) {
            throw new StorageFault(
                    "log " + move.name + " does not fit above the free-space floor of " + move.to.root()
                            + "; free space there, or cancel the move",
                    null);
        }
        int cuts = log.recovery().cuts();
        try {
            move.copy.follow(log.view(), pace);
            move.copy.force();
            move.copy.follow(log.view(), pace); // what came while the disk was busy is little
            if (move.copy.missing(log.view()) > move.restBytes) {
                return move.allowMore();
            }
            Picture picture = LogCleaning.onWriter(
                    writer,
                    () -> new Picture(
                            log.recovery().cuts(), log.view().endOffset(), ProducerSnapshot.write(log.producers())));
            prepare(move, log, picture);
            move.copy.follow(log.view(), pace);
            if (LogCleaning.onWriter(writer, () -> finish(move, log, picture.cuts(), moved))) {
                return true;
            }
            disk.delete(move.copy.directory().resolve(FileNames.METADATA)); // it is not complete any more
            return move.allowMore();
        } catch (IOException e) {
            if (log.recovery().cuts() != cuts || log.offline()) {
                return false; // of course it found less than it was told
            }
            throw e;
        }
    }

    /** Other writers may use up the room that the copy had at its start. */
    private static void requireSpace(Move move, long stepBytes) {
        if (!move.to.space().admits(Writer.LEADER, stepBytes)) {
            throw new StorageFault(
                    "cannot copy log " + move.name + ": " + move.to.space().usage(), null);
        }
    }

    /** Everything that a log needs beside its segments, so that the writer need not wait for it. The identity is last: it says that the copy is complete. */
    private void prepare(Move move, SegmentedLog log, Picture picture) throws IOException {
        Path home = move.copy.directory();
        if (move.snapshotsOf != picture.cuts()) {
            copySnapshots(log, home);
            move.snapshotsOf = picture.cuts();
        }
        Checkpoint.write(disk, FileNames.of(home, picture.endOffset(), FileNames.SNAPSHOT), picture.producers());
        move.copy.force();
        move.to.offsets().expect(log, directories.holding(log).offsets(), move.copy.endOffset());
        TopicIdFiles.write(disk, home, log.topicId());
    }

    /** Those of earlier offsets are for truncations only, and checked when they are read: nobody waits for them to be on disk. */
    private void copySnapshots(SegmentedLog log, Path home) throws IOException {
        for (Path file : disk.list(home)) {
            if (FileNames.baseOffset(file, FileNames.SNAPSHOT).isPresent()) {
                disk.delete(file);
            }
        }
        for (Path file : disk.list(directories.holding(log).directoryOf(log.name()))) {
            OptionalLong offset = FileNames.baseOffset(file, FileNames.SNAPSHOT);
            if (offset.isPresent() && disk.exists(file)) {
                ByteBuffer bytes = ByteBuffer.wrap(disk.readAll(file, Integer.MAX_VALUE));
                try (DiskFile copy = disk.open(FileNames.of(home, offset.getAsLong(), FileNames.SNAPSHOT))) {
                    copy.write(bytes, 0);
                }
            }
        }
    }

    /** By the log's writer: nothing is appended meanwhile, and nothing forced. */
    private boolean finish(Move move, SegmentedLog log, int cuts, Consumer<PartitionLog> moved) {
        synchronized (log.recovery()) {
            boolean same = !move.dropped
                    && !log.offline()
                    && log.recovery().cuts() == cuts
                    && directories.get(move.name).orElse(null) == log;
            if (!same || move.copy.missing(log.view()) > move.restBytes) {
                return false;
            }
            moved.accept(replace(move, log));
            return true;
        }
    }

    private SegmentedLog replace(Move move, SegmentedLog log) {
        LogName name = move.name;
        FileLogDirectory from = directories.holding(log);
        long begunMs = clock.millis();
        ProducerSnapshots snapshots;
        try {
            move.copy.follow(log.view(), Pace.UNLIMITED);
            move.copy.force();
            log.removals().copyTo(move.copy.directory());
            log.digests().copyTo(move.copy.directory());
            log.eviction().copyTo(move.copy.directory());
            snapshots = ProducerSnapshots.open(disk, move.copy.directory());
            synchronized (from.monitor(name)) {
                List<Segment> segments = log.view().segments().all();
                segments.forEach(Segment::detach);
                try {
                    rename(move, log, from);
                } catch (IOException | RuntimeException e) {
                    segments.forEach(Segment::reattach);
                    throw e;
                }
            }
        } catch (IOException | InternalError | Pace.Stopped e) {
            throw new StorageFault(
                    "cannot put the copy in " + move.copy.directory() + " in the place of log " + name + ": "
                            + FileReason.of(e),
                    e);
        }
        Path home = move.to.directoryOf(name);
        long unbroken = from.offsets().unbrokenFrom(log);
        SegmentedLog there = move.to.take(log, log.with(move.copy.handOver(home), unbroken, snapshots.in(home)));
        from.giveUp(log);
        moves.remove(name, move);
        LOG.atInfo()
                .addKeyValue("log", name)
                .addKeyValue("from", from.root())
                .addKeyValue("to", move.to.root())
                .addKeyValue("endOffset", there.view().endOffset())
                .addKeyValue("tookMs", clock.millis() - begunMs)
                .log("Log has moved");
        return there;
    }

    private void rename(Move move, SegmentedLog log, FileLogDirectory from) throws IOException {
        Path live = from.directoryOf(move.name);
        Path doomed = from.root().resolve(DirectoryNames.deleted(disk, move.name));
        disk.rename(live, doomed);
        boolean done = false;
        try {
            disk.forceDirectory(from.root()); // or both would be the log after a power cut
            disk.rename(move.copy.directory(), move.to.directoryOf(move.name));
            done = true;
        } finally {
            if (!done) {
                undo(log, from, doomed, live);
            }
        }
        from.removeSoon(doomed);
    }

    /** Durably, or what is appended from now on would be lost to the copy. */
    private void undo(SegmentedLog log, FileLogDirectory from, Path doomed, Path live) throws IOException {
        boolean done = false;
        try {
            disk.rename(doomed, live);
            disk.forceDirectory(from.root());
            done = true;
        } finally {
            if (!done) {
                String why =
                        "log " + log.name() + " is between two data directories, and neither takes a change of names;"
                                + " the next start finds the one that counts";
                from.refuse(log.name(), why);
                log.fence(new StorageFault(why, null));
            }
        }
    }

    /**
     * Decides about the copies that a crash or a stop left, whenever there are more directories than before.
     *
     * @param open all directories that can be used
     * @param allOpen whether that is all of them
     */
    void settle(Collection<FileLogDirectory> open, boolean allOpen) {
        Set<LogName> found = new HashSet<>();
        open.forEach(directory -> found.addAll(directory.found()));
        for (FileLogDirectory directory : open) {
            try {
                for (Path child : disk.list(directory.root())) {
                    Optional<LogName> name =
                            DirectoryNames.parseFuture(child.getFileName().toString());
                    if (name.isPresent() && !isGrowing(child)) {
                        settle(name.get(), directory, child, found, allOpen);
                    }
                }
            } catch (IOException e) {
                LOG.atError()
                        .addKeyValue("directory", directory.root())
                        .setCause(e)
                        .log("Copies of logs that were on their way here cannot be looked at");
            }
        }
    }

    private boolean isGrowing(Path directory) {
        return moves.values().stream().anyMatch(move -> move.copy.directory().equals(directory));
    }

    private void settle(LogName name, FileLogDirectory directory, Path copy, Set<LogName> found, boolean allOpen)
            throws IOException {
        boolean complete = disk.exists(copy.resolve(FileNames.METADATA));
        FutureFate fate = FutureFate.of(found.contains(name), complete, allOpen);
        LOG.atInfo()
                .addKeyValue("log", name)
                .addKeyValue("directory", copy)
                .addKeyValue("fate", fate)
                .log("There is a copy of a log that was to move here");
        switch (fate) {
            case COPY -> {
                boolean wanted = !moves.containsKey(name) && !directory.found().contains(name);
                disk.delete(copy.resolve(FileNames.METADATA)); // first: it is no log
                for (Path file : disk.list(copy)) {
                    disk.delete(file);
                }
                if (wanted) {
                    moves.put(name, new Move(name, directory, new FutureLog(disk, copy, clock)));
                } else {
                    disk.delete(copy);
                }
            }
            case TAKE_PLACE -> {
                disk.rename(copy, directory.directoryOf(name));
                disk.forceDirectory(directory.root());
                found.add(name);
                directory.found(name);
            }
            case REMOVE -> RemovedSegments.removeDirectory(disk, copy);
            case WAIT -> directory.offsets().expect(name);
        }
    }

    /** Copies in a directory that is gone are taken up again when it is back. */
    void lost(FileLogDirectory directory) {
        moves.values().removeIf(move -> {
            boolean there = move.to == directory;
            if (there) {
                move.drop();
            }
            return there;
        });
    }

    /** Closes the files; the next start goes on. */
    void close() {
        moves.values().forEach(Move::drop);
        moves.clear();
    }
}
