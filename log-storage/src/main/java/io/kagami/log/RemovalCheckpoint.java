package io.kagami.log;

import io.kagami.log.disk.CheckedText;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one log's {@link Removals} in its directory. The file is raised before a removal and lowered after a truncation, so a crash can
 * leave it too high, which costs a follower a needless copy, but never too low. Only {@link #reserve} and {@link #scrub} may be called outside the writer.
 */
final class RemovalCheckpoint {
    static final long ABSENT = -1;

    private static final Logger LOG = LoggerFactory.getLogger(RemovalCheckpoint.class);
    /** Shared by all logs, so that a log that is reopened or moved does not repeat a revision. */
    private static final AtomicLong REVISIONS = new AtomicLong();

    private final Disk disk;
    private final Path directory;
    private volatile long stored;
    private volatile Removals current;

    /**
     * @param stored the result of {@link #read}
     * @param cleanedTo stands in for an absent file: an earlier version, or Apache Kafka, may have removed anything below it
     */
    RemovalCheckpoint(Disk disk, Path directory, long stored, long cleanedTo, long logEndOffset) {
        this.disk = disk;
        this.directory = directory;
        this.stored = stored;
        long endOffset = stored == ABSENT ? Math.max(0, cleanedTo) : stored;
        this.current = new Removals(Math.min(endOffset, logEndOffset), REVISIONS.incrementAndGet());
    }

    /** Returns {@link #ABSENT} if the file is missing or corrupt. */
    static long read(Disk disk, Path directory) throws IOException {
        Path file = directory.resolve(FileNames.REMOVALS);
        List<String> entries = Checkpoint.readTable(disk, file).orElse(null);
        if (entries == null) {
            return ABSENT;
        }
        if (entries.size() != 1 || !entries.get(0).matches("[0-9]{1,18}")) {
            LOG.atWarn().addKeyValue("file", file).log("Checkpoint has no valid offset and is treated as missing");
            return ABSENT;
        }
        return Long.parseLong(entries.get(0));
    }

    Removals current() {
        return current;
    }

    /** Makes sure that the file exists and covers removals below the offset. */
    void reserve(long endOffset) throws IOException {
        if (endOffset > stored) {
            synchronized (this) {
                if (endOffset > stored) {
                    store(endOffset);
                }
            }
        }
    }

    /** The offset must have been reserved. */
    void onRemoved(long endOffset) {
        long removedEnd = Math.max(current.endOffset(), endOffset);
        current = new Removals(removedEnd, REVISIONS.incrementAndGet());
    }

    /** @param endOffset the new log end, or 0 if the log was emptied */
    synchronized void onTruncated(long endOffset) throws IOException {
        current = new Removals(Math.min(current.endOffset(), endOffset), current.revision());
        if (stored > current.endOffset()) {
            store(current.endOffset());
        }
    }

    /** What {@link #copyTo} stores, or {@link #ABSENT} for a log that was never compacted. */
    long copied() {
        return stored == ABSENT && current.endOffset() == 0 ? ABSENT : current.endOffset();
    }

    /** For a move to another log directory. */
    void copyTo(Path other) throws IOException {
        if (copied() != ABSENT) {
            write(other, copied());
        }
    }

    synchronized void scrub(FileCheck check) {
        Path file = directory.resolve(FileNames.REMOVALS);
        if (stored != ABSENT) {
            check.verifyWithCopy(disk, file, CheckedText.of(table(stored)), table(stored)::equals);
        } else if (disk.exists(file) && check.attempt(file, () -> store(current.endOffset()))) {
            check.onRepaired(file);
        }
    }

    private void store(long endOffset) throws IOException {
        write(directory, endOffset);
        stored = endOffset;
    }

    private void write(Path in, long endOffset) throws IOException {
        Checkpoint.writeWithCopy(disk, in.resolve(FileNames.REMOVALS), CheckedText.of(table(endOffset)));
    }

    private static String table(long endOffset) {
        return Checkpoint.table(List.of(Long.toString(endOffset)));
    }
}
