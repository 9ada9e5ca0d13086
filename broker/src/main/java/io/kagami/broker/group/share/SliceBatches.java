package io.kagami.broker.group.share;

import io.kagami.log.LogSlice;
import io.kagami.log.core.BatchHeader;
import io.kagami.protocol.records.CommitFilter;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;

/** Reads the batch headers of a slice, which is all that the broker needs to lock its records. */
final class SliceBatches {
    /** After a batch below this size, the next headers are read together. */
    private static final int SMALL_BYTES = 2 << 10;

    private static final int CHUNK_BYTES = 16 << 10;

    /**
     * @param first 0 in formats v0 and v1, whose headers do not have it
     * @param position in the file
     * @param deliverable false for a control batch, an empty one, or an aborted one under read_committed
     */
    record Batch(long first, long last, long position, int size, boolean deliverable) {}

    private SliceBatches() {}

    /** @param aborted null under read_uncommitted */
    static List<Batch> read(LogSlice slice, List<AbortedTransaction> aborted, int countMax) throws IOException {
        CommitFilter filter = new CommitFilter(aborted);
        List<Batch> batches = new ArrayList<>();
        ByteBuffer chunk = ByteBuffer.allocate(0);
        long chunkPosition = slice.position();
        long end = slice.position() + slice.sizeInBytes();
        int size = SMALL_BYTES;
        for (long position = slice.position(); position < end && batches.size() < countMax; position += size) {
            if (Math.min(end, position + BatchHeader.V2_HEADER) > chunkPosition + chunk.limit()) {
                int bytes = (int) Math.min(end - position, size < SMALL_BYTES ? CHUNK_BYTES : BatchHeader.V2_HEADER);
                chunk = fill(
                        chunk.capacity() < bytes
                                ? ByteBuffer.allocate(bytes)
                                : chunk.clear().limit(bytes),
                        slice,
                        position);
                chunkPosition = position;
            }
            int at = (int) (position - chunkPosition);
            size = chunk.limit() - at < BatchHeader.V0_MIN ? 0 : BatchHeader.sizeInBytes(chunk, at);
            if (size < BatchHeader.V0_MIN
                    || size > end - position
                    || size < BatchHeader.sizeMin(BatchHeader.magic(chunk, at))) {
                throw new IOException("the batch header at position " + position + " is damaged");
            }
            batches.add(batch(chunk, at, position, size, filter));
        }
        return batches;
    }

    private static ByteBuffer fill(ByteBuffer chunk, LogSlice slice, long position) throws IOException {
        while (chunk.hasRemaining()) {
            if (slice.channel().read(chunk, position + chunk.position()) < 0) {
                throw new EOFException("the segment ends before its batches do");
            }
        }
        return chunk.flip();
    }

    private static Batch batch(ByteBuffer header, int at, long position, int size, CommitFilter filter) {
        if (BatchHeader.magic(header, at) < 2) {
            return new Batch(0, BatchHeader.baseOffset(header, at), position, size, true);
        }
        long last = BatchHeader.lastOffset(header, at);
        boolean committed = filter.isCommitted(
                last,
                BatchHeader.producerId(header, at),
                BatchHeader.transactional(header, at),
                BatchHeader.control(header, at));
        return new Batch(
                BatchHeader.baseOffset(header, at),
                last,
                position,
                size,
                committed && BatchHeader.recordCount(header, at) > 0);
    }
}
