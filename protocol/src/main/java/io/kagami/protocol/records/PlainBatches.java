package io.kagami.protocol.records;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.apache.kafka.common.utils.internals.ByteUtils;

/** Encodes records as batches that any producer could have sent: consecutive offsets, create times and no transaction. Reusable, and not thread-safe. */
public final class PlainBatches {
    private static final int LEADER_EPOCH_AT = 12;
    private static final int ATTRIBUTES_AT = 21;
    private static final int PRODUCER_ID_AT = 43;
    private static final int PRODUCER_EPOCH_AT = 51;
    private static final int TRANSACTIONAL = 0x10;

    /** An attribute bit that Kafka does not use. Only salvage files have it. */
    private static final int WAS_TRANSACTIONAL = 0x4000;

    /** The length, attributes and deltas of a record. */
    private static final int RECORD_OVERHEAD_MAX = 21;

    private static final int RETAINED_BYTES_MAX = 2 << 20;

    private ByteBuffer own = ByteBuffer.allocate(BatchRecords.HEADER_BYTES);
    private ByteBuffer out = own;
    private int count;
    private long baseTimestamp;
    private long maxTimestamp;

    /** The number of records since the last {@link #build}. */
    public int count() {
        return count;
    }

    /** An upper bound of the uncompressed batch with one more record. */
    public int sizeWith(int contentBytes) {
        return (count == 0 ? BatchRecords.HEADER_BYTES : out.position()) + RECORD_OVERHEAD_MAX + contentBytes;
    }

    /** Encodes the next batch, which must stay uncompressed, at the start of this buffer. One that outgrows it moves to the heap. */
    public void encodeInto(ByteBuffer room) {
        out = room.capacity() < BatchRecords.HEADER_BYTES ? own : room;
    }

    /** @param content from {@link RecordCursor#content} */
    public void append(long timestamp, ByteBuffer content) {
        append(timestamp, content, content.position(), content.remaining());
    }

    public void append(RecordCursor record) {
        append(record.timestamp(), record.records(), record.contentAt(), record.contentBytes());
    }

    private void append(long timestamp, ByteBuffer content, int at, int bytes) {
        if (count == 0) {
            out.clear().position(BatchRecords.HEADER_BYTES);
            baseTimestamp = timestamp;
            maxTimestamp = timestamp;
        }
        if (sizeWith(bytes) > out.capacity()) {
            own = ByteBuffer.allocate(Math.max(sizeWith(bytes), 2 * out.position()))
                    .put(out.flip());
            out = own;
        }
        long delta = timestamp - baseTimestamp;
        ByteUtils.writeVarint(1 + ByteUtils.sizeOfVarlong(delta) + ByteUtils.sizeOfVarint(count) + bytes, out);
        out.put((byte) 0);
        ByteUtils.writeVarlong(delta, out);
        ByteUtils.writeVarint(count++, out);
        out.put(out.position(), content, at, bytes).position(out.position() + bytes);
        maxTimestamp = Math.max(maxTimestamp, timestamp);
    }

    /** Ends the batch, which is valid until the next append. */
    public ByteBuffer build(Codec codec) {
        ByteBuffer batch = codec == Codec.NONE ? out.slice(0, out.position()) : compressed(codec);
        batch.duplicate()
                .putLong(0)
                .putInt(batch.limit() - LEADER_EPOCH_AT)
                .putInt(-1)
                .put(RecordBatch.MAGIC_VALUE_V2)
                .putInt(0)
                .putShort((short) codec.id())
                .putInt(count - 1)
                .putLong(baseTimestamp)
                .putLong(maxTimestamp)
                .putInt(BatchRecords.COUNT_AT, count);
        count = 0;
        if (own.capacity() > RETAINED_BYTES_MAX) {
            own = ByteBuffer.allocate(BatchRecords.HEADER_BYTES);
        }
        out = own;
        return withProducer(batch, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, RecordBatch.NO_SEQUENCE)
                .putInt(BatchBuilder.CRC_AT, BatchBuilder.checksum(batch, batch.limit()));
    }

    private ByteBuffer compressed(Codec codec) {
        ByteBufferOutputStream bytes = new ByteBufferOutputStream(
                BatchRecords.HEADER_BYTES + Math.min(RETAINED_BYTES_MAX, out.position() / 2));
        bytes.position(BatchRecords.HEADER_BYTES);
        try (OutputStream stream = codec.compression().wrapForOutput(bytes, RecordBatch.MAGIC_VALUE_V2)) {
            stream.write(
                    out.array(),
                    out.arrayOffset() + BatchRecords.HEADER_BYTES,
                    out.position() - BatchRecords.HEADER_BYTES);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.buffer().flip();
    }

    /** Makes a batch of format 2 one of this idempotent producer, in place. The caller must have verified its old checksum. */
    public static ByteBuffer stamp(ByteBuffer batch, long producerId, short producerEpoch, int sequence) {
        return withOrigin(batch.putLong(0, 0), -1, producerId, producerEpoch, sequence);
    }

    /** As {@link #stamp}, for a batch whose checksum is right. It reads only the header, so damage since that check stays detectable. */
    public static ByteBuffer stampIntact(ByteBuffer batch, long producerId, short producerEpoch, int sequence) {
        int before = BatchBuilder.checksum(batch, BatchRecords.HEADER_BYTES);
        withProducer(batch.putLong(0, 0).putInt(LEADER_EPOCH_AT, -1), producerId, producerEpoch, sequence);
        int after = BatchBuilder.checksum(batch, BatchRecords.HEADER_BYTES);
        return batch.putInt(
                BatchBuilder.CRC_AT,
                ChecksumUpdate.of(
                        batch.getInt(BatchBuilder.CRC_AT), before, after, batch.limit() - BatchRecords.HEADER_BYTES));
    }

    /** Leaves the checksum as it is. */
    private static ByteBuffer withProducer(ByteBuffer batch, long producerId, short producerEpoch, int sequence) {
        return batch.putShort(ATTRIBUTES_AT, (short) (batch.getShort(ATTRIBUTES_AT) & ~TRANSACTIONAL))
                .putLong(PRODUCER_ID_AT, producerId)
                .putShort(PRODUCER_EPOCH_AT, producerEpoch)
                .putInt(BatchBuilder.SEQUENCE_AT, sequence);
    }

    /** Makes a built batch one without a producer ID, whose otherwise unused producer epoch and sequence carry these values. */
    public static ByteBuffer tag(ByteBuffer batch, short tag, int value) {
        return withOrigin(batch, -1, RecordBatch.NO_PRODUCER_ID, tag, value);
    }

    static ByteBuffer withOrigin(
            ByteBuffer batch, int leaderEpoch, long producerId, short producerEpoch, int sequence) {
        withProducer(batch.putInt(LEADER_EPOCH_AT, leaderEpoch), producerId, producerEpoch, sequence);
        return BatchBuilder.withSequence(batch, sequence);
    }

    /** A copy of a committed batch for a salvage file, which is visible without its transaction's marker. */
    public static ByteBuffer committed(BatchView batch) {
        ByteBuffer copy =
                ByteBuffer.allocate(batch.sizeInBytes()).put(batch.bytes()).flip();
        if (!batch.transactional()) {
            return copy;
        }
        copy.putShort(ATTRIBUTES_AT, (short) (copy.getShort(ATTRIBUTES_AT) | WAS_TRANSACTIONAL));
        return withoutTransaction(copy, batch.baseSequence());
    }

    /** As {@link #committed}, for a log: nothing shows that a transaction has written it. */
    public static ByteBuffer visible(BatchView batch) {
        return withoutTransaction(
                ByteBuffer.allocate(batch.sizeInBytes()).put(batch.bytes()).flip(), batch.baseSequence());
    }

    /** Whether a transaction has written the batch, or the one of which it is a {@link #committed} copy. */
    public static boolean isFromTransaction(BatchView batch) {
        return batch.magic() == RecordBatch.MAGIC_VALUE_V2
                && (batch.bytes().getShort(ATTRIBUTES_AT) & (TRANSACTIONAL | WAS_TRANSACTIONAL)) != 0;
    }

    private static ByteBuffer withoutTransaction(ByteBuffer batch, int sequence) {
        batch.putShort(ATTRIBUTES_AT, (short) (batch.getShort(ATTRIBUTES_AT) & ~TRANSACTIONAL));
        return BatchBuilder.withSequence(batch, sequence);
    }
}
