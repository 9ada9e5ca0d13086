package io.kagami.log;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** Reads saved batches by offset. The file has no index, so a read continues where the previous one began or ended. Not thread-safe. */
final class BatchFile {
    private static final int CHUNK_BYTES = 1 << 20;

    /** Bounds the buffer that a damaged length can claim. */
    private static final int BATCH_BYTES_MAX = 128 << 20;

    /** The batches before the position lie below the offset. */
    private record Mark(long offset, long position) {}

    private final Disk disk;
    private final Path file;
    private final long endPosition;
    private final Mark first;
    private Mark chunkStart;
    private Mark chunkEnd;

    BatchFile(Disk disk, Path file, long startPosition, long endPosition) {
        this.disk = disk;
        this.file = file;
        this.endPosition = endPosition;
        this.first = new Mark(0, startPosition);
        this.chunkStart = first;
        this.chunkEnd = first;
    }

    /**
     * Returns verified batches from the one that contains the offset, or the first after it. The buffer is empty at the end of the file.
     *
     * @throws IOException also if the first batch is damaged
     */
    ByteBuffer read(long offset) throws IOException {
        if (offset < chunkEnd.offset()) {
            chunkStart = offset < chunkStart.offset() ? first : chunkStart;
            chunkEnd = chunkStart;
        }
        try (DiskFile in = disk.openReadOnly(file, false)) {
            while (chunkEnd.position() < endPosition) {
                ByteBuffer chunk = nextChunk(in);
                while (chunk.hasRemaining() && BatchHeader.lastOffset(chunk, chunk.position()) < offset) {
                    chunk.position(chunk.position() + BatchHeader.sizeInBytes(chunk, chunk.position()));
                }
                if (chunk.hasRemaining()) {
                    return chunk.slice();
                }
            }
        }
        return ByteBuffer.allocate(0);
    }

    private ByteBuffer nextChunk(DiskFile in) throws IOException {
        long position = chunkEnd.position();
        long left = endPosition - position;
        ByteBuffer chunk = in.readUpTo((int) Math.min(CHUNK_BYTES, left), position);
        int size = chunk.remaining() < BatchHeader.LOG_OVERHEAD ? 0 : BatchHeader.sizeInBytes(chunk, 0);
        if (size > CHUNK_BYTES && size <= Math.min(left, BATCH_BYTES_MAX)) {
            chunk = in.readUpTo(size, position);
        }
        BatchWalker.Walk walk = BatchWalker.walk(chunk, true);
        if (walk.batches() == 0 || walk.firstOffset() < chunkEnd.offset()) {
            throw new IOException(file + " is damaged at position " + position);
        }
        chunkStart = chunkEnd;
        chunkEnd = new Mark(walk.nextOffset(), position + walk.validBytes());
        return chunk.limit(walk.validBytes());
    }
}
