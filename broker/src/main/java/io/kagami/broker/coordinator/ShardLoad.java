package io.kagami.broker.coordinator;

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

/** Reads a shard's log from start to end, a bounded chunk at a time. */
final class ShardLoad {
    private static final int CHUNK_BYTES = 1 << 20;

    /** Our own batches are not compressed; one that Kafka's tools or a mirror wrote may be. */
    private static final int INFLATED_BYTES_MAX = 64 << 20;

    /** Takes what is read, in the order of the log. */
    interface Reader {
        /**
         * False when the record is of a kind that is not known.
         *
         * @param at with a key
         */
        boolean replay(RecordView at, BatchView batch);

        /** A marker ends a transaction. */
        void end(long producerId, boolean commit);
    }

    private final Supplier<LogView> log;
    private final Reader reader;
    private final long endOffset;
    private long offset;
    private long records;
    private long foreign;

    /** @param log its view as it is now: compaction may replace segments between two steps */
    ShardLoad(Supplier<LogView> log, Reader reader) {
        LogView view = log.get();
        this.log = log;
        this.reader = reader;
        this.offset = view.startOffset();
        this.endOffset = view.endOffset();
    }

    /** Replays one chunk; false when the end is reached. Each step moves on or fails. */
    boolean step() {
        if (offset >= endOffset) {
            return false;
        }
        LogView view = log.get();
        Optional<LogSlice> found = view.read(Math.max(offset, view.startOffset()), endOffset, CHUNK_BYTES, true);
        if (found.isEmpty()) {
            // nothing but a hole up to the end
            return false;
        }
        long next = offset;
        try (LogSlice slice = found.get()) {
            for (BatchView batch : RecordBatches.of(bytesOf(slice))) {
                if (!batch.valid()) {
                    throw new IllegalStateException(batch + " has a wrong checksum");
                }
                if (batch.control()) {
                    batch.forEach(INFLATED_BYTES_MAX, marker -> end(batch, marker));
                } else {
                    batch.forEach(INFLATED_BYTES_MAX, record -> replay(record, batch));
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

    /** Not kept for the next step: thousands of shards may be waiting for theirs. */
    private static ByteBuffer bytesOf(LogSlice slice) {
        try {
            return slice.read();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void replay(RecordView at, BatchView batch) {
        records++;
        try {
            if (at.key() == null || !reader.replay(at, batch)) {
                foreign++;
            }
        } catch (RuntimeException e) {
            throw new IllegalStateException("the record at offset " + at.offset() + " is broken: " + e.getMessage(), e);
        }
    }

    /** Other markers than those of transactions say nothing to a coordinator. */
    private void end(BatchView batch, RecordView marker) {
        boolean commit = marker.controlType() == RecordView.COMMIT;
        if (commit || marker.controlType() == RecordView.ABORT) {
            reader.end(batch.producerId(), commit);
        }
    }

    long endOffset() {
        return endOffset;
    }

    long records() {
        return records;
    }

    /** Records of kinds that are not known, passed over. */
    long foreign() {
        return foreign;
    }
}
