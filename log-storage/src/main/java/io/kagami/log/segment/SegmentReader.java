package io.kagami.log.segment;

import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.WriteBuffer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Reads a segment file as a restart would find it: by its name, and from the disk rather than the page cache where that is possible. A missing
 * file is empty, and an unreadable chunk is zeros. A thread has one reader open at a time.
 */
public final class SegmentReader implements BatchScan.Source, Closeable {
    private static final int BLOCK_BYTES = 4096;
    private static final int CHUNK_BYTES = 1 << 20;
    private static final ThreadLocal<ByteBuffer> CHUNK = ThreadLocal.withInitial(
            () -> ByteBuffer.allocateDirect(CHUNK_BYTES + BLOCK_BYTES).alignedSlice(BLOCK_BYTES));

    private final Optional<WriteBuffer> borrowed;
    private final ByteBuffer chunk;
    private DiskFile file;
    private long size;
    private long chunkPosition;
    private IOException failure;

    public SegmentReader(Disk disk, Path path) throws IOException {
        this(disk, path, Optional.empty());
    }

    private SegmentReader(Disk disk, Path path, Optional<WriteBuffer> borrowed) throws IOException {
        this.borrowed = borrowed;
        this.chunk = borrowed.map(WriteBuffer::bytes).orElseGet(CHUNK::get).limit(0);
        try {
            size = disk.size(path);
            file = disk.openReadOnly(path, true);
        } catch (NoSuchFileException missing) {
            size = 0;
        }
    }

    /** A reader for a file that is read faster without the page cache. */
    static Optional<SegmentReader> ifCold(Disk disk, DiskFile file) throws IOException {
        Optional<WriteBuffer> buffer = file.bufferIfCold(CHUNK_BYTES);
        try {
            return buffer.isEmpty() ? Optional.empty() : Optional.of(new SegmentReader(disk, file.path(), buffer));
        } catch (IOException | RuntimeException e) {
            buffer.ifPresent(WriteBuffer::release);
            throw e;
        }
    }

    public boolean exists() {
        return file != null;
    }

    /** The last read error. It may be transient, so the bytes must not be given up. */
    public Optional<IOException> failure() {
        return Optional.ofNullable(failure);
    }

    @Override
    public int read(ByteBuffer target, long position) {
        if (position >= size) {
            return -1;
        }
        if (position < chunkPosition || position >= chunkPosition + chunk.limit()) {
            // A scan reads ahead and then returns to the start of its batch.
            load(Math.max(0, position - position % BLOCK_BYTES - BatchScan.WINDOW_BYTES));
        }
        int at = (int) (position - chunkPosition);
        int bytes = Math.min(target.remaining(), chunk.limit() - at);
        if (bytes <= 0) {
            return -1;
        }
        target.put(target.position(), chunk, at, bytes).position(target.position() + bytes);
        return bytes;
    }

    /** As {@link #read}, but a read error is thrown. */
    int readOrFail(ByteBuffer target, long position) throws IOException {
        int bytes = read(target, position);
        if (failure != null) {
            throw failure;
        }
        return bytes;
    }

    private void load(long position) {
        chunkPosition = position;
        int wanted = (int) Math.min(CHUNK_BYTES, size - position);
        chunk.clear().limit(wanted + Math.floorMod(-wanted, BLOCK_BYTES));
        try {
            int read = 1;
            while (read > 0 && chunk.position() < wanted) {
                read = file.read(chunk, position + chunk.position());
            }
        } catch (IOException e) {
            failure = e;
            chunk.put(new byte[wanted - chunk.position()]);
        }
        chunk.flip();
    }

    @Override
    public void close() throws IOException {
        borrowed.ifPresent(WriteBuffer::release);
        if (file != null) {
            file.close();
        }
    }
}
