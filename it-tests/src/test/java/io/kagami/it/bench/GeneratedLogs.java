package io.kagami.it.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.LongFunction;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * A topic whose segments are written directly, at the speed of the disk.
 *
 * @param shelf a system has one set of logs on each shelf, so logs of another shape replace it
 * @param bytes of all partitions together
 */
record GeneratedLogs(String shelf, int partitions, long bytes, int batchBytes, int segmentBytes, Keys keys) {
    static final String TOPIC = "stored";
    /** An empty topic beside it. */
    static final String OTHER_TOPIC = "other";

    static final int OTHER_PARTITIONS = 6;

    private static final int PARTITIONS = 200;
    /** What a batch of one record adds to a value of 64 bytes to 8 KiB. Up to 1 MiB, it adds two bytes more. */
    private static final int FRAME_BYTES = 70;

    private static final int KEYED_RECORD_BYTES = 50;
    private static final int KEYED_VALUE_BYTES = 34;
    private static final int RECORDS_PER_KEY = 10;
    private static final int ATTRIBUTES_AT = 21;
    private static final int BASE_TIMESTAMP_AT = 27;

    enum Keys {
        /** Each batch has one record without a key. */
        NONE,
        /** Small records, each with its own key. */
        DISTINCT,
        /** Small records with random keys, of which each occurs ten times on average. */
        UPDATED
    }

    /** @param times the multiple of {@code --stored} */
    static GeneratedLogs of(Options options, int batchBytes, int times) {
        return new GeneratedLogs(
                times + "x",
                PARTITIONS,
                ((long) options.storedMiB() << 20) * times,
                batchBytes,
                options.segmentMiB() << 20,
                Keys.NONE);
    }

    static String rowName(int batchBytes, String job) {
        return TOPIC + "-" + batchBytes / 1000 + "k-" + job;
    }

    List<NewTopic> topics() {
        return List.of(
                new NewTopic(TOPIC, partitions, (short) 1)
                        .configs(Map.of("retention.ms", "-1", "segment.bytes", Integer.toString(segmentBytes))),
                new NewTopic(OTHER_TOPIC, OTHER_PARTITIONS, (short) 1));
    }

    /** Of a record that fills a batch. */
    int valueBytes() {
        return batchBytes - FRAME_BYTES;
    }

    /** Fills the topic's empty partitions in a Kafka data directory, and returns the number of records. */
    long write(Path data) throws IOException {
        long batches = Math.max(1, bytes / partitions / batchBytes);
        // The timestamps rise by a millisecond per batch, so the time index is as large as that of a busy topic.
        long firstTimestamp = System.currentTimeMillis() - batches;
        LongFunction<byte[]> batch = keys == Keys.NONE ? unkeyed(firstTimestamp) : keyed(firstTimestamp, batches);
        long records = 0;
        for (int partition = 0; partition < partitions; partition++) {
            try (SegmentWriter log = new SegmentWriter(data.resolve(TOPIC + "-" + partition), segmentBytes)) {
                for (long i = 0; i < batches; i++) {
                    log.append(batch.apply(i));
                }
                records += log.endOffset();
            }
        }
        return records;
    }

    /** Changes the timestamps of prepared batches, which is several times as fast as building new ones. */
    private LongFunction<byte[]> unkeyed(long firstTimestamp) {
        List<byte[]> templates = Payloads.values(valueBytes()).stream()
                .map(value -> SegmentWriter.batch(new SimpleRecord(firstTimestamp, value)))
                .toList();
        return i -> {
            byte[] batch = templates.get((int) (i % templates.size()));
            ByteBuffer header = ByteBuffer.wrap(batch)
                    .putLong(BASE_TIMESTAMP_AT, firstTimestamp + i)
                    .putLong(SegmentWriter.MAX_TIMESTAMP_AT, firstTimestamp + i);
            CRC32C crc = new CRC32C();
            crc.update(batch, ATTRIBUTES_AT, batch.length - ATTRIBUTES_AT);
            header.putInt(RawClient.CRC_AT, (int) crc.getValue());
            return batch;
        };
    }

    private LongFunction<byte[]> keyed(long firstTimestamp, long batches) {
        int perBatch = batchBytes / KEYED_RECORD_BYTES;
        byte[] value = new byte[KEYED_VALUE_BYTES];
        Random random = new Random(1);
        return i -> {
            SimpleRecord[] records = new SimpleRecord[perBatch];
            for (int r = 0; r < perBatch; r++) {
                long key = keys == Keys.DISTINCT
                        ? i * perBatch + r
                        : random.nextLong(batches * perBatch / RECORDS_PER_KEY);
                records[r] = new SimpleRecord(
                        firstTimestamp + i,
                        ByteBuffer.allocate(Long.BYTES).putLong(key).array(),
                        value);
            }
            return SegmentWriter.batch(records);
        };
    }
}
