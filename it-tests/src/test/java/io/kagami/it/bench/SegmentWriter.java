package io.kagami.it.bench;

import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** Writes the segments and indexes of an empty Kafka partition that is in leader epoch 0. Its broker must have been shut down cleanly. */
final class SegmentWriter implements Closeable {
    // Kafka's defaults for segment.bytes and index.interval.bytes.
    static final int SEGMENT_BYTES = 1 << 30;
    private static final int INDEX_INTERVAL_BYTES = 4096;

    static final int MAX_TIMESTAMP_AT = 35;

    private final Path partition;
    private final int segmentBytes;
    private long endOffset;
    private Segment segment;

    SegmentWriter(Path partition, int segmentBytes) throws IOException {
        this.partition = partition;
        this.segmentBytes = segmentBytes;
        segment = new Segment();
    }

    static byte[] batch(SimpleRecord... records) {
        return Utils.toArray(
                MemoryRecords.withRecords(0L, Compression.NONE, 0, records).buffer());
    }

    /** The batch gets the next offsets, whatever its base offset is. */
    void append(byte[] batch) throws IOException {
        if (segment.bytes > segmentBytes - batch.length) {
            segment.close();
            segment = new Segment();
        }
        segment.append(batch);
    }

    long endOffset() {
        return endOffset;
    }

    @Override
    public void close() throws IOException {
        segment.close();
    }

    private final class Segment {
        private final long baseOffset = endOffset;
        private final DataOutputStream log = open("log");
        private final DataOutputStream index = open("index");
        private final DataOutputStream timeIndex = open("timeindex");
        private int bytes;
        private int indexedBytes;
        private long maxTimestamp = -1;
        private int offsetOfMaxTimestamp;
        private long indexedTimestamp = -1;

        Segment() throws IOException {}

        void append(byte[] batch) throws IOException {
            // The CRC does not cover the base offset.
            log.writeLong(endOffset);
            log.write(batch, Long.BYTES, batch.length - Long.BYTES);
            ByteBuffer header = ByteBuffer.wrap(batch);
            endOffset += header.getInt(RawClient.LAST_DELTA_AT) + 1;
            int lastOffset = (int) (endOffset - 1 - baseOffset);
            if (header.getLong(MAX_TIMESTAMP_AT) > maxTimestamp) {
                maxTimestamp = header.getLong(MAX_TIMESTAMP_AT);
                offsetOfMaxTimestamp = lastOffset;
            }
            if (bytes - indexedBytes > INDEX_INTERVAL_BYTES) {
                index.writeInt(lastOffset);
                index.writeInt(bytes);
                indexedBytes = bytes;
                indexTimestamp();
            }
            bytes += batch.length;
        }

        private void indexTimestamp() throws IOException {
            if (maxTimestamp > indexedTimestamp) {
                timeIndex.writeLong(maxTimestamp);
                timeIndex.writeInt(offsetOfMaxTimestamp);
                indexedTimestamp = maxTimestamp;
            }
        }

        private DataOutputStream open(String suffix) throws IOException {
            Path file = partition.resolve(String.format(Locale.ROOT, "%020d.%s", baseOffset, suffix));
            return new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file), 1 << 20));
        }

        void close() throws IOException {
            try (log;
                    index;
                    timeIndex) {
                indexTimestamp();
            }
        }
    }
}
