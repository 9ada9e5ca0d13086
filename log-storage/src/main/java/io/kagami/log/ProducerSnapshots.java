package io.kagami.log;

import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The producer snapshots of one log: files {@code <20 digits>.snapshot} that hold what the log up to that offset says about its producers.
 * The writer takes them in memory, so that it does not wait for a disk (KAFKA-15046); the next force, from any thread, writes them,
 * each forced before it gets its name (KAFKA-9892, KAFKA-15312). A snapshot is gone durably before the log is cut below it.
 */
final class ProducerSnapshots {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerSnapshots.class);
    private static final int BYTES_MAX = 1 << 30;

    /** Bytes that may wait for a force, beyond the least number; whoever rolls on and on with that many producers waits for the disk. */
    private static final long TAKEN_BYTES_MAX = 4 << 20;

    private static final int TAKEN_MIN = 8;

    /** Bytes that wait in all logs together, which share the heap of the process. */
    private static final AtomicLong PROCESS_BYTES = new AtomicLong();

    private final Disk disk;
    private final Path directory;
    private final Object filesLock = new Object();
    /** Guarded by {@link #filesLock}. */
    private final TreeSet<Long> files = new TreeSet<>();
    /** Guarded by itself; never waits for the disk. */
    private final TreeMap<Long, ByteBuffer> taken = new TreeMap<>();
    /** Guarded by {@link #taken}. */
    private long takenBytes;

    private final RecentSnapshots recent = new RecentSnapshots();

    /** @param complete see {@link ProducerSnapshot.Read} */
    record Loaded(long offset, ProducerTable table, boolean complete) {}

    ProducerSnapshots(Disk disk, Path directory) {
        this.disk = disk;
        this.directory = directory;
    }

    /** With the files that are there. */
    static ProducerSnapshots open(Disk disk, Path directory) throws IOException {
        return of(disk, directory, disk.list(directory));
    }

    static ProducerSnapshots of(Disk disk, Path directory, List<Path> listing) {
        ProducerSnapshots snapshots = new ProducerSnapshots(disk, directory);
        for (Path file : listing) {
            OptionalLong offset = FileNames.baseOffset(file, FileNames.SNAPSHOT);
            if (offset.isPresent()) {
                snapshots.files.add(offset.getAsLong());
            }
        }
        return snapshots;
    }

    /** The same ones, when their directory has another name. */
    ProducerSnapshots in(Path home) {
        ProducerSnapshots moved = new ProducerSnapshots(disk, home);
        synchronized (filesLock) {
            moved.files.addAll(files);
        }
        return moved;
    }

    RecentSnapshots recent() {
        return recent;
    }

    /** Remembers what the log below the offset says, until it is written. Writer only. */
    void take(long offset, ProducerTable table) throws IOException {
        ByteBuffer bytes = ProducerSnapshot.write(table);
        boolean full;
        synchronized (taken) {
            ByteBuffer earlier = taken.put(offset, bytes);
            count(bytes.remaining() - (earlier == null ? 0 : earlier.remaining()));
            full = takenBytes > TAKEN_BYTES_MAX && taken.size() > TAKEN_MIN;
        }
        if (full || PROCESS_BYTES.get() > ProducerMemory.PROCESS.snapshotBytesMax()) {
            write();
        }
    }

    private void count(long bytes) {
        takenBytes += bytes;
        PROCESS_BYTES.addAndGet(bytes);
    }

    /** Drops the snapshots that were not written, once the log no longer uses this directory. */
    void discard() {
        recent.clear();
        synchronized (taken) {
            taken.clear();
            count(-takenBytes);
        }
    }

    /** As {@link #take}, unless there is one for this offset already. */
    void takeIfAbsent(long offset, ProducerTable table) throws IOException {
        boolean known;
        synchronized (filesLock) {
            known = files.contains(offset);
        }
        if (!known) {
            take(offset, table);
        }
    }

    /** As {@link #take}, unless the file for this offset has the same content. */
    void takeUnlessStored(long offset, ProducerTable table) throws IOException {
        Path file = FileNames.of(directory, offset, FileNames.SNAPSHOT);
        if (first() != null
                || !disk.exists(file)
                || !ByteBuffer.wrap(disk.readAll(file, BYTES_MAX)).equals(ProducerSnapshot.write(table))) {
            take(offset, table);
        }
    }

    /** Writes what was taken; durable on return. Any thread. */
    void write() throws IOException {
        synchronized (filesLock) {
            Map.Entry<Long, ByteBuffer> next = first();
            while (next != null) {
                Checkpoint.write(disk, FileNames.of(directory, next.getKey(), FileNames.SNAPSHOT), next.getValue());
                files.add(next.getKey());
                synchronized (taken) {
                    if (taken.remove(next.getKey(), next.getValue())) {
                        count(-next.getValue().remaining());
                    }
                }
                next = first();
            }
        }
    }

    /** As {@link #write}, unless the snapshot at this offset and all earlier ones are durable. */
    void writeUnlessDurable(long offset) throws IOException {
        synchronized (filesLock) {
            Map.Entry<Long, ByteBuffer> pending = first();
            if (pending != null && (pending.getKey() <= offset || !files.contains(offset))) {
                write();
            }
        }
    }

    boolean hasPending() {
        return first() != null;
    }

    private Map.Entry<Long, ByteBuffer> first() {
        synchronized (taken) {
            return taken.firstEntry();
        }
    }

    /** Removes those above an offset, durably: the log is about to be cut there, or does not reach that far. */
    void removeAbove(long offset) throws IOException {
        recent.removeAbove(offset);
        synchronized (filesLock) {
            synchronized (taken) {
                Map<Long, ByteBuffer> above = taken.tailMap(offset, false);
                above.values().forEach(bytes -> count(-bytes.remaining()));
                above.clear();
            }
            List<Long> gone = List.copyOf(files.tailSet(offset, false));
            remove(gone);
            if (!gone.isEmpty()) {
                disk.forceDirectory(directory);
            }
        }
    }

    /** Removes those below the first segment; the newest one stays in any case, since a start depends on it. */
    void removeBelow(long firstBase) throws IOException {
        recent.removeBelow(firstBase);
        synchronized (filesLock) {
            if (!files.isEmpty()) {
                remove(List.copyOf(files.headSet(Math.min(firstBase, files.last()), false)));
            }
        }
    }

    /** Removes those of segments that compaction has merged into the first one. The newest one stays. */
    void removeMerged(long firstBase, long lastBase) throws IOException {
        synchronized (filesLock) {
            remove(files.subSet(firstBase, false, lastBase, true).stream()
                    .filter(offset -> offset < files.last())
                    .toList());
        }
    }

    /** Removes those that belong to no segment, but for the newest one and those a stop wrote behind the last segment's base. */
    void removeStray(List<Long> bases) throws IOException {
        synchronized (filesLock) {
            List<Long> gone = new ArrayList<>(files);
            gone.removeAll(Set.copyOf(bases));
            long lastBase = bases.isEmpty() ? 0 : bases.get(bases.size() - 1);
            gone.removeIf(offset -> offset > lastBase || offset.equals(files.last()));
            remove(gone);
        }
    }

    private void remove(List<Long> offsets) throws IOException {
        for (long offset : offsets) {
            disk.delete(FileNames.of(directory, offset, FileNames.SNAPSHOT));
            files.remove(offset);
        }
    }

    /** As {@link #load}, but takes a recent snapshot from memory if that is nearer. */
    Loaded loadNearest(long atMost) throws IOException {
        Optional<RecentSnapshots.Snapshot> nearest = recent.floor(atMost);
        Long stored;
        synchronized (filesLock) {
            stored = files.floor(atMost);
        }
        if (nearest.isEmpty() || (stored != null && stored >= nearest.get().offset())) {
            return load(atMost);
        }
        return read(nearest.get());
    }

    static Loaded read(RecentSnapshots.Snapshot snapshot) throws IOException {
        long offset = snapshot.offset();
        ProducerTable table = ProducerMemory.PROCESS.newTable();
        try {
            ProducerSnapshot.read(snapshot.bytes().duplicate(), offset, table);
        } catch (ProducerSnapshot.Unreadable e) {
            table.discard();
            throw new IOException("the producers at offset " + offset + " cannot be restored: " + e.getMessage(), e);
        }
        return new Loaded(offset, table, true);
    }

    /** The newest readable one at or below the offset, or null; unreadable ones are removed on the way. */
    Loaded load(long atMost) throws IOException {
        synchronized (filesLock) {
            for (Long offset = files.floor(atMost); offset != null; offset = files.floor(atMost)) {
                Path file = FileNames.of(directory, offset, FileNames.SNAPSHOT);
                ProducerTable table = ProducerMemory.PROCESS.newTable();
                try {
                    ByteBuffer bytes = ByteBuffer.wrap(disk.readAll(file, BYTES_MAX));
                    ProducerSnapshot.Read read = ProducerSnapshot.read(bytes, offset, table);
                    return new Loaded(offset, read.table(), read.complete());
                } catch (ProducerSnapshot.Unreadable | NoSuchFileException e) {
                    table.discard();
                    if (new BoundarySnapshot(disk, file).restore()) {
                        LOG.warn("{} was damaged or missing, and has been restored from its copy", file);
                        continue;
                    }
                    LOG.atWarn()
                            .addKeyValue("file", file)
                            .addKeyValue("reason", e.getMessage())
                            .log("Producer snapshot cannot be read and is removed; an older one or the batches take"
                                    + " its place");
                    remove(List.of(offset));
                }
            }
            return null;
        }
    }

    /** The transactions that were open at the offset, as in {@link ProducerTable#open}; empty without a snapshot there. */
    Optional<Map<Long, Long>> openAt(long offset) throws IOException {
        Loaded snapshot = load(offset);
        if (snapshot == null) {
            return Optional.empty();
        }
        snapshot.table().discard();
        return snapshot.offset() == offset ? Optional.of(snapshot.table().open()) : Optional.empty();
    }

    /** Whether the files for the offsets in {@code [from, to)} match their checksums. */
    boolean areIntact(long from, long to) throws IOException {
        synchronized (filesLock) {
            return unreadable(from, to).isEmpty();
        }
    }

    void removeUnreadable(long from, long to) throws IOException {
        synchronized (filesLock) {
            for (long offset : unreadable(from, to)) {
                if (!BoundarySnapshot.at(disk, directory, offset).restore()) {
                    remove(List.of(offset));
                }
            }
        }
    }

    private List<Long> unreadable(long from, long to) throws IOException {
        List<Long> offsets = new ArrayList<>();
        for (long offset : files.subSet(from, to)) {
            try {
                ProducerSnapshot.verify(
                        ByteBuffer.wrap(disk.readAll(FileNames.of(directory, offset, FileNames.SNAPSHOT), BYTES_MAX)));
            } catch (ProducerSnapshot.Unreadable | NoSuchFileException e) {
                offsets.add(offset);
            }
        }
        return offsets;
    }
}
