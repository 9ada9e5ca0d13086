package io.kagami.broker.mirror.kept;

import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.core.BatchHeader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.function.LongFunction;

/**
 * The batches with which a kept range is filled.
 *
 * @param reads blocks, and returns the batches from the one that contains an offset, or the first after it; an empty buffer is the end
 * @param copiedOffset the batches below it are copied even if the range ends earlier
 * @param logEndOffset -1 unless they come from a log, whose last common batch with the range proves the earlier ones equal
 * @param removedOffset compaction has removed tombstones and markers below it
 */
record Batches(LongFunction<ByteBuffer> reads, long copiedOffset, long logEndOffset, long removedOffset) {
    private static final int CHUNK_BYTES = 1 << 20;

    /** All of them are copied, and compared. */
    static Batches of(LongFunction<ByteBuffer> reads) {
        return new Batches(reads, Long.MAX_VALUE, -1, 0);
    }

    static Batches of(ByteBuffer batches) {
        return of(offset -> {
            ByteBuffer rest = batches.slice();
            while (rest.hasRemaining() && BatchHeader.lastOffset(rest, rest.position()) < offset) {
                rest.position(rest.position() + BatchHeader.sizeInBytes(rest, rest.position()));
            }
            return rest.slice();
        });
    }

    /** Waits for the download of evicted batches. */
    static ByteBuffer readLog(LogView view, long offset, long endOffset) {
        long first = Math.max(offset, view.startOffset());
        if (first >= endOffset) {
            return ByteBuffer.allocate(0);
        }
        LogReader reader = new LogReader(view, LogReader.Check.ALL, CHUNK_BYTES);
        try (LogReader.Chunk chunk =
                NotLocalException.await(() -> reader.read(first, endOffset).orThrow())) {
            return chunk.bytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    ByteBuffer read(long offset) {
        return reads.apply(offset);
    }
}
