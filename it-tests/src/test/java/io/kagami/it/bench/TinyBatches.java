package io.kagami.it.bench;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Writes Kafka segments with one 100-byte record per batch. A Produce request carries only one batch per partition, so producing gigabytes
 * of them would take millions of requests.
 */
final class TinyBatches {
    static final int RECORD_BYTES = 100;
    static final int BATCH_BYTES = batch(new byte[RECORD_BYTES], 0).length;

    // Kafka's defaults for segment.bytes and index.interval.bytes.
    private static final int SEGMENT_BATCHES = (1 << 30) / BATCH_BYTES;
    private static final int INDEX_INTERVAL_BATCHES = 4096 / BATCH_BYTES + 1;

    private TinyBatches() {}

    /** Fills an empty partition that is in leader epoch 0. Its broker must have been shut down cleanly. */
    static void write(Path partition, long batches) throws IOException {
        long timestamp = System.currentTimeMillis();
        List<byte[]> templates = Payloads.values(RECORD_BYTES).stream()
                .map(value -> batch(value, timestamp))
                .toList();
        for (long base = 0; base < batches; base += SEGMENT_BATCHES) {
            try (DataOutputStream log = open(partition, base, "log");
                    DataOutputStream index = open(partition, base, "index");
                    DataOutputStream timeIndex = open(partition, base, "timeindex")) {
                int count = (int) Math.min(SEGMENT_BATCHES, batches - base);
                for (int i = 0; i < count; i++) {
                    // The CRC does not cover the base offset.
                    log.writeLong(base + i);
                    log.write(templates.get(i % templates.size()), Long.BYTES, BATCH_BYTES - Long.BYTES);
                    if (i > 0 && i % INDEX_INTERVAL_BATCHES == 0) {
                        index.writeInt(i);
                        index.writeInt(i * BATCH_BYTES);
                    }
                }
                timeIndex.writeLong(timestamp);
                timeIndex.writeInt(0);
            }
        }
    }

    private static byte[] batch(byte[] value, long timestamp) {
        ByteBuffer buffer = MemoryRecords.withRecords(0L, Compression.NONE, 0, new SimpleRecord(timestamp, value))
                .buffer();
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    private static DataOutputStream open(Path partition, long baseOffset, String suffix) throws IOException {
        Path file = partition.resolve(String.format(Locale.ROOT, "%020d.%s", baseOffset, suffix));
        return new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file), 1 << 20));
    }
}
