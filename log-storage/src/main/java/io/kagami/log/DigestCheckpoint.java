package io.kagami.log;

import io.kagami.log.disk.CheckedText;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one log's {@link StartDigest} in its directory. The file is written before the log start moves, and recovery completes that move. It must
 * therefore be deleted before the log start moves back. Only {@link #scrub} may be called outside the writer.
 */
final class DigestCheckpoint {
    private static final Logger LOG = LoggerFactory.getLogger(DigestCheckpoint.class);
    private static final Pattern ENTRY = Pattern.compile("([0-9]{1,18}) ([0-9a-f]{1,8})");

    private final Disk disk;
    private final Path directory;
    private Optional<StartDigest> stored;

    DigestCheckpoint(Disk disk, Path directory, Optional<StartDigest> stored) {
        this.disk = disk;
        this.directory = directory;
        this.stored = stored;
    }

    /** Empty if the file is missing or corrupt. */
    static Optional<StartDigest> read(Disk disk, Path directory) throws IOException {
        Path file = directory.resolve(FileNames.START_DIGEST);
        Optional<List<String>> entries = Checkpoint.readTable(disk, file);
        if (entries.isEmpty()) {
            return Optional.empty();
        }
        Matcher entry = ENTRY.matcher(String.join("\n", entries.get()));
        if (!entry.matches() || Integer.parseUnsignedInt(entry.group(2), 16) < 0) {
            LOG.atWarn().addKeyValue("file", file).log("Checkpoint has no valid digest and is treated as missing");
            return Optional.empty();
        }
        return Optional.of(new StartDigest(Long.parseLong(entry.group(1)), Integer.parseInt(entry.group(2), 16)));
    }

    /** Empty unless the stored digest belongs to this log start offset. */
    Optional<StartDigest> at(long startOffset) {
        return stored.isPresent() && stored.get().startOffset() == startOffset ? stored : Optional.empty();
    }

    synchronized void store(StartDigest digest) throws IOException {
        if (!stored.equals(Optional.of(digest))) {
            write(directory, digest);
            stored = Optional.of(digest);
        }
    }

    /** Durably deletes a digest above the offset. */
    synchronized void removeAbove(long offset) throws IOException {
        if (stored.isPresent() && stored.get().startOffset() > offset) {
            disk.delete(directory.resolve(FileNames.START_DIGEST));
            disk.forceDirectory(directory);
            stored = Optional.empty();
        }
    }

    synchronized void scrub(FileCheck check) {
        Path file = directory.resolve(FileNames.START_DIGEST);
        if (stored.isPresent()) {
            String table = table(stored.get());
            check.verify(disk, file, CheckedText.of(table), table::equals, () -> write(directory, stored.get()));
        } else if (disk.exists(file) && check.attempt(file, () -> disk.delete(file))) {
            check.onRepaired(file);
        }
    }

    Optional<StartDigest> stored() {
        return stored;
    }

    /** For a move to another log directory, where an interrupted move may have left an older file. */
    void copyTo(Path other) throws IOException {
        if (stored.isPresent()) {
            write(other, stored.get());
        } else {
            disk.delete(other.resolve(FileNames.START_DIGEST));
        }
    }

    private void write(Path in, StartDigest digest) throws IOException {
        Checkpoint.writeText(disk, in.resolve(FileNames.START_DIGEST), CheckedText.of(table(digest)));
    }

    private static String table(StartDigest digest) {
        return Checkpoint.table(List.of(digest.startOffset() + " " + Integer.toHexString(digest.value())));
    }
}
