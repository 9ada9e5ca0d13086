package io.kagami.broker.mirror.shard;

import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Supplier;

/** Reads the records of a log, a bounded chunk at a time. Control batches are passed over. One thread at a time. */
public final class LogScan implements RecordLog.Scan {
    public static final int CHUNK_BYTES = 1 << 20;

    /** Our own batches are not compressed. */
    private static final int INFLATED_BYTES_MAX = 64 << 20;

    private final Supplier<LogView> log;
    private final long endOffset;
    private long offset;

    /**
     * @param log its view as it is now: compaction may replace segments between two steps
     * @param endOffset exclusive
     */
    public LogScan(Supplier<LogView> log, long from, long endOffset) {
        this.log = log;
        this.offset = from;
        this.endOffset = endOffset;
    }

    /** Where the next step begins. */
    public long offset() {
        return offset;
    }

    /** Each step moves on or fails; records below the start are passed over. */
    @Override
    public boolean step(RecordLog.Rows rows) {
        if (offset >= endOffset) {
            return false;
        }
        LogView view = log.get();
        long from = Math.max(offset, view.startOffset());
        Optional<LogSlice> found = view.read(from, endOffset, CHUNK_BYTES, true);
        if (found.isEmpty()) {
            // nothing but a hole up to the end
            offset = endOffset;
            return false;
        }
        long next = offset;
        try (LogSlice slice = found.get()) {
            for (BatchView batch : RecordBatches.of(bytesOf(slice))) {
                if (!batch.valid()) {
                    throw new IllegalStateException(batch + " has a wrong checksum");
                }
                if (!batch.control()) {
                    batch.forEach(INFLATED_BYTES_MAX, record -> pass(rows, from, record));
                }
                next = batch.lastOffset() + 1;
            }
        }
        if (next <= offset) {
            throw new IllegalStateException("no batch after offset " + offset + " could be read");
        }
        offset = next;
        return offset < endOffset;
    }

    private static void pass(RecordLog.Rows rows, long from, RecordView record) {
        if (record.offset() < from || record.key() == null) {
            return;
        }
        try {
            rows.row(record.offset(), copy(record.key()), record.value() == null ? null : copy(record.value()));
        } catch (IllegalStateException e) {
            throw new IllegalStateException("the record at offset " + record.offset() + ": " + e.getMessage(), e);
        }
    }

    private static byte[] copy(ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.duplicate().get(copy);
        return copy;
    }

    private static ByteBuffer bytesOf(LogSlice slice) {
        try {
            return slice.read();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
