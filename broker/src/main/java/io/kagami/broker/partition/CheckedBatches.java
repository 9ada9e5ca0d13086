package io.kagami.broker.partition;

import io.kagami.log.LogReader;
import io.kagami.log.LogReader.Check;
import io.kagami.log.LogView;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;

/** Reads the log of an internal topic in bounded chunks, and verifies the checksums. */
public final class CheckedBatches {
    public static final int CHUNK_BYTES = 1 << 20;

    /** The broker does not compress these batches, but Kafka's tools may have. */
    public static final int INFLATED_BYTES_MAX = 64 << 20;

    private CheckedBatches() {}

    /** Passes on the batches of one chunk, and returns the offset of the next chunk. Each call advances or fails. */
    public static long readChunk(LogView view, long offset, long endOffset, Consumer<BatchView> reader) {
        return readChunk(view, offset, endOffset, CHUNK_BYTES, reader);
    }

    public static long readChunk(
            LogView view, long offset, long endOffset, int chunkBytes, Consumer<BatchView> reader) {
        try {
            return new LogReader(view, Check.ALL, chunkBytes).scan(offset, endOffset, batches -> {
                RecordBatches.of(batches).forEach(reader);
                return false;
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
