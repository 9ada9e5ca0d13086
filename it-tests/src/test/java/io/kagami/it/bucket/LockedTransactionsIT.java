package io.kagami.it.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.bucket.store.ObjectStores;
import io.kagami.broker.config.BucketConfig;
import io.kagami.it.support.Announce;
import io.kagami.it.support.BucketView;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.S3Server;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.Test;

/**
 * Applications write transactions to three nodes without a pause. Then the nodes are lost, and the locked bucket is overwritten and emptied. Each
 * transaction consumes one input record, and writes that offset to all output partitions.
 */
@FullTier
class LockedTransactionsIT {
    private static final int POINTS = 3;
    private static final int INPUT_RECORDS = 20_000;
    private static final TopicPartition INPUT = new TopicPartition("orders", 0);
    private static final List<TopicPartition> OUTPUTS = IntStream.range(0, 6)
            .mapToObj(i -> new TopicPartition(i < 3 ? "debits" : "credits", i % 3))
            .toList();
    private static final List<String> GROUPS = List.of("a", "b", "c", "d", "e", "f");

    private final Map<String, Long> committed = new ConcurrentHashMap<>();

    /** @param earlier the offsets that were committed before the point's round began */
    private record Sample(PointKey point, Map<String, Long> earlier) {}

    @Test
    void theOldestVersionsHaveWholeTransactionsAtTheGroupsOffsets() throws Exception {
        try (S3Server s3 = S3Server.seaweedFs("locked-s3");
                BucketView bucket = new BucketView(s3.newLockedBucket("locked"))) {
            Map<String, String> config = new HashMap<>(s3.settings("locked"));
            config.put("bucket.interval.ms", "300");
            List<Sample> samples;
            try (KagamiCluster cluster = KagamiCluster.start("locked", 3, config)) {
                createTopics(cluster);
                samples = transactUntilKilled(cluster, bucket);
            }
            overwriteAndDelete(bucket, config);
            for (Sample sample : samples) {
                assertRecovers(sample, config);
            }
        }
    }

    private static void createTopics(KagamiCluster cluster) {
        List.of(INPUT.topic(), "debits", "credits").forEach(topic -> cluster.createTopic(topic, 3, 3));
        assertThat(Fill.get(cluster.admin().describeFeatures().featureMetadata())
                        .finalizedFeatures()
                        .get("transaction.version")
                        .maxVersionLevel())
                .isEqualTo((short) 2);
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(cluster.bootstrap(), Map.of())) {
            IntStream.range(0, INPUT_RECORDS)
                    .mapToObj(i -> producer.send(new ProducerRecord<>(INPUT.topic(), 0, null, new byte[1])))
                    .toList()
                    .forEach(Fill::get);
        }
    }

    private List<Sample> transactUntilKilled(KagamiCluster cluster, BucketView bucket) {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<?>> applications = new ArrayList<>();
            GROUPS.forEach(group -> applications.add(threads.submit(() -> transact(cluster.bootstrap(), group))));
            Eventually.within(KagamiCluster.SOON).until(() -> {
                applications.stream().filter(Future::isDone).forEach(Fill::get);
                return GROUPS.stream().allMatch(group -> committed.getOrDefault(group, 0L) >= 10);
            });
            List<Sample> samples = new ArrayList<>();
            Map<String, Long> earlier = Map.copyOf(committed);
            bucket.awaitPointAfter(System.currentTimeMillis());
            while (samples.size() < POINTS) {
                Map<String, Long> now = Map.copyOf(committed);
                samples.add(new Sample(bucket.awaitPointAfter(System.currentTimeMillis()), earlier));
                earlier = now;
            }
            assertThat(applications).noneMatch(Future::isDone);
            cluster.ids().forEach(cluster::wipe);
            return samples;
        } finally {
            threads.shutdownNow();
        }
    }

    /** Aborts every seventh transaction, and ends when it is interrupted. */
    private void transact(String bootstrap, String group) {
        KafkaProducer<byte[], byte[]> producer =
                Fill.producer(bootstrap, Map.of("transactional.id", group, "linger.ms", 0, "retry.backoff.ms", 5));
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(bootstrap, group)) {
            producer.initTransactions();
            for (int attempt = 1; attempt < INPUT_RECORDS; attempt++) {
                long offset = committed.getOrDefault(group, 0L);
                producer.beginTransaction();
                var sends = OUTPUTS.stream()
                        .map(output -> producer.send(new ProducerRecord<>(
                                output.topic(), output.partition(), Fill.bytes(group), Fill.bytes("" + offset))))
                        .toList();
                producer.sendOffsetsToTransaction(
                        Map.of(INPUT, new OffsetAndMetadata(offset + 1)), consumer.groupMetadata());
                sends.forEach(Fill::get);
                if (attempt % 7 == 0) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                    committed.put(group, offset + 1);
                }
            }
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    private static void overwriteAndDelete(BucketView bucket, Map<String, String> config) throws IOException {
        try (ObjectStore store = ObjectStores.open(BucketConfig.of(config))) {
            List<String> keys =
                    bucket.objects().stream().map(ObjectStore.Entry::key).toList();
            for (int i = 0; i < keys.size(); i += 2) {
                store.put(keys.get(i), List.of(ByteBuffer.wrap(Fill.bytes("overwritten"))));
            }
            store.delete(keys);
        }
        assertThat(bucket.objects()).isEmpty();
    }

    private static void assertRecovers(Sample sample, Map<String, String> config) {
        try (KagamiProcess node = KagamiProcess.stopped("unlocked-" + sample.point.round(), config)) {
            String file = node.configFile().toString();
            Cli.kagami("bucket", "recover", "--config", file, "--versions", "--at", sample.point.path())
                    .ok();
            node.start();
            List<ConsumerRecord<byte[], byte[]>> records = readOutputs(node);
            try (Admin admin = Fill.admin(node.bootstrap())) {
                for (String group : GROUPS) {
                    long offset = Fill.get(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
                            .get(INPUT)
                            .offset();
                    assertThat(offset).isGreaterThanOrEqualTo(sample.earlier.get(group));
                    OUTPUTS.forEach(output -> assertThat(valuesOf(records, group, output))
                            .as("records of %s in %s", group, output)
                            .isEqualTo(LongStream.range(0, offset).boxed().toList()));
                }
            }
            assertThat(Cli.kagami("ledger", "--json", "--bootstrap-server", node.bootstrap())
                            .ok()
                            .out())
                    .contains("QUORUM_RECOVERED")
                    .doesNotContain("LOG_LOST");
            Announce.say(sample.point.path() + " has " + records.size() / OUTPUTS.size() + " whole transactions");
        }
    }

    private static List<Long> valuesOf(
            List<ConsumerRecord<byte[], byte[]>> records, String group, TopicPartition output) {
        return records.stream()
                .filter(record -> output.equals(new TopicPartition(record.topic(), record.partition()))
                        && group.equals(new String(record.key(), UTF_8)))
                .map(record -> Long.valueOf(new String(record.value(), UTF_8)))
                .toList();
    }

    /** Reads up to the high watermarks, so no transaction may stay open. */
    private static List<ConsumerRecord<byte[], byte[]>> readOutputs(KagamiProcess node) {
        Map<String, Long> ends = Eventually.ends(node.bootstrap(), List.of("debits", "credits"));
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(node.bootstrap(), "reader")) {
            consumer.assign(OUTPUTS);
            consumer.seekToBeginning(OUTPUTS);
            Eventually.within(Duration.ofSeconds(30)).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                return OUTPUTS.stream().allMatch(output -> consumer.position(output) >= ends.get(output.toString()));
            });
        }
        return records;
    }

    private static KafkaConsumer<byte[], byte[]> consumer(String bootstrap, String group) {
        return new KafkaConsumer<>(
                Map.of("bootstrap.servers", bootstrap, "group.id", group, "isolation.level", "read_committed"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
    }
}
