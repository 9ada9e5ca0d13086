package io.kagami.it.bench;

import io.kagami.it.support.BucketView;
import io.kagami.it.support.S3Server;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * The peak RSS of three nodes that catch up with six partitions and offload them, and then serve a replay: at a tenth of the data, and at all of it.
 * The source is simulated, and the nodes store a point every three seconds.
 */
record BucketMemoryRow() implements Row {
    static final String NAME = "bucket-memory";
    static final String AT_A_TENTH = "peak RSS of a node at a tenth MiB";

    private static final String TOPIC = "backlog";
    private static final int PARTITIONS = 6;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        lab.quiet();
        Map<String, Double> figures = new LinkedHashMap<>();
        long batches = ((long) lab.options().sizeMiB() << 20) / Lab.SOURCE_BATCH_BYTES;
        // The short interval makes the uploads overlap with the catch-up, as they do in a longer one.
        try (S3Server s3 = S3Server.seaweedFs(NAME);
                BucketView bucket = new BucketView(s3.newBucket(NAME));
                Trio cluster = Trio.withBucket(
                        lab, History.settings(s3.settings(NAME)), Map.of("log.local.retention.bytes", "1"));
                FakeSource source = FakeSource.start(Lab.SOURCE_BATCH_BYTES)) {
            source.create(TOPIC, PARTITIONS);
            append(source, batches / 10);
            KagamiServer.mirror(
                    cluster.bootstrap(),
                    Map.of("bootstrap.servers", source.bootstrap(), "topics.offload", TOPIC),
                    TOPIC);
            bucket.awaitRecords(TOPIC, batches / 10);
            replay(cluster, batches / 10);
            figures.put(AT_A_TENTH, Trio.largestPeakMiB(cluster.pids()));

            append(source, batches - batches / 10);
            bucket.awaitRecords(TOPIC, batches);
            figures.put("before the last replay MiB", Trio.largestPeakMiB(cluster.pids()));
            replay(cluster, batches);
            figures.put(Trio.NODE_RSS, Trio.largestPeakMiB(cluster.pids()));

            figures.put("bytes uploaded per byte", (double) bucket.sizeInBytes() / batches / Lab.SOURCE_BATCH_BYTES);
        }
        return figures;
    }

    private static void append(FakeSource source, long batches) {
        for (long i = 0; i < batches; i++) {
            source.append(TOPIC, (int) (i % PARTITIONS));
        }
    }

    /** Reads all records once half of them have left the disks. */
    private static void replay(Trio cluster, long records) {
        Map<TopicPartition, OffsetSpec> localStarts = IntStream.range(0, PARTITIONS)
                .boxed()
                .collect(Collectors.toMap(
                        partition -> new TopicPartition(TOPIC, partition), any -> OffsetSpec.earliestLocal()));
        try (Admin admin = cluster.admin();
                KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
                        Map.of("bootstrap.servers", cluster.bootstrap()),
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer())) {
            Wait.until(
                    "half of the records are evicted",
                    PATIENCE,
                    Duration.ofMillis(250),
                    () -> Trio.join(admin.listOffsets(localStarts).all()).values().stream()
                                    .mapToLong(start -> start.offset())
                                    .sum()
                            >= records / 2);
            consumer.assign(localStarts.keySet());
            consumer.seekToBeginning(localStarts.keySet());
            AtomicLong read = new AtomicLong();
            Wait.until(
                    "all records are read",
                    PATIENCE,
                    Duration.ZERO,
                    () -> read.addAndGet(consumer.poll(Duration.ofSeconds(1)).count()) >= records);
        }
    }
}
