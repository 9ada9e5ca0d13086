package io.kagami.broker.mirror.shard;

import io.kagami.broker.partition.CheckedBatches;
import io.kagami.log.LogView;
import io.kagami.protocol.records.RecordView;
import java.nio.ByteBuffer;
import java.util.function.Supplier;

/** Reads the records of a log, a bounded chunk at a time. Control batches are passed over. One thread at a time. */
public final class LogScan implements RecordLog.Scan {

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
        offset = CheckedBatches.readChunk(view, offset, endOffset, batch -> {
            if (!batch.control()) {
                batch.forEach(CheckedBatches.INFLATED_BYTES_MAX, record -> pass(rows, from, record));
            }
        });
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
}
