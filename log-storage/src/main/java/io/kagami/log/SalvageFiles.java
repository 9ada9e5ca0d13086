package io.kagami.log;

import io.kagami.log.LogReader.Check;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.FileReason;
import io.kagami.log.disk.SpaceFloor.Writer;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Copies of what is about to be cut from logs of one data directory, in files of their own below {@link #DIRECTORY}. Nothing here changes a
 * log. Blocks; any thread.
 */
final class SalvageFiles {
    /** Beside the partition directories; without a dash, so that it is none. */
    static final String DIRECTORY = "salvage";

    static final String ENDING = ".batches";

    private static final int CHUNK_BYTES = 1 << 20;
    /** Of a digest, in the name of a file that stands beside another one of the same range. */
    private static final int DIGEST_CHARS = 16;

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
     * Where the batches of a range go.
     *
     * @param distinction empty, or what tells this file from another one of the same range
     * @throws IllegalArgumentException when that is not below the directory of salvaged batches
     */
    Path fileOf(LogName name, UUID topicId, long from, long to, String distinction) {
        return fileOf(name, topicId, from, to, distinction, ENDING);
    }

    private Path fileOf(LogName name, UUID topicId, long from, long to, String distinction, String ending) {
        byte[] id = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(topicId.getMostSignificantBits())
                .putLong(topicId.getLeastSignificantBits())
                .array();
        String file = Base64.getUrlEncoder().withoutPadding().encodeToString(id) + "-" + from + "-" + to + distinction;
        Path salvage = root.resolve(DIRECTORY);
        Path directory = salvage.resolve(name.toString()).normalize();
        if (!salvage.equals(directory.getParent())) {
            throw new IllegalArgumentException("batches of '" + name + "' would be salvaged outside of " + salvage);
        }
        return directory.resolve(file + ending);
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
        return store(
                log, from, to, "", (temporary, digest) -> write(log, from, to, Optional.empty(), temporary, digest));
    }

    /** As {@link #copy}, of the batches after the prefix. The size includes the prefix. */
    Optional<SalvageFile> copyAfter(PinnedPrefix prefix, PartitionLog log, long from, long to) {
        return store(log, from, to, "", (temporary, digest) -> {
            EvictedRange pinned = prefix.batches().range();
            long bytes = write(log, pinned.endOffset(), to, Optional.of(prefix), temporary, digest);
            prefix.pin().run();
            return bytes + pinned.sizeInBytes();
        });
    }

    /** As {@link #copy}, of bytes that are not in the log. */
    SalvageFile keep(PartitionLog log, long from, long to, String suffix, ByteBuffer bytes) {
        return store(log, from, to, suffix, (temporary, digest) -> {
                    digest.update(bytes.duplicate());
                    try (DiskFile out = disk.open(temporary)) {
                        requireSpace(bytes.remaining());
                        out.write(bytes.duplicate(), 0);
                        out.force();
                    }
                    // The caller may delete the only other copy.
                    MessageDigest expected = sha256();
                    expected.update(bytes.duplicate());
                    if (!HexFormat.of().formatHex(expected.digest()).equals(digestOf(temporary))) {
                        throw new IOException("the file differs from what was written to it");
                    }
                    return bytes.remaining();
                })
                .orElseThrow(() -> new IllegalArgumentException("no bytes to keep"));
    }

    /** Fills a new file, forces it, and says how many bytes it has; the digest is that of what it has written. */
    interface Source {
        long write(Path temporary, MessageDigest digest) throws IOException;
    }

    private Optional<SalvageFile> store(PartitionLog log, long from, long to, String suffix, Source source) {
        return store(log.name(), log.topicId(), from, to, suffix, ENDING, source);
    }

    Optional<SalvageFile> store(
            LogName name, UUID topicId, long from, long to, String suffix, String ending, Source source) {
        Path file = fileOf(name, topicId, from, to, suffix, ending);
        Path temporary = file.resolveSibling(file.getFileName() + (waits ? ".remote" : "") + Checkpoint.TEMPORARY);
        try {
            disk.createDirectory(file.getParent());
            disk.delete(temporary);
            MessageDigest digest = sha256();
            long bytes = source.write(temporary, digest);
            if (bytes == 0) {
                disk.delete(temporary);
                return Optional.empty();
            }
            String sha256 = HexFormat.of().formatHex(digest.digest());
            if (disk.exists(file) && !sha256.equals(digestOf(file))) {
                file = fileOf(name, topicId, from, to, suffix + "-" + sha256.substring(0, DIGEST_CHARS), ending);
            }
            disk.rename(temporary, file);
            disk.forceDirectory(file.getParent());
            disk.forceDirectory(root.resolve(DIRECTORY));
            disk.forceDirectory(root);
            return Optional.of(new SalvageFile(file, sha256, bytes));
        } catch (RuntimeException e) {
            discard(temporary, e);
            throw e;
        } catch (IOException e) {
            discard(temporary, e);
            if (e instanceof NoSuchFileException && !disk.exists(file.getParent()) && disk.exists(root)) {
                // The directory was deleted with its last file, just before this one was created.
                return store(name, topicId, from, to, suffix, ending, source);
            }
            throw new StorageFault(
                    "cannot keep the batches of " + name + " from offset " + from + " to " + to + " in " + file + ": "
                            + FileReason.of(e),
                    e);
        }
    }

    private void requireSpace(int bytes) throws IOException {
        if (!space.admits(Writer.REWRITE, bytes)) {
            throw new IOException(
                    "No space left for the copy; free space on this disk, or set the mirror config salvage=false");
        }
    }

    /** An incomplete copy would keep the disk full. */
    private void discard(Path temporary, Exception failure) {
        try {
            disk.delete(temporary);
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
    }

    private long write(
            PartitionLog log, long from, long to, Optional<PinnedPrefix> prefix, Path temporary, MessageDigest digest)
            throws IOException {
        LogReader reader = new LogReader(log::view, Check.COLD, CHUNK_BYTES);
        Set<Long> open = new HashSet<>();
        try (DiskFile out = disk.open(temporary)) {
            if (prefix.isPresent()) {
                append(out, prefix.get().header().duplicate(), digest);
                open.addAll(prefix.get().openProducers());
            }
            long next = from;
            if (next < log.view().endOffset()) {
                next = scan(reader, next, to, batches -> {
                    append(out, select(batches, false, open), digest);
                    return true;
                });
            }
            if (!open.isEmpty() && next < log.view().endOffset()) {
                scan(reader, next, Long.MAX_VALUE, batches -> {
                    append(out, select(batches, true, open), digest);
                    return !open.isEmpty();
                });
            }
            out.force();
            return out.size();
        }
    }

    private long scan(LogReader reader, long from, long to, LogReader.Visitor visitor) throws IOException {
        return waits ? reader.scanWaiting(from, to, visitor) : reader.scan(from, to, visitor);
    }

    private void append(DiskFile out, ByteBuffer batches, MessageDigest digest) throws IOException {
        digest.update(batches.duplicate());
        requireSpace(batches.remaining());
        out.write(batches, out.size());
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

    private static void fill(FileChannel channel, long position, ByteBuffer into) throws IOException {
        long at = position;
        while (into.hasRemaining()) {
            int got = channel.read(into, at);
            if (got < 0) {
                throw new EOFException("the file ends at byte " + at + ", before its last batch does");
            }
            at += got;
        }
    }

    private String digestOf(Path file) throws IOException {
        MessageDigest digest = sha256();
        try (DiskFile in = disk.open(file)) {
            long size = in.size();
            for (long at = 0; at < size; at += CHUNK_BYTES) {
                ByteBuffer chunk = ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, size - at));
                fill(in.channel(), at, chunk);
                digest.update(chunk.flip());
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
