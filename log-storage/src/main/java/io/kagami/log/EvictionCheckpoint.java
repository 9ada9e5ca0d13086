package io.kagami.log;

import io.kagami.log.disk.CheckedText;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;

/**
 * Keeps one log's {@link EvictedRange} in its directory. The file is the commit point of an eviction, and exists only while the first segment
 * begins above the log start offset. Only {@link #scrub} may be called outside the writer.
 */
final class EvictionCheckpoint {
    private final Disk disk;
    private final Path directory;
    private EvictedRange stored;

    EvictionCheckpoint(Disk disk, Path directory, EvictedRange stored) {
        this.disk = disk;
        this.directory = directory;
        this.stored = stored;
    }

    /** The copy of the {@link BoundarySnapshot} exists only while the file does, so it reveals the file's loss. */
    static boolean isIn(Path directory, List<Path> listing) {
        return files(directory).stream().anyMatch(listing::contains)
                || listing.stream().anyMatch(BoundarySnapshot::isCopy);
    }

    static IOException lost(Path file, String subject) {
        return new IOException(
                file + " and its copy are missing or corrupt, so " + subject + " unknown. Stop the node and"
                        + " move this log out of its log directory; it is then rebuilt from its leader or the bucket");
    }

    /** The copy comes first, because it may be torn and must not outlast the file. */
    private static List<Path> files(Path directory) {
        Path file = directory.resolve(FileNames.EVICTED);
        return List.of(Checkpoint.copyOf(file), file);
    }

    /**
     * Reads the file, and completes an interrupted eviction or restart.
     *
     * @param startOffset the log start offset according to the other checkpoints
     * @throws IOException also if both copies are corrupt, because the evicted records would otherwise count as deleted
     */
    static EvictedRange recover(Disk disk, Path directory, List<Path> listing, long startOffset) throws IOException {
        EvictedRange range = read(disk, directory);
        NavigableSet<Long> bases = LogLoader.segmentBases(listing);
        FirstSegmentMark mark = new FirstSegmentMark(disk, directory);
        long marked = FirstSegmentMark.find(listing).orElse(range.endOffset());
        if (marked != range.endOffset()) {
            mark.delete(marked);
        }
        mark.create(range.endOffset());
        if (bases.ceiling(range.endOffset()) == null) {
            disk.open(FileNames.of(directory, range.endOffset(), FileNames.LOG)).close();
        }
        for (long base : bases.headSet(range.endOffset())) {
            Segment.deleteFiles(disk, directory, base);
        }
        EvictionCheckpoint checkpoint = new EvictionCheckpoint(disk, directory, range);
        checkpoint.onStartMoved(startOffset);
        BoundarySnapshot.at(disk, directory, range.endOffset()).restore();
        return checkpoint.stored;
    }

    static EvictedRange read(Disk disk, Path directory) throws IOException {
        Path file = directory.resolve(FileNames.EVICTED);
        return Checkpoint.read(disk, file, text -> Checkpoint.parseTable(text).flatMap(EvictionCheckpoint::parse))
                .orElseThrow(() -> lost(file, "the log start offset is"));
    }

    private static Optional<EvictedRange> parse(List<String> entries) {
        try {
            String[] fields = entries.get(0).split(" ");
            return EpochCheckpoint.parse(entries.subList(1, entries.size()))
                    .map(epochs -> new EvictedRange(
                            Long.parseLong(fields[0]),
                            Long.parseLong(fields[1]),
                            Long.parseLong(fields[2]),
                            Long.parseLong(fields[3]),
                            epochs));
        } catch (IllegalArgumentException | IndexOutOfBoundsException corrupt) {
            return Optional.empty();
        }
    }

    /** The log start offset may have moved into this range since it was stored. */
    EvictedRange stored() {
        return stored;
    }

    /** Durable on return. An empty range deletes the file. The producer snapshot at the end of any other must be on disk. */
    synchronized void store(EvictedRange range) throws IOException {
        if (!range.isEmpty() || !stored.isEmpty()) {
            write(directory, range);
            stored = range;
        }
    }

    /** Must precede the deletion of segments. */
    void onStartMoved(long startOffset) throws IOException {
        if (startOffset >= stored.endOffset()) {
            store(EvictedRange.NONE);
        }
    }

    /** For a move to another log directory, where an interrupted move may have left an older file. */
    void copyTo(Path other) throws IOException {
        if (!stored.isEmpty()) {
            Checkpoint.write(
                    disk,
                    FileNames.of(other, stored.endOffset(), FileNames.SNAPSHOT),
                    BoundarySnapshot.at(disk, directory, stored.endOffset()).read());
        }
        write(other, stored);
    }

    synchronized void scrub(FileCheck check) {
        if (!stored.isEmpty()) {
            String table = table(stored);
            check.verifyWithCopy(disk, directory.resolve(FileNames.EVICTED), CheckedText.of(table), table::equals);
            BoundarySnapshot.at(disk, directory, stored.endOffset()).scrub(check);
        }
    }

    private void write(Path in, EvictedRange range) throws IOException {
        for (Path file : disk.list(in)) {
            if (BoundarySnapshot.isCopy(file)) {
                disk.delete(file);
                disk.forceDirectory(in);
            }
        }
        if (!range.isEmpty()) {
            Checkpoint.writeWithCopy(disk, in.resolve(FileNames.EVICTED), CheckedText.of(table(range)));
            BoundarySnapshot.at(disk, in, range.endOffset()).writeCopy();
            return;
        }
        for (Path file : files(in)) {
            if (disk.exists(file)) {
                disk.delete(file);
                disk.forceDirectory(in);
            }
        }
    }

    private static String table(EvictedRange range) {
        List<String> entries = new ArrayList<>();
        entries.add(range.startOffset() + " " + range.endOffset() + " " + range.sizeInBytes() + " "
                + range.maxTimestampMs());
        entries.addAll(EpochCheckpoint.entries(range.epochs()));
        return Checkpoint.table(entries);
    }
}
