package io.kagami.mirror.push.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.records.InflationLimit;
import io.kagami.protocol.records.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LazyRecordsTest {
    private static final byte[] VALUE = new byte[InflationLimit.smallBytesMax() / 2];

    private final Decompression decompression = new Decompression();

    @AfterEach
    void close() {
        decompression.close();
    }

    @Test
    void equalPayloadsMatchEvenIfTheyAreTooLargeToDecompress() {
        String keys = "k".repeat(InflationLimit.bytesMax() / VALUE.length + 1);
        assertThat(matching(zstd(keys), zstd(keys))).hasSize(keys.length());
    }

    @Test
    void otherPayloadsAreComparedByRecord() {
        assertThat(matching(zstd("abc"), zstd("axc"))).containsExactly(0L, 2L);
        assertThat(matching(zstd("abc"), records(CompressionType.ZSTD, 8, "abc")))
                .isEmpty();
        for (CompressionType codec : CompressionType.values()) {
            assertThat(matching(zstd("abc"), records(codec, 7, "abc"))).containsExactly(0L, 1L, 2L);
        }
    }

    @Test
    void equalPayloadsAtOtherPositionsAreComparedByRecord() {
        LazyRecords ahead = zstd("abb");
        ahead.next();
        assertThat(matching(ahead, zstd("abb"))).containsExactly(2L);
    }

    @Test
    void aCompactedBatchKeepsItsGaps() {
        assertThat(matching(zstd("a b c"), zstd("a b c"))).containsExactly(0L, 2L, 4L);
    }

    private static List<Long> matching(LazyRecords one, LazyRecords other) {
        List<Long> offsets = new ArrayList<>();
        while (one.next() && other.next()) {
            if (one.matches(other)) {
                offsets.add(one.offset());
            }
        }
        return offsets;
    }

    private LazyRecords zstd(String keys) {
        return records(CompressionType.ZSTD, 7, keys);
    }

    /** @param keys one character per offset; a space is a gap */
    private LazyRecords records(CompressionType codec, long timestamp, String keys) {
        try (MemoryRecordsBuilder builder = MemoryRecords.builder(
                ByteBuffer.allocate(1024), Compression.of(codec).build(), TimestampType.CREATE_TIME, 0)) {
            for (int offset = 0; offset < keys.length(); offset++) {
                if (keys.charAt(offset) != ' ') {
                    builder.appendWithOffset(offset, timestamp, new byte[] {(byte) keys.charAt(offset)}, VALUE);
                }
            }
            return new LazyRecords(
                    decompression, RecordBatches.of(builder.build().buffer()).get(0));
        }
    }
}
