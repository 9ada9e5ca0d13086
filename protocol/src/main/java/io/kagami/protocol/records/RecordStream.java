package io.kagami.protocol.records;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Steps through the records of a batch of format 2 while it decompresses them, so its memory does not grow with theirs. Each read can throw
 * {@link MalformedRecords}. Not thread-safe.
 */
public final class RecordStream implements AutoCloseable {
    /** The length, attributes, timestamp delta and offset delta of a record. */
    private static final int RECORD_HEADER_BYTES_MAX = 5 + 1 + 10 + 5;

    private final byte[] chunk = new byte[8 << 10];
    private final BatchView batch;
    private final int bytesMax;
    private final InputStream in;
    private int recordsLeft;
    private int contentLeft;
    private long bytes;
    private long offset = -1;
    private long timestamp;

    private interface Read<T> {
        T run() throws IOException;
    }

    /** @param bytesMax bounds the work: a read beyond it throws {@link InflatedTooLarge} */
    public RecordStream(BatchView batch, int bytesMax) {
        if (batch.magic() < 2) {
            throw new MalformedRecords(batch + " is not of format 2");
        }
        this.batch = batch;
        this.bytesMax = bytesMax;
        this.recordsLeft = batch.bytes().getInt(BatchRecords.COUNT_AT);
        this.in = new BufferedInputStream(
                read(() -> Inflater.open(batch, RecordCursor.payload(batch.bytes()), InflationLimit.bytesMax())));
    }

    /** Returns false after the last record. */
    public boolean next() {
        return read(() -> {
            if (recordsLeft <= 0) {
                return false;
            }
            recordsLeft--;
            while (contentLeft > 0) {
                readChunk();
            }
            readHeader();
            return true;
        });
    }

    private void readHeader() throws IOException {
        in.mark(RECORD_HEADER_BYTES_MAX);
        ByteBuffer header = ByteBuffer.wrap(chunk, 0, in.readNBytes(chunk, 0, RECORD_HEADER_BYTES_MAX));
        long end = (long) ByteUtils.readVarint(header) + header.position();
        header.get(); // attributes
        long created = batch.bytes().getLong(BatchRecords.BASE_TIMESTAMP_AT) + ByteUtils.readVarlong(header);
        long next = batch.baseOffset() + ByteUtils.readVarint(header);
        if (next <= offset || next < batch.baseOffset() || next > batch.lastOffset() || end < header.position()) {
            throw new MalformedRecords(batch + " has an invalid record at offset " + next);
        }
        count(header.position());
        in.reset();
        in.skipNBytes(header.position());
        offset = next;
        timestamp = batch.logAppendTime() ? batch.maxTimestamp() : created;
        contentLeft = (int) (end - header.position());
    }

    public long offset() {
        return offset;
    }

    /** As a consumer sees it. */
    public long timestamp() {
        return timestamp;
    }

    /** Compares the keys, values and headers of both current records. It consumes them, so call it once per record. */
    public boolean readsSameContent(RecordStream other) {
        boolean same = contentLeft == other.contentLeft;
        while (same && contentLeft > 0) {
            same = Arrays.equals(chunk, 0, read(this::readChunk), other.chunk, 0, other.read(other::readChunk));
        }
        return same;
    }

    private int readChunk() throws IOException {
        int size = Math.min(contentLeft, chunk.length);
        if (in.readNBytes(chunk, 0, size) < size) {
            throw new EOFException("a record exceeds the batch");
        }
        count(size);
        contentLeft -= size;
        return size;
    }

    private void count(int size) {
        bytes += size;
        if (bytes > bytesMax) {
            throw new InflatedTooLarge(batch + " decompresses to more than " + bytesMax + " bytes");
        }
    }

    private <T> T read(Read<T> read) {
        try {
            return read.run();
        } catch (IOException | KafkaException | IllegalArgumentException | BufferUnderflowException e) {
            throw new MalformedRecords(batch + " cannot be read: " + e, e);
        }
    }

    @Override
    public void close() {
        try {
            in.close();
        } catch (IOException e) {
            throw new MalformedRecords(batch + " cannot be read: " + e, e);
        }
    }
}
