package io.kagami.it.bench;

import io.kagami.it.support.Fill;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;

/** One partition of incompressible records, which Kagami or Kafka has offloaded below an offset. */
record History(int port, long endOffset) {
    static final String TOPIC = "history";

    /** A consumer's defaults. */
    static final RawClient.FetchLimits LIMITS = new RawClient.FetchLimits(500, 50 << 20, 1 << 20);

    private static final int SEGMENTS = 16;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    static Map<String, String> settings(Map<String, String> bucket) {
        Map<String, String> settings = new HashMap<>(bucket);
        settings.put("remote.log.storage.system.enable", "true");
        settings.put("log.retention.check.interval.ms", "1000");
        settings.put("bucket.interval.ms", "3000");
        return settings;
    }

    /** It writes further records, so that the segments and chunks with the first ones are complete. */
    static History offloaded(int port, int mebibytes, Options options) throws InterruptedException {
        String bootstrap = "127.0.0.1:" + port;
        int segmentMiB = Math.max(1, mebibytes / SEGMENTS);
        Payloads.create(
                bootstrap,
                new NewTopic(TOPIC, 1, (short) 1)
                        .configs(Map.of(
                                "remote.storage.enable", "true",
                                "local.retention.bytes", "1",
                                "file.delete.delay.ms", "100",
                                "segment.bytes", Integer.toString(segmentMiB << 20))));
        long endOffset = append(bootstrap, mebibytes, options);
        append(bootstrap, segmentMiB + 20, options);
        TopicPartition partition = new TopicPartition(TOPIC, 0);
        try (Admin admin = Fill.admin(bootstrap)) {
            Wait.until(
                    "the records are offloaded",
                    PATIENCE,
                    Duration.ofMillis(250),
                    () -> endOffset
                            <= Fill.get(admin.listOffsets(Map.of(partition, OffsetSpec.earliestLocal()))
                                            .partitionResult(partition))
                                    .offset());
        }
        return new History(port, endOffset);
    }

    /** Returns the number of records. */
    static long append(String bootstrap, int mebibytes, Options options) {
        long records = ((long) mebibytes << 20) / options.recordBytes();
        try (KafkaProducer<byte[], byte[]> producer = Payloads.producer(
                bootstrap, Map.of("batch.size", Lab.SOURCE_BATCH_BYTES, "linger.ms", Lab.LINGER_MS))) {
            Payloads.send(producer, TOPIC, 1, records, Payloads.incompressible(options.recordBytes()));
        }
        return records;
    }

    /** Reads twice, because the first pass includes the broker's JIT compilation. */
    Map<String, Double> measure(long pid) throws IOException {
        double first = read(pid).get("MB/s");
        Map<String, Double> figures = new LinkedHashMap<>(read(pid));
        figures.put("first pass MB/s", first);
        figures.put(Trio.NODE_RSS, ProcessUse.peakMiB(pid));
        return figures;
    }

    Map<String, Double> read(long pid) throws IOException {
        Machine.settle();
        double cpu = ProcessUse.cpuSeconds(pid);
        long began = System.nanoTime();
        long bytes = fetchAll();
        return ProduceRow.figures(bytes, endOffset, Wait.secondsSince(began), ProcessUse.cpuSeconds(pid) - cpu);
    }

    /** Returns the bytes of the whole batches. */
    long fetchAll() throws IOException {
        long began = System.nanoTime();
        AtomicLong bytes = new AtomicLong();
        try (RawClient client = new RawClient(port)) {
            Wait.until("the partition has a leader", PATIENCE, Duration.ofMillis(2), () -> client.serves(TOPIC, 1));
            long records = 0;
            for (long[] next = {0}; next[0] < endOffset; ) {
                records += client.fetch(TOPIC, next, LIMITS, (partition, buffer, at, length) -> bytes.addAndGet(length))
                        .records();
                if (records != next[0] || Wait.secondsSince(began) > PATIENCE.toSeconds()) {
                    throw new IllegalStateException(
                            records + " records have arrived up to offset " + next[0] + " of " + endOffset);
                }
            }
        }
        return bytes.get();
    }
}
