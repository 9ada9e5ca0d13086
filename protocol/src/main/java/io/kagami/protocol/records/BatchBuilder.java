package io.kagami.protocol.records;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;

/** Builds one batch of format version 2. Not thread-safe; one batch per builder. */
public final class BatchBuilder {
    static final int CRC_AT = 17;
    private static final int CRC_FROM = 21;
    static final int SEQUENCE_AT = 53;
    private static final int FIRST_STEP_BYTES = 512;

    private final Compression compression;
    private final List<SimpleRecord> records = new ArrayList<>();

    /** By the index of a record, the offset of one that keeps its own. */
    private final Map<Integer, Long> offsets = new HashMap<>();

    private long baseOffset;
    private int leaderEpoch = RecordBatch.NO_PARTITION_LEADER_EPOCH;
    private long producerId = RecordBatch.NO_PRODUCER_ID;
    private short producerEpoch = RecordBatch.NO_PRODUCER_EPOCH;
    private int baseSequence = RecordBatch.NO_SEQUENCE;
    private boolean transactional;
    private boolean control;

    /** With the usual level of the codec. */
    public BatchBuilder(Codec codec) {
        this.compression = codec.compression();
    }

    /** @param level as the codec counts; codecs without levels do not look at it */
    public BatchBuilder(Codec codec, int level) {
        this.compression = codec.compression(level);
    }

    public BatchBuilder baseOffset(long offset) {
        baseOffset = offset;
        return this;
    }

    public BatchBuilder leaderEpoch(int epoch) {
        leaderEpoch = epoch;
        return this;
    }

    /** An idempotent producer; sequence -1 where the batch has none. */
    public BatchBuilder producer(long id, short epoch, int sequence) {
        producerId = id;
        producerEpoch = epoch;
        baseSequence = sequence;
        return this;
    }

    /** Needs {@link #producer}. */
    public BatchBuilder transactional() {
        transactional = true;
        return this;
    }

    public BatchBuilder control() {
        control = true;
        return this;
    }

    /** @param timestamp milliseconds; key and value may be null */
    public BatchBuilder append(long timestamp, byte[] key, byte[] value) {
        return append(timestamp, wrap(key), wrap(value), List.of());
    }

    /** Buffers are read when the batch is built and not moved. */
    public BatchBuilder append(long timestamp, ByteBuffer key, ByteBuffer value, List<RecordHeader> headers) {
        records.add(new SimpleRecord(timestamp, duplicate(key), duplicate(value), headers(headers)));
        return this;
    }

    /** The record keeps its offset, which must be the base offset or above that of its predecessor. */
    BatchBuilder append(RecordView record) {
        offsets.put(records.size(), record.offset());
        return append(record.timestamp(), record.key(), record.value(), record.headers());
    }

    static Header[] headers(List<RecordHeader> headers) {
        return headers.stream()
                .map(header -> new org.apache.kafka.common.header.internals.RecordHeader(
                        header.key(), header.value() == null ? null : copy(header.value())))
                .toArray(Header[]::new);
    }

    /**
     * The batch: offsets count up from the base, the maximum timestamp and the checksum are set.
     *
     * @throws IllegalStateException when there are no records
     */
    public ByteBuffer build() {
        if (records.isEmpty()) {
            throw new IllegalStateException("a batch without records");
        }
        boolean unsequenced = unsequenced(producerId, baseSequence, control);
        try (MemoryRecordsBuilder builder = new MemoryRecordsBuilder(
                new ByteBufferOutputStream(FIRST_STEP_BYTES),
                RecordBatch.MAGIC_VALUE_V2,
                compression,
                TimestampType.CREATE_TIME,
                baseOffset,
                RecordBatch.NO_TIMESTAMP,
                producerId,
                producerEpoch,
                Math.max(baseSequence, unsequenced ? 0 : -1),
                transactional,
                control,
                leaderEpoch,
                Integer.MAX_VALUE)) {
            long offset = baseOffset;
            for (int i = 0; i < records.size(); i++) {
                offset = offsets.isEmpty() ? offset : offsets.getOrDefault(i, offset);
                // unchecked, because control batches may carry types that the library does not know
                builder.appendUncheckedWithOffset(offset++, records.get(i));
            }
            ByteBuffer batch = builder.build().buffer().slice();
            return unsequenced ? withSequence(batch, RecordBatch.NO_SEQUENCE) : batch;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Coordinators write producers' records without a sequence. The library refuses to, and must be given one for as long as it writes. */
    static boolean unsequenced(long producerId, int baseSequence, boolean control) {
        return producerId >= 0 && baseSequence < 0 && !control;
    }

    /** The same buffer, whose batch of format version 2 has this sequence now. */
    static ByteBuffer withSequence(ByteBuffer batch, int sequence) {
        return batch.putInt(SEQUENCE_AT, sequence).putInt(CRC_AT, checksum(batch, batch.limit()));
    }

    /** Of the covered bytes below the position. */
    static int checksum(ByteBuffer batch, int end) {
        CRC32C crc = new CRC32C();
        crc.update(batch.slice(CRC_FROM, end - CRC_FROM));
        return (int) crc.getValue();
    }

    /** The batch with the one control record that ends a producer's transaction. */
    public static ByteBuffer endTxnMarker(
            long offset,
            long timestamp,
            int leaderEpoch,
            long producerId,
            short producerEpoch,
            boolean commit,
            int coordinatorEpoch) {
        ControlRecordType type = commit ? ControlRecordType.COMMIT : ControlRecordType.ABORT;
        return MemoryRecords.withEndTransactionMarker(
                        offset,
                        timestamp,
                        leaderEpoch,
                        producerId,
                        producerEpoch,
                        new EndTransactionMarker(type, coordinatorEpoch))
                .buffer()
                .slice();
    }

    private static ByteBuffer wrap(byte[] bytes) {
        return bytes == null ? null : ByteBuffer.wrap(bytes);
    }

    private static ByteBuffer duplicate(ByteBuffer bytes) {
        return bytes == null ? null : bytes.duplicate();
    }

    private static byte[] copy(ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.duplicate().get(copy);
        return copy;
    }
}
