package io.kagami.mirror.copy.fetch.core;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker.Walk;
import java.nio.ByteBuffer;

/**
 * The offsets of a range that was fetched ahead of the log end, and the rule for joining it to the log.
 *
 * <p>A range never proves a hole before it. Also, no checksum covers a base offset, so a range that was not requested at the log end offset joins only where
 * two of its batches confirm the boundary.
 *
 * @param requested the fetch offset
 * @param startOffset the lowest log end offset that the range can continue
 * @param endOffset the offset after its last whole batch
 */
public record BatchSpan(long requested, long startOffset, long endOffset) {
    /** @param walk of {@code batches}, with at least one batch */
    public static BatchSpan of(long requested, ByteBuffer batches, Walk walk) {
        int first = batches.position();
        boolean confirmed = walk.batches() > 1
                && BatchHeader.magic(batches, first) >= 2
                && BatchHeader.baseOffset(batches, first + BatchHeader.sizeInBytes(batches, first))
                        == BatchHeader.lastOffset(batches, first) + 1;
        return new BatchSpan(
                requested, confirmed ? Math.min(requested, walk.firstOffset()) : requested, walk.nextOffset());
    }

    /** The number of leading bytes that a log with this end offset already has, or -1 if the range does not continue that log. */
    public int overlapBytes(ByteBuffer batches, long logEndOffset) {
        if (logEndOffset == requested || logEndOffset == startOffset) {
            return 0;
        }
        if (logEndOffset < requested || logEndOffset >= endOffset) {
            return -1;
        }
        int position = batches.position();
        long next;
        do {
            next = BatchHeader.lastOffset(batches, position) + 1;
            position += BatchHeader.sizeInBytes(batches, position);
        } while (next < logEndOffset);
        return next == logEndOffset ? position - batches.position() : -1;
    }
}
