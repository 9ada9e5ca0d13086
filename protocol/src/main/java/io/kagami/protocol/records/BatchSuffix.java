package io.kagami.protocol.records;

import java.nio.ByteBuffer;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Splits a batch, so that it can continue a log that ends inside it, or end where another log begins. */
public final class BatchSuffix {
    private BatchSuffix() {}

    /**
     * Returns the batches, unless the first begins below the offset. It then returns only that batch's records from the offset on, as a batch with the
     * same last offset, producer and transaction.
     */
    public static ByteBuffer from(long offset, ByteBuffer batches) {
        RecordBatch batch = MemoryRecords.readableRecords(batches.duplicate()).firstBatch();
        return batch.baseOffset() >= offset ? batches : part(batch, offset, batch.lastOffset());
    }

    /** The records of the first batch below the offset, as a batch that ends there. */
    public static ByteBuffer below(long offset, ByteBuffer batches) {
        RecordBatch batch = MemoryRecords.readableRecords(batches.duplicate()).firstBatch();
        return part(batch, batch.baseOffset(), offset - 1);
    }

    private static ByteBuffer part(RecordBatch batch, long offset, long lastOffset) {
        TimestampType type = batch.timestampType() == TimestampType.LOG_APPEND_TIME
                ? TimestampType.LOG_APPEND_TIME
                : TimestampType.CREATE_TIME;
        int sequence = batch.baseSequence() < 0
                ? RecordBatch.NO_SEQUENCE
                : DefaultRecordBatch.incrementSequence(batch.baseSequence(), (int) (offset - batch.baseOffset()));
        try (MemoryRecordsBuilder suffix = MemoryRecords.builder(
                ByteBuffer.allocate(batch.sizeInBytes() + BatchRecords.HEADER_BYTES),
                RecordBatch.MAGIC_VALUE_V2,
                Codec.of(batch.compressionType().id).compression(),
                type,
                offset,
                batch.maxTimestamp(),
                batch.producerId(),
                batch.producerEpoch(),
                sequence,
                batch.isTransactional(),
                false,
                batch.partitionLeaderEpoch())) {
            for (Record record : batch) {
                if (record.offset() >= offset && record.offset() <= lastOffset) {
                    suffix.append(record);
                }
            }
            if (suffix.numRecords() > 0) {
                suffix.overrideLastOffset(lastOffset);
                return suffix.build().buffer();
            }
        }
        ByteBuffer empty = ByteBuffer.allocate(BatchRecords.HEADER_BYTES);
        DefaultRecordBatch.writeEmptyHeader(
                empty,
                RecordBatch.MAGIC_VALUE_V2,
                batch.producerId(),
                batch.producerEpoch(),
                sequence,
                offset,
                lastOffset,
                batch.partitionLeaderEpoch(),
                type,
                batch.maxTimestamp(),
                batch.isTransactional(),
                false);
        return empty.flip();
    }
}
