package io.kagami.mirror.push.leader;

import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordCursor;
import java.util.Collections;
import java.util.Iterator;
import java.util.function.LongFunction;

/** Steps through a range of one log: its visible records, and its markers and aborted batches as a whole. Not thread-safe. */
final class LogCursor {
    private final Decompression decompression;
    private final LongFunction<Batches> reads;
    private final long from;
    private final long to;
    private Iterator<Batches.Batch> batches = Collections.emptyIterator();
    private long readOffset;
    private BatchView batch;

    /** Null on a marker or an aborted batch. */
    private LazyRecords record;

    private long offset;

    /** @param reads gives the batches from an offset on */
    LogCursor(Decompression decompression, LongFunction<Batches> reads, long from, long to) {
        this.decompression = decompression;
        this.reads = reads;
        this.from = from;
        this.to = to;
        this.readOffset = from;
        next();
    }

    /** {@link Long#MAX_VALUE} at the end. */
    long offset() {
        return offset;
    }

    /** Inclusive. */
    long lastOffset() {
        return record == null && offset < to ? batch.lastOffset() : offset;
    }

    boolean isRecord() {
        return record != null && offset < to;
    }

    /** Whether it is on a record with the timestamp and content of the other's record, at any offset. */
    boolean hasRecord(LogCursor other) {
        return isRecord() && record.matches(other.record);
    }

    /** After {@link #hasRecord}, skips the following records of both batches if their payloads are equal. Returns their number. */
    long skipSame(LogCursor other) {
        long skipped = record.skipSame(other.record, Math.min(to, other.to));
        offset += skipped;
        other.offset += skipped;
        return skipped;
    }

    RecordCursor record() {
        return record.record();
    }

    BatchView batch() {
        return batch;
    }

    void next() {
        do {
            offset = step();
        } while (lastOffset() < from);
        offset = offset < to ? Math.max(from, offset) : Long.MAX_VALUE;
    }

    private long step() {
        while (record == null || !record.next()) {
            record = null;
            if (batches.hasNext()) {
                Batches.Batch found = batches.next();
                batch = found.view();
                if (found.isHidden()) {
                    return batch.baseOffset();
                }
                record = found.visible() ? new LazyRecords(decompression, batch) : null;
            } else if (readOffset < to) {
                Batches read = reads.apply(readOffset);
                batches = read.all().iterator();
                readOffset = read.nextOffset();
            } else {
                return Long.MAX_VALUE;
            }
        }
        return record.offset();
    }
}
