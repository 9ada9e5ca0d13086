package io.kagami.log;

import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.repair.Staging;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Deletes the oldest segments in the log directory of a stopped broker. It needs no free space, and every step leaves logs that open, with
 * their end offsets. The directory is locked until this is closed.
 */
public final class OfflineTrim implements AutoCloseable {
    /** The records of a log from {@code fromOffset} to just below {@code toOffset}, which is its new start. */
    public record Cut(LogName log, long fromOffset, long toOffset, long bytes) {}

    /** @param ageMs the newest modification time of this segment and the earlier ones, so that a log is deleted from its start */
    private record Candidate(LogName log, long baseOffset, long nextOffset, long bytes, long ageMs) {
        static final long ACTIVE = -1;

        boolean active() {
            return nextOffset == ACTIVE;
        }
    }

    private final Disk disk;
    private final Path root;
    private final DirectoryLock lock;

    /** @throws IOException if a broker uses the directory */
    public OfflineTrim(Disk disk, Path root) throws IOException {
        this.disk = disk;
        this.root = root;
        this.lock = DirectoryLock.take(root);
    }

    /** The bytes of the segments that can be deleted, by topic. */
    public Map<String, Long> bytesByTopic() throws IOException {
        Map<String, Long> bytes = new TreeMap<>();
        for (LogName log : logs()) {
            candidates(log).forEach(segment -> bytes.merge(log.topic(), segment.bytes(), Long::sum));
        }
        return bytes;
    }

    /** The cuts that free this many bytes, or as many as the topic has. Active segments are taken last. */
    public List<Cut> plan(String topic, long bytes) throws IOException {
        List<Candidate> segments = new ArrayList<>();
        for (LogName log : logs()) {
            if (log.topic().equals(topic)) {
                segments.addAll(candidates(log));
            }
        }
        segments.sort(Comparator.comparing(Candidate::active)
                .thenComparingLong(Candidate::ageMs)
                .thenComparingLong(Candidate::baseOffset));
        Map<LogName, Cut> cuts = new TreeMap<>(DirectoryNames.ORDER);
        long left = bytes;
        for (Candidate segment : segments) {
            if (left <= 0) {
                break;
            }
            long end = segment.active() ? endOffset(segment) : segment.nextOffset();
            if (end > segment.baseOffset()) {
                cuts.merge(
                        segment.log(),
                        new Cut(segment.log(), segment.baseOffset(), end, segment.bytes()),
                        (first, next) -> new Cut(first.log(), first.fromOffset(), end, first.bytes() + next.bytes()));
                left -= segment.bytes();
            }
        }
        return List.copyOf(cuts.values());
    }

    /** Durable on return. */
    public void apply(List<Cut> cuts) throws IOException {
        // With this table, a start would report the deleted segments as missing. A start rebuilds it if it is absent.
        Path table = root.resolve(OffsetFiles.UNBROKEN_OFFSETS);
        Map<LogName, Long> unbroken = new HashMap<>(OffsetTable.read(disk, table));
        disk.delete(table);
        disk.forceDirectory(root);
        for (Cut cut : cuts) {
            Path directory = directoryOf(cut.log());
            // If the active segment is deleted, an empty one keeps the end offset.
            disk.open(FileNames.of(directory, cut.toOffset(), FileNames.LOG)).close();
            new FirstSegmentMark(disk, directory).create(cut.toOffset());
            disk.forceDirectory(directory);
            for (long base : baseOffsets(directory)) {
                if (base < cut.toOffset()) {
                    new FirstSegmentMark(disk, directory).delete(base);
                    Segment.deleteFiles(disk, directory, base);
                    disk.forceDirectory(directory);
                }
            }
            unbroken.computeIfPresent(cut.log(), (log, offset) -> Math.max(offset, cut.toOffset()));
        }
        OffsetTable.write(disk, table, unbroken);
    }

    private List<LogName> logs() throws IOException {
        return disk.list(root).stream()
                .map(path -> DirectoryNames.parse(path.getFileName().toString()))
                .flatMap(Optional::stream)
                .toList();
    }

    private Path directoryOf(LogName log) {
        return root.resolve(log.toString());
    }

    private List<Long> baseOffsets(Path directory) throws IOException {
        return disk.list(directory).stream()
                .flatMapToLong(file -> FileNames.baseOffset(file, FileNames.LOG).stream())
                .boxed()
                .toList();
    }

    /**
     * None if a compaction or a repair is unfinished, because the next start would bring part of the deleted range back. None either after an
     * eviction, because the evicted records would be deleted too.
     */
    private List<Candidate> candidates(LogName log) throws IOException {
        Path directory = directoryOf(log);
        List<Path> listing = disk.list(directory);
        if (EvictionCheckpoint.isIn(directory, listing)
                || listing.stream()
                        .anyMatch(
                                file -> file.toString().endsWith(FileNames.SWAP) || file.endsWith(Staging.COMMITTED))) {
            return List.of();
        }
        List<Long> bases = baseOffsets(directory);
        List<Candidate> segments = new ArrayList<>();
        long ageMs = 0;
        for (int i = 0; i < bases.size(); i++) {
            Path file = FileNames.of(directory, bases.get(i), FileNames.LOG);
            ageMs = Math.max(ageMs, disk.modifiedMs(file));
            long next = i + 1 < bases.size() ? bases.get(i + 1) : Candidate.ACTIVE;
            segments.add(new Candidate(log, bases.get(i), next, disk.size(file), ageMs));
        }
        return segments;
    }

    /** As log recovery finds it: behind the last intact batch. */
    private long endOffset(Candidate segment) throws IOException {
        long end = segment.baseOffset();
        try (DiskFile file = disk.open(FileNames.of(directoryOf(segment.log()), end, FileNames.LOG))) {
            BatchScan scan = new BatchScan(file::read, 0, file.size());
            while (scan.next() && scan.crcValid()) {
                end = scan.lastOffset() + 1;
            }
        }
        return end;
    }

    @Override
    public void close() {
        lock.close();
    }
}
