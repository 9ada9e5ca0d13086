package io.kagami.protocol.records;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.utils.internals.ByteUtils;

/** Steps through the records of one batch of any format version without decoding their content, which therefore keeps its exact bytes. */
public final class RecordCursor {

    private final BatchView batch;
    private final ByteBuffer in;
    private final long baseOffset;
    private final long lastOffset;
    private final long baseTimestamp;
    private final boolean appendTime;
    private int left;
    private long offset = -1;
    private long timestamp;
    private int contentAt;

    /** Moved over the content of each record that is compared. Null until then. */
    private ByteBuffer compared;

    /** @throws MalformedRecords if the batch cannot be decompressed */
    public RecordCursor(BatchView batch, int inflatedBytesMax) {
        this.batch = batch.magic() < 2 ? upgraded(batch, inflatedBytesMax) : batch;
        ByteBuffer bytes = this.batch.bytes();
        this.in = inflatedBytesMax > InflationLimit.smallBytesMax() && this.batch.codec() != Codec.NONE
                ? Inflater.inflateExactly(this.batch, payload(bytes), inflatedBytesMax)
                : Inflater.inflate(this.batch, payload(bytes), inflatedBytesMax);
        this.baseOffset = this.batch.baseOffset();
        this.lastOffset = this.batch.lastOffset();
        this.baseTimestamp = bytes.getLong(BatchRecords.BASE_TIMESTAMP_AT);
        this.appendTime = this.batch.logAppendTime();
        this.left = bytes.getInt(BatchRecords.COUNT_AT);
    }

    /**
     * Whether two batches of format 2 are known without decompression to have the same records, at the same distances from their base offsets.
     */
    public static boolean haveSamePayload(BatchView one, BatchView other) {
        return one.codec() == other.codec()
                && one.logAppendTime() == other.logAppendTime()
                && one.maxTimestamp() == other.maxTimestamp()
                && one.bytes().getLong(BatchRecords.BASE_TIMESTAMP_AT)
                        == other.bytes().getLong(BatchRecords.BASE_TIMESTAMP_AT)
                && payload(one.bytes()).equals(payload(other.bytes()));
    }

    static ByteBuffer payload(ByteBuffer batch) {
        return batch.slice(BatchRecords.HEADER_BYTES, batch.limit() - BatchRecords.HEADER_BYTES);
    }

    private static BatchView upgraded(BatchView legacy, int inflatedBytesMax) {
        List<RecordView> records = legacy.records(inflatedBytesMax);
        try (MemoryRecordsBuilder builder = MemoryRecords.builder(
                ByteBuffer.allocate(legacy.sizeInBytes() + BatchRecords.HEADER_BYTES),
                Compression.NONE,
                TimestampType.CREATE_TIME,
                records.get(0).offset())) {
            records.forEach(record ->
                    builder.appendWithOffset(record.offset(), record.timestamp(), record.key(), record.value()));
            return RecordBatches.of(builder.build().buffer()).get(0);
        } catch (IllegalArgumentException e) {
            throw new MalformedRecords(legacy + " cannot be converted to format 2: " + e.getMessage(), e);
        }
    }

    /**
     * Returns false after the last record.
     *
     * @throws MalformedRecords if the record does not fit its batch
     */
    public boolean next() {
        if (left <= 0) {
            return false;
        }
        left--;
        try {
            int end = ByteUtils.readVarint(in) + in.position();
            in.get(); // attributes
            long created = baseTimestamp + ByteUtils.readVarlong(in);
            long next = baseOffset + ByteUtils.readVarint(in);
            if (next <= offset || next < baseOffset || next > lastOffset || end < in.position()) {
                throw new MalformedRecords(batch + " has an invalid record at offset " + next);
            }
            offset = next;
            timestamp = appendTime ? batch.maxTimestamp() : created;
            contentAt = in.position();
            in.position(end);
            return true;
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw new MalformedRecords("a record exceeds " + batch, e);
        }
    }

    public long offset() {
        return offset;
    }

    /** As a consumer sees it. */
    public long timestamp() {
        return timestamp;
    }

    /** A view of the encoded key, value and headers. */
    public ByteBuffer content() {
        return in.slice(contentAt, contentBytes());
    }

    public int contentBytes() {
        return in.position() - contentAt;
    }

    ByteBuffer records() {
        return in;
    }

    int contentAt() {
        return contentAt;
    }

    /** Whether both are on a record with the same timestamp and content. It allocates nothing for each record. */
    public boolean hasSameRecord(RecordCursor other) {
        return timestamp == other.timestamp && comparedContent().equals(other.comparedContent());
    }

    private ByteBuffer comparedContent() {
        if (compared == null) {
            compared = in.duplicate();
        }
        return compared.limit(in.position()).position(contentAt);
    }

    /** Whether the {@link #content} begins with the remaining bytes of the prefix. It allocates nothing. */
    public boolean contentStartsWith(ByteBuffer prefix) {
        int length = prefix.remaining();
        if (contentBytes() < length) {
            return false;
        }
        int equal = 0;
        while (equal < length && in.get(contentAt + equal) == prefix.get(prefix.position() + equal)) {
            equal++;
        }
        return equal == length;
    }

    /** A view, or null. */
    public ByteBuffer key() {
        ByteBuffer content = content();
        int length = ByteUtils.readVarint(content);
        return length < 0 ? null : content.slice(content.position(), length);
    }

    public boolean isTombstone() {
        ByteBuffer content = content();
        int keyBytes = Math.max(0, ByteUtils.readVarint(content));
        return ByteUtils.readVarint(content.position(content.position() + keyBytes)) < 0;
    }
}
