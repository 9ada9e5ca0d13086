package io.kagami.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Seed;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/**
 * An application of three instances that consumes, transforms and produces in transactions, while Kagami is killed again and again: each
 * record of the input has one in the output, in the same order. Kills: {@code -Deos.kills=} (4).
 */
@FullTier
class ExactlyOnceIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int PARTITIONS = 3;
    private static final String IN = "orders";
    private static final String OUT = "invoices";
    private static final String GROUP = "invoicing";

    @Test
    void anApplicationOfThreeInstancesTransformsEachRecordOnceThoughKagamiIsKilled() {
        try (KagamiProcess kagami = KagamiProcess.start("exactly-once")) {
            Fill.create(kagami.bootstrap(), IN, PARTITIONS, Map.of());
            // another codec than the producers', so that the broker writes the batches anew
            Fill.create(kagami.bootstrap(), OUT, PARTITIONS, Map.of("compression.type", "zstd"));
            transform(kagami.bootstrap(), random -> {
                kagami.kill9();
                kagami.start();
            });
        }
    }

    @Test
    void theApplicationSurvivesKillsOfRandomNodesOfACluster() {
        try (KagamiCluster cluster = KagamiCluster.start("exactly-once-cluster", 3, Map.of())) {
            cluster.createTopic(IN, PARTITIONS, 3);
            cluster.createTopic(OUT, PARTITIONS, 3);
            transform(cluster.bootstrap(), random -> {
                cluster.node(1 + random.nextInt(3)).kill9();
                if (random.nextBoolean()) {
                    cluster.awaitBrokers();
                }
                cluster.start();
            });
            cluster.assertReplicasIdentical();
        }
    }

    private static void transform(String bootstrap, Consumer<Random> killAndRestart) {
        int kills = Integer.getInteger("eos.kills", 4);
        Random random = Seed.random("exactly once");
        AtomicBoolean done = new AtomicBoolean();
        ExecutorService threads = Executors.newCachedThreadPool();
        try (Admin admin = Fill.admin(bootstrap)) {
            List<Future<?>> instances = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                String id = GROUP + "-" + i;
                instances.add(threads.submit(() -> instance(bootstrap, id, done)));
            }
            Map<Integer, List<String>> wanted = new TreeMap<>();
            try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of())) {
                int number = 0;
                for (int kill = 0; kill < kills; kill++) {
                    long before = sum(committed(admin));
                    for (int i = 0; i < 600; i++) {
                        String value = "order-" + number++;
                        int partition = random.nextInt(PARTITIONS);
                        producer.send(new ProducerRecord<>(IN, partition, null, Fill.bytes(value)));
                        wanted.computeIfAbsent(partition, p -> new ArrayList<>())
                                .add(transformed(value));
                    }
                    producer.flush();
                    // in the middle of the work, not before or after it
                    Eventually.within(PATIENCE).until(() -> sum(committed(admin)) > before);
                    LockSupport.parkNanos(random.nextInt(200) * 1_000_000L);
                    killAndRestart.accept(random);
                }
            }
            Map<TopicPartition, Long> ends = new HashMap<>();
            wanted.forEach((partition, values) -> ends.put(new TopicPartition(IN, partition), (long) values.size()));
            Eventually.within(PATIENCE).until(() -> committed(admin).equals(ends));
            done.set(true);
            instances.forEach(Fill::get);
            assertThat(output(bootstrap)).isEqualTo(wanted);
        } finally {
            done.set(true);
            threads.shutdown();
        }
    }

    private static String transformed(String order) {
        return "invoice of " + order;
    }

    /** Begins anew, as such applications do, whenever anything goes wrong. */
    private static void instance(String bootstrap, String id, AtomicBoolean done) {
        while (!done.get()) {
            try (KafkaProducer<byte[], byte[]> producer = Fill.producer(
                            bootstrap,
                            Map.of(
                                    ProducerConfig.TRANSACTIONAL_ID_CONFIG,
                                    id,
                                    ProducerConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG,
                                    200));
                    KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(
                            bootstrap,
                            Map.of(
                                    ConsumerConfig.GROUP_ID_CONFIG,
                                    GROUP,
                                    ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
                                    20,
                                    ConsumerConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG,
                                    200,
                                    ConsumerConfig.ISOLATION_LEVEL_CONFIG,
                                    "read_committed"))) {
                producer.initTransactions();
                consumer.subscribe(List.of(IN));
                while (!done.get()) {
                    transformSome(producer, consumer);
                }
            } catch (KafkaException e) {
                Announce.say(id + " begins anew: " + e);
            }
        }
    }

    private static void transformSome(KafkaProducer<byte[], byte[]> producer, KafkaConsumer<byte[], byte[]> consumer) {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(100));
        if (records.isEmpty()) {
            return;
        }
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        producer.beginTransaction();
        for (ConsumerRecord<byte[], byte[]> record : records) {
            String value = transformed(new String(record.value(), StandardCharsets.UTF_8));
            producer.send(new ProducerRecord<>(OUT, record.partition(), null, Fill.bytes(value)));
            offsets.put(new TopicPartition(IN, record.partition()), new OffsetAndMetadata(record.offset() + 1));
        }
        producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
        producer.commitTransaction();
    }

    private static Map<TopicPartition, Long> committed(Admin admin) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        Fill.get(admin.listConsumerGroupOffsets(GROUP)
                        .partitionsToOffsetAndMetadata()
                        .toCompletionStage()
                        .toCompletableFuture())
                .forEach((partition, value) -> offsets.put(partition, value.offset()));
        return offsets;
    }

    private static long sum(Map<TopicPartition, Long> offsets) {
        return offsets.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Committed values by partition, in their order. */
    private static Map<Integer, List<String>> output(String bootstrap) {
        Map<Integer, List<String>> values = new TreeMap<>();
        for (String line : Reading.all(bootstrap, OUT, "read_committed")) {
            int at = line.indexOf("invoice of ");
            if (at >= 0) {
                int partition = Integer.parseInt(line.substring(0, line.indexOf(' ')));
                values.computeIfAbsent(partition, p -> new ArrayList<>()).add(line.substring(at));
            }
        }
        return values;
    }
}
