package io.kagami.broker.partition.shard;

import io.kagami.broker.partition.CheckedBatches;
import io.kagami.log.LogView;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordView;
import java.util.function.Supplier;

/** Reads a shard's log from start to end, a bounded chunk at a time. */
public final class ShardLoad {
    /** The other partitions of the loop wait for a step, which is slow in a JVM that has just started. */
    private static final int STEP_BYTES = 32 << 10;

    /** Takes what is read, in the order of the log. */
    public interface Reader {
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
    public ShardLoad(Supplier<LogView> log, Reader reader) {
        LogView view = log.get();
        this.log = log;
        this.reader = reader;
        this.offset = view.startOffset();
        this.endOffset = view.endOffset();
    }

    /** For a caller that may block. */
    public void readAll() {
        while (offset < endOffset) {
            step();
        }
    }

    /** Replays one chunk; false when the end is reached. Each step moves on or fails. */
    boolean step() {
        if (offset >= endOffset) {
            return false;
        }
        offset = CheckedBatches.readChunk(
                log.get(),
                offset,
                endOffset,
                STEP_BYTES,
                batch -> batch.forEach(
                        CheckedBatches.INFLATED_BYTES_MAX,
                        batch.control() ? marker -> end(batch, marker) : record -> replay(record, batch)));
        return offset < endOffset;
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

    public long records() {
        return records;
    }

    /** Records of kinds that are not known, passed over. */
    public long foreign() {
        return foreign;
    }
}
