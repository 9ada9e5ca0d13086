package io.kagami.log;

import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/** The producer snapshot at the end of an evicted range. No local batch could rebuild it, so it has a copy. */
record BoundarySnapshot(Disk disk, Path file) {
    static BoundarySnapshot at(Disk disk, Path directory, long offset) {
        return new BoundarySnapshot(disk, FileNames.of(directory, offset, FileNames.SNAPSHOT));
    }

    static boolean isCopy(Path file) {
        return file.getFileName().toString().endsWith(FileNames.SNAPSHOT + ".copy");
    }

    private Path copy() {
        return Checkpoint.copyOf(file);
    }

    /** Any thread. */
    ByteBuffer read() throws IOException {
        Optional<ByteBuffer> original = intact(file);
        return (original.isPresent() ? original : intact(copy()))
                .orElseThrow(() -> EvictionCheckpoint.lost(file, "the transactions of the offloaded records are"));
    }

    void writeCopy() throws IOException {
        Checkpoint.write(disk, copy(), read());
    }

    /** Replaces a damaged snapshot with its copy. Returns false if it is intact or has no copy. */
    boolean restore() throws IOException {
        boolean damaged = disk.exists(copy()) && intact(file).isEmpty();
        if (damaged) {
            Checkpoint.write(disk, file, read());
        }
        return damaged;
    }

    void scrub(FileCheck check) {
        check.attempt(file, () -> {
            if (restore()) {
                check.onRepaired(file);
            } else if (!intact(copy()).equals(Optional.of(read()))) {
                writeCopy();
            }
        });
    }

    private Optional<ByteBuffer> intact(Path path) throws IOException {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(disk.readAll(path, Integer.MAX_VALUE));
            ProducerSnapshot.verify(bytes);
            return Optional.of(bytes);
        } catch (ProducerSnapshot.Unreadable | NoSuchFileException damaged) {
            return Optional.empty();
        }
    }
}
