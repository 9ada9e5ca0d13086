package io.kagami.log.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends to the files of one log directory with direct I/O, where that is possible and fast. The partial blocks at both ends go through the page
 * cache, and the three parts are written in order, so a killed process leaves a prefix. Durability still requires an fsync. Thread-safe.
 */
final class DirectWrites {
    private static final Logger LOG = LoggerFactory.getLogger(DirectWrites.class);

    /** These keep the page cache coherent with direct writes. */
    private static final Set<String> FILE_SYSTEMS = Set.of("ext4", "xfs");

    private static final int BLOCK_BYTES = 4096;

    /** A direct write blocks its partition loop, so a disk that needs more than {@link #SAMPLE_NANOS_MAX} for this is left to the page cache for a while. */
    private static final int SAMPLE_BYTES = 64 << 20;

    private static final long SAMPLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

    static final int SLOW_WRITES_MAX = 5;

    /** A suspension doubles while the disk stays slow, so that one stall costs little. */
    static final long SUSPENSION_NANOS_MIN = TimeUnit.SECONDS.toNanos(4);

    private static final long SUSPENSION_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

    private final LongSupplier nanoTime;
    private final boolean supported;
    private final AlignedBuffers buffers;
    private volatile long resumeNanos;
    private long suspensionNanos = SUSPENSION_NANOS_MIN;
    private long sampleBytes;
    private long sampleNanos;

    DirectWrites(boolean supported, AlignedBuffers buffers, LongSupplier nanoTime) {
        this.supported = supported;
        this.buffers = buffers;
        this.nanoTime = nanoTime;
        this.resumeNanos = nanoTime.getAsLong();
    }

    static boolean isSupported(Path directory) {
        try {
            FileStore store = Files.getFileStore(directory);
            return FILE_SYSTEMS.contains(store.type()) && BLOCK_BYTES % store.getBlockSize() == 0;
        } catch (IOException | UnsupportedOperationException e) {
            LOG.debug("No direct I/O in {}, whose file system is unknown", directory, e);
            return false;
        }
    }

    boolean isSupported() {
        return supported;
    }

    /** Opens the file for direct reads, or for ordinary ones where those are not supported. */
    FileChannel openForReads(Path file) throws IOException {
        if (supported) {
            try {
                return FileChannel.open(file, StandardOpenOption.READ, DirectIo.option());
            } catch (IOException | UnsupportedOperationException e) {
                LOG.debug("{} cannot be opened for direct I/O", file, e);
            }
        }
        return FileChannel.open(file, StandardOpenOption.READ);
    }

    /** See {@link DiskFile#writeUncached}. */
    Optional<WriteBuffer> append(DiskFile file, ByteBuffer source, long position) throws IOException {
        Optional<WriteBuffer> copy = supported && nanoTime.getAsLong() - resumeNanos >= 0
                ? buffers.copyOf(source, (int) (position % BLOCK_BYTES))
                : Optional.empty();
        if (copy.isEmpty()) {
            file.write(source, position);
            return copy;
        }
        try {
            writeAligned(file, copy.get().bytes(), position);
            return copy;
        } catch (IOException | RuntimeException | Error e) {
            copy.get().release();
            throw e;
        }
    }

    private void writeAligned(DiskFile file, ByteBuffer bytes, long position) throws IOException {
        int done = 0;
        int head = Math.floorMod(-position, BLOCK_BYTES);
        int blocks = (bytes.limit() - head) / BLOCK_BYTES;
        if (blocks > 0) {
            file.write(bytes.slice(0, head), position);
            // After a short write, the buffered write of the rest reports the cause.
            done = head + writeBlocks(file.path(), bytes.slice(head, blocks * BLOCK_BYTES), position + head);
        }
        file.write(bytes.position(done), position + done);
    }

    /** Returns the number of leading bytes that were written. */
    private int writeBlocks(Path file, ByteBuffer blocks, long position) throws IOException {
        FileChannel channel;
        try {
            channel = FileChannel.open(file, StandardOpenOption.WRITE, DirectIo.option());
        } catch (IOException | UnsupportedOperationException e) {
            LOG.debug("{} cannot be opened for direct I/O", file, e);
            return 0;
        }
        try (channel) {
            // If the directory was replaced, the name belongs to another file.
            if (channel.size() != position) {
                return 0;
            }
            long beganNanos = nanoTime.getAsLong();
            int done = channel.write(blocks, position);
            onWritten(done, beganNanos, nanoTime.getAsLong());
            return done;
        }
    }

    private synchronized void onWritten(int bytes, long beganNanos, long nowNanos) {
        sampleBytes += bytes;
        // One stall of the disk says little about its speed.
        sampleNanos += Math.min(nowNanos - beganNanos, SAMPLE_NANOS_MAX / SLOW_WRITES_MAX);
        boolean slow = sampleNanos > SAMPLE_NANOS_MAX;
        if (slow) {
            resumeNanos = nowNanos + suspensionNanos;
            LOG.info("Direct writes are slow, and suspended for {} ms", TimeUnit.NANOSECONDS.toMillis(suspensionNanos));
            suspensionNanos = Math.min(SUSPENSION_NANOS_MAX, 2 * suspensionNanos);
        } else if (sampleBytes >= SAMPLE_BYTES) {
            suspensionNanos = SUSPENSION_NANOS_MIN;
        }
        if (slow || sampleBytes >= SAMPLE_BYTES) {
            sampleBytes = 0;
            sampleNanos = 0;
        }
    }
}
