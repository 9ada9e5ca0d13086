package io.kagami.log.repair;

import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.segment.BatchScan;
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

    private final ByteBuffer chunk = CHUNK.get().limit(0);
    private DiskFile file;
    private long size;
    private long chunkPosition;
    private IOException failure;

    public SegmentReader(Disk disk, Path path) throws IOException {
        try {
            size = disk.size(path);
            file = disk.openReadOnly(path, true);
        } catch (NoSuchFileException missing) {
            size = 0;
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
        if (file != null) {
            file.close();
        }
    }
}
