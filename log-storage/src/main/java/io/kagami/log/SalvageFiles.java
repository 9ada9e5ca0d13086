package io.kagami.log;

import io.kagami.log.LogReader.Check;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.FileReason;
import io.kagami.log.disk.SpaceFloor.Writer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;

/**
 * Writes the salvage files of one log directory. A file gets its name only when it is complete and flushed. Nothing here changes a log. Any thread
 * may call it, and its methods block.
 */
final class SalvageFiles {

    private static final int CHUNK_BYTES = 1 << 20;

    private final Disk disk;
    private final Path root;
    private final DiskSpace space;
    private final boolean waits;

    SalvageFiles(Disk disk, Path root) {
        this(disk, root, false);
    }

    /** @param waits whether it waits for evicted batches; such a copy runs beside the others */
    SalvageFiles(Disk disk, Path root, boolean waits) {
        this.waits = waits;
        this.disk = disk;
        this.space = disk.space(root);
        this.root = root.toAbsolutePath().normalize();
    }

    /**
     * Copies the whole batches from the one that contains {@code from} (or the first after it) up to those that start below {@code to}; empty
     * when there are none. The same range with the same bytes is the same file; with other bytes it is another one, and both stay.
     * The markers of the copied transactions are included, also those from {@code to} on.
     *
     * @throws StorageFault when the disk fails; there is no file then, or the one from before
     * @throws IllegalArgumentException when the log is cut meanwhile
     * @throws NotLocalException when a part of the range is evicted, and cannot be read now
     */
    Optional<SalvageFile> copy(PartitionLog log, long from, long to) {
        return store(rangeOf(log, from, to, ""), out -> write(log, from, to, out));
    }

    /** As {@link #copy}, of bytes that are not in the log. */
    SalvageFile keep(PartitionLog log, long from, long to, String suffix, ByteBuffer bytes) {
        return store(rangeOf(log, from, to, suffix), out -> {
                    append(out, bytes);
                    // The caller may delete the only other copy.
                    if (!out.finish().equals(digestOf(out.file.path()))) {
                        throw new IOException("the file differs from what was written to it");
                    }
                })
                .orElseThrow(() -> new IllegalArgumentException("no bytes to keep"));
    }

    /** Fills a new file. */
    interface Source {
        void write(Output out) throws IOException;
    }

    /** A file that has no name yet. */
    static final class Output {
        private final DiskFile file;
        private final MessageDigest digest = sha256();
        private long bytes;
        private String sha256;

        private Output(DiskFile file) {
            this.file = file;
        }

        /** Ignores the free-space floor. */
        void append(ByteBuffer content) throws IOException {
            digest.update(content.duplicate());
            file.write(content.duplicate(), bytes);
            bytes += content.remaining();
        }

        /** Flushes the file, and returns the digest of what was appended. */
        private String finish() throws IOException {
            if (sha256 == null) {
                file.force();
                sha256 = HexFormat.of().formatHex(digest.digest());
            }
            return sha256;
        }
    }

    private SavedRange rangeOf(PartitionLog log, long from, long to, String suffix) {
        return SavedRange.in(root, log.name(), log.topicId(), from, to, suffix + SavedRange.BATCHES_ENDING);
    }

    /** Empty if the source has no bytes. */
    Optional<SalvageFile> store(SavedRange range, Source source) {
        Path file = range.file();
        Path temporary = file.resolveSibling(file.getFileName() + (waits ? ".remote" : "") + Checkpoint.TEMPORARY);
        try {
            disk.createDirectory(file.getParent());
            disk.delete(temporary);
            Output out;
            try (DiskFile open = disk.open(temporary)) {
                out = new Output(open);
                source.write(out);
                out.finish();
            }
            if (out.bytes == 0) {
                disk.delete(temporary);
                return Optional.empty();
            }
            if (disk.exists(file) && !out.sha256.equals(digestOf(file))) {
                file = range.fileWith(out.sha256);
            }
            disk.rename(temporary, file);
            disk.forceDirectory(file.getParent());
            forceParents();
            return Optional.of(new SalvageFile(file, out.sha256, out.bytes));
        } catch (RuntimeException e) {
            discard(temporary, e);
            throw e;
        } catch (IOException e) {
            discard(temporary, e);
            if (e instanceof NoSuchFileException && !disk.exists(file.getParent()) && disk.exists(root)) {
                // The directory was deleted with its last file, just before this one was created.
                return store(range, source);
            }
            throw new StorageFault(
                    "cannot keep the batches of " + range.log() + " from offset " + range.from() + " to " + range.to()
                            + " in " + file + ": " + FileReason.of(e),
                    e);
        }
    }

    /** Makes a complete file of this log directory a salvage file. Its new directory is durable before it leaves the old one. */
    void adopt(Path file, SavedRange range) throws IOException {
        disk.createDirectory(range.file().getParent());
        forceParents();
        disk.rename(file, range.file());
        disk.forceDirectory(range.file().getParent());
    }

    private void forceParents() throws IOException {
        disk.forceDirectory(SavedRange.directoryIn(root));
        disk.forceDirectory(root);
    }

    /** An incomplete copy would keep the disk full. */
    private void discard(Path temporary, Exception failure) {
        try {
            disk.delete(temporary);
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
    }

    private void write(PartitionLog log, long from, long to, Output out) throws IOException {
        Set<Long> open = new HashSet<>();
        LogReader reader = new LogReader(log::view, Check.COLD, CHUNK_BYTES);
        long next = from;
        if (next < log.view().endOffset()) {
            next = scan(reader, next, to, batches -> {
                append(out, select(batches, false, open));
                return true;
            });
        }
        if (!open.isEmpty() && next < log.view().endOffset()) {
            scan(reader, next, Long.MAX_VALUE, batches -> {
                append(out, select(batches, true, open));
                return !open.isEmpty();
            });
        }
    }

    private long scan(LogReader reader, long from, long to, LogReader.Visitor visitor) throws IOException {
        return waits ? reader.scanWaiting(from, to, visitor) : reader.scan(from, to, visitor);
    }

    private void append(Output out, ByteBuffer batches) throws IOException {
        if (!space.admits(Writer.REWRITE, batches.remaining())) {
            throw new IOException(
                    "No space left for the copy; free space on this disk, or set the mirror config salvage=false");
        }
        out.append(batches);
    }

    /** Returns the batches that belong in the file, and updates the producers whose transactions are open in it. */
    private static ByteBuffer select(ByteBuffer batches, boolean markersOnly, Set<Long> open) {
        ByteBuffer markers = ByteBuffer.allocate(markersOnly ? batches.limit() : 0);
        for (int at = 0; at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            if (BatchHeader.control(batches, at)) {
                if (open.remove(BatchHeader.producerId(batches, at)) && markersOnly) {
                    markers.put(batches.slice(at, BatchHeader.sizeInBytes(batches, at)));
                }
            } else if (!markersOnly && BatchHeader.transactional(batches, at)) {
                open.add(BatchHeader.producerId(batches, at));
            }
        }
        return markersOnly ? markers.flip() : batches;
    }

    private String digestOf(Path file) throws IOException {
        MessageDigest digest = sha256();
        try (DiskFile in = disk.open(file)) {
            long size = in.size();
            for (long at = 0; at < size; at += CHUNK_BYTES) {
                digest.update(in.readUpTo((int) Math.min(CHUNK_BYTES, size - at), at));
            }
        }
        return HexFormat.of().formatHex(digest.digest());
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }
}
