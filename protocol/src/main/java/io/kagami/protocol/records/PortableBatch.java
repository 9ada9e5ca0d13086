package io.kagami.protocol.records;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;

/**
 * Batches for the segment files of a new topic on another cluster: format version 2, leader epoch 0 and no producer. Kafka's followers skip batches
 * above their leader's epoch, and a producer whose id collides with a stored one can have its records discarded as duplicates.
 */
public final class PortableBatch {

    private PortableBatch() {}

    /**
     * A copy with the records from {@code startOffset} on, or empty if there are none. The caller must have verified the CRC, which is replaced.
     *
     * @throws MalformedRecords if the batch must be encoded again and cannot be read
     */
    public static Optional<BatchView> of(BatchView batch, long startOffset, int inflatedBytesMax) {
        if (batch.magic() == RecordBatch.MAGIC_VALUE_V2 && batch.baseOffset() >= startOffset) {
            return recordCount(batch) == 0
                    ? Optional.empty()
                    : Optional.of(withoutOrigin(ByteBuffer.allocate(batch.sizeInBytes())
                            .put(batch.bytes())
                            .flip()));
        }
        List<RecordView> records = batch.records(inflatedBytesMax).stream()
                .filter(record -> record.offset() >= startOffset)
                .toList();
        return records.isEmpty() ? Optional.empty() : Optional.of(withoutOrigin(encode(batch, records)));
    }

    /** Occupies one offset. It is invisible to consumers and creates no producer state. */
    public static BatchView abortMarker(long offset, long timestamp) {
        return withoutOrigin(BatchBuilder.endTxnMarker(offset, timestamp, 0, 0, (short) 0, false, 0));
    }

    /** For format version 2 only. */
    public static int recordCount(BatchView batch) {
        return batch.bytes().getInt(BatchRecords.COUNT_AT);
    }

    private static BatchView withoutOrigin(ByteBuffer batch) {
        return RecordBatches.of(PlainBatches.withOrigin(
                        batch, 0, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, RecordBatch.NO_SEQUENCE))
                .get(0);
    }

    /** Unlike {@link BatchSubset}, this moves the base offset, which must not be below that of the segment. */
    private static ByteBuffer encode(BatchView original, List<RecordView> records) {
        try (MemoryRecordsBuilder builder = MemoryRecords.builder(
                ByteBuffer.allocate(original.sizeInBytes()),
                RecordBatch.MAGIC_VALUE_V2,
                original.codec().compression(),
                original.logAppendTime() ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME,
                records.get(0).offset(),
                original.maxTimestamp())) {
            for (RecordView record : records) {
                Header[] headers = record.headers().stream()
                        .map(header -> new org.apache.kafka.common.header.internals.RecordHeader(
                                header.key(), Utils.toNullableArray(header.value())))
                        .toArray(Header[]::new);
                builder.appendWithOffset(record.offset(), record.timestamp(), record.key(), record.value(), headers);
            }
            return builder.build().buffer().slice();
        } catch (IllegalArgumentException e) {
            throw new MalformedRecords(original + " cannot be encoded again: " + e.getMessage(), e);
        }
    }
}
