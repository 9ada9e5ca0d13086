package io.kagami.mirror.push.leader;

import io.kagami.log.core.BatchHeader;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordCursor;

/** Steps through the records of one batch. A batch without gaps is decompressed only when a record's content is needed. Not thread-safe. */
final class LazyRecords {
    private final Decompression decompression;
    private final BatchView batch;

    /** Null until the batch is decompressed. */
    private RecordCursor cursor;

    /** The number of steps before that. */
    private int steps;

    /** The last batch that was found to have the same payload, or null. */
    private BatchView same;

    LazyRecords(Decompression decompression, BatchView batch) {
        this.decompression = decompression;
        this.batch = batch;
        this.cursor = hasNoGaps(batch) ? null : open();
    }

    private RecordCursor open() {
        return Decompression.openIfSmall(batch).orElseGet(() -> decompression.openLarge(batch));
    }

    static boolean hasNoGaps(BatchView batch) {
        return batch.magic() == 2
                && BatchHeader.recordCount(batch.bytes(), 0) == BatchHeader.lastOffsetDelta(batch.bytes(), 0) + 1;
    }

    /** Returns false after the last record. */
    boolean next() {
        return cursor != null ? cursor.next() : batch.baseOffset() + steps++ <= batch.lastOffset();
    }

    long offset() {
        return cursor != null ? cursor.offset() : batch.baseOffset() + steps - 1;
    }

    RecordCursor record() {
        if (cursor == null) {
            cursor = open();
            for (int i = 0; i < steps; i++) {
                cursor.next();
            }
        }
        return cursor;
    }

    /** Whether both are on a record with the same timestamp and content. */
    boolean matches(LazyRecords other) {
        if (cursor == null
                && other.cursor == null
                && steps == other.steps
                && (other.batch.equals(same) || RecordCursor.haveSamePayload(batch, other.batch))) {
            same = other.batch;
            return true;
        }
        return record().hasSameRecord(other.record());
    }

    /** After both have matched, moves them over the records below the offset that are known to match too. Returns their number. */
    long skipSame(LazyRecords other, long endOffset) {
        if (cursor != null || other.cursor != null || !other.batch.equals(same) || offset() != other.offset()) {
            return 0;
        }
        int skipped = (int) (Math.min(batch.lastOffset(), endOffset - 1) - offset());
        steps += skipped;
        other.steps += skipped;
        return skipped;
    }
}
