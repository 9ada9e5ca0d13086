package io.kagami.log;

import io.kagami.log.disk.CheckedText;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.FileCheck;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The changes of single entries that the checkpoint files of a log directory do not have yet. Guarded by {@link OffsetFiles}. */
final class OffsetJournal {
    static final String FILE = "offset-checkpoint-journal";

    private static final int BYTES_MAX = 16 << 20;

    private final Disk disk;
    private final Path path;

    /** Never flushed, so it has a prefix of the journal. */
    private final Path copy;

    private boolean mayExist;
    private boolean intact = true;
    private int bytes;
    private int appendedChanges;

    /** @param table the name of a checkpoint file */
    record Change(String table, LogName log, long offset) {}

    OffsetJournal(Disk disk, Path root) {
        this.disk = disk;
        this.path = root.resolve(FILE);
        this.copy = Checkpoint.copyOf(path);
    }

    /** What a crash left, in order, up to the first line that is torn. */
    List<Change> recover() throws IOException {
        mayExist = disk.exists(path) || disk.exists(copy);
        intact = !mayExist;
        List<Change> changes = parse(Checkpoint.readText(disk, path));
        List<Change> copied = parse(Checkpoint.readText(disk, copy));
        return copied.size() > changes.size() ? copied : changes;
    }

    /** Whether the file lacks a change that was appended. */
    boolean isDamaged(FileCheck check) {
        return intact && parse(check.read(disk, path)).size() < appendedChanges;
    }

    private static List<Change> parse(Optional<String> text) {
        List<Change> changes = new ArrayList<>();
        for (String line : text.orElse("").lines().toList()) {
            String[] fields = line.split(" ", -1);
            if (fields.length != 5 || !line.equals(withChecksum(line.substring(0, line.lastIndexOf(' '))))) {
                break;
            }
            changes.add(new Change(
                    fields[0], new LogName(fields[1], Integer.parseInt(fields[2])), Long.parseLong(fields[3])));
        }
        return changes;
    }

    /** False if it is full, or if its end is in doubt after a crash or a failure. */
    boolean isAppendable() {
        return intact && bytes < BYTES_MAX;
    }

    /** Durable on return. */
    void append(List<Change> changes) throws IOException {
        StringBuilder text = new StringBuilder();
        for (Change change : changes) {
            LogName log = change.log();
            text.append(withChecksum(
                            change.table() + " " + log.topic() + " " + log.partition() + " " + change.offset()))
                    .append('\n');
        }
        byte[] lines = text.toString().getBytes(StandardCharsets.UTF_8);
        mayExist = true;
        intact = false;
        try (DiskFile file = disk.open(path)) {
            file.write(ByteBuffer.wrap(lines), bytes);
            file.force();
        }
        try (DiskFile file = disk.open(copy)) {
            file.write(ByteBuffer.wrap(lines), bytes);
        }
        if (bytes == 0) {
            disk.forceDirectory(path.getParent());
        }
        bytes += lines.length;
        appendedChanges += changes.size();
        intact = true;
    }

    /** Durable on return. */
    void delete() throws IOException {
        if (mayExist) {
            intact = false;
            // A prefix that outlived the journal would undo the later changes.
            disk.delete(copy);
            disk.forceDirectory(path.getParent());
            disk.delete(path);
            disk.forceDirectory(path.getParent());
            mayExist = false;
            intact = true;
            bytes = 0;
            appendedChanges = 0;
        }
    }

    private static String withChecksum(String entry) {
        return entry + " " + Long.toHexString(CheckedText.checksum(entry));
    }
}
