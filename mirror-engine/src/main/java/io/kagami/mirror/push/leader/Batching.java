package io.kagami.mirror.push.leader;

import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.core.push.PushConfigs;
import io.kagami.protocol.records.BatchView;

/**
 * Which batches a push may merge. A request takes one batch per partition, so small ones would be slow, but Kafka never splits a batch again: it
 * gives a share consumer all its records at once, and keeps them in one segment.
 *
 * @param mergedBytes the size up to which records are put into one batch
 * @param wholeBytes a larger batch is split, because the topic would not accept it
 * @param mergedMs how far apart the timestamps of merged batches may be
 * @param sharedOffset a share group has yet to consume the records from here on, so they keep their batches
 */
record Batching(int mergedBytes, int wholeBytes, long mergedMs, long sharedOffset) {
    /** For a share group that later starts among merged records. Its consumers take 500 records at a time by default. */
    static final int MERGED_RECORDS_MAX = 1_000;

    /** @param mergedBytes as the push has stored it */
    static Batching of(PushConfigs configs, int mergedBytes) {
        return new Batching(
                Math.min(mergedBytes, configs.mergedBytesMax()),
                configs.last().batchBytesMax(),
                configs.mergedMsMax(),
                Long.MAX_VALUE);
    }

    Batching sharedFrom(long offset) {
        return new Batching(mergedBytes, wholeBytes, mergedMs, offset);
    }

    /** Whether the batch may join those that begin with {@code first}, and have so many records. */
    boolean joins(BatchView first, long records, BatchView batch) {
        return batch.lastOffset() < sharedOffset
                && records + records(batch) <= MERGED_RECORDS_MAX
                && Math.abs(batch.maxTimestamp() - first.maxTimestamp()) <= mergedMs;
    }

    /** The header of an old format has no count. */
    static int records(BatchView batch) {
        return batch.magic() < 2 ? 1 : BatchHeader.recordCount(batch.bytes(), 0);
    }
}
