package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Seed;
import io.kagami.it.support.StreamsApp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ThrowingRunnable;

/**
 * Applications that run through a move, and restart once: an idempotent and a transactional producer, an exactly-once Streams application, a
 * consumer group, and a consumer that stores its offsets in a file.
 */
final class MovingApplications implements AutoCloseable {
    static final String PLAIN = "shop-plain";
    static final String COMPACTED = "shop-compacted";
    static final String TRANSACTIONAL = "shop-transactional";
    static final String GROUP = "readers";
    static final List<String> STREAMS_TOPICS =
            List.of("sales", "totals", "totals-total-changelog", "totals-by-shop-repartition");
    static final List<String> GROUPS = List.of(GROUP, "totals");

    /** Lets the source's cleaner make the history's gaps soon. */
    static final Map<String, String> SOURCE_CONFIG =
            Map.of("log.cleaner.backoff.ms", "500", "log.cleaner.dedupe.buffer.size", "8388608");

    private static final Duration PAUSE = Duration.ofMillis(300);
    private static final int SALES_PER_STEP = 5;

    private final Path offsetFile;

    /** The number of partitions of each topic that the producers write and the consumers read. */
    private final Map<String, Integer> topics = new ConcurrentHashMap<>();

    private final Queue<VisibleRecord> written = new ConcurrentLinkedQueue<>();
    private final Queue<VisibleRecord> readByGroup = new ConcurrentLinkedQueue<>();
    private final Queue<VisibleRecord> readByFile = new ConcurrentLinkedQueue<>();
    private final Map<String, Long> sums = new HashMap<>();
    private int steps;
    private int starts;
    private Worker producers;
    private Worker group;
    private Worker fileReader;
    private StreamsApp streams;

    MovingApplications(Path dir) {
        offsetFile = dir.resolve("offsets");
    }

    /** Creates a topic, which the running applications begin to use. */
    void create(String kafka, String topic, int partitions, Map<String, String> configs) {
        Fill.create(kafka, topic, partitions, configs);
        topics.put(topic, partitions);
    }

    void grow(String kafka, String topic, int partitions) {
        try (Admin admin = Fill.admin(kafka)) {
            Fill.get(admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(partitions)))
                    .all());
        }
        Eventually.succeeds(
                Pushes.PATIENCE,
                () -> assertThat(Eventually.ends(kafka, List.of(topic))).hasSize(partitions));
        topics.put(topic, partitions);
    }

    List<String> topics() {
        return Stream.concat(topics.keySet().stream(), STREAMS_TOPICS.stream()).toList();
    }

    /** Starts on the source, after a history with every kind of batch, deleted records, aborted transactions and the gaps of compaction. */
    void start(String source) {
        create(source, PLAIN, 3, Map.of("retention.ms", "864000000", "max.message.bytes", "1000000"));
        create(source, TRANSACTIONAL, 3, Map.of());
        create(source, COMPACTED, 1, Writes.RESTING);
        Fill.create(source, "sales", 2, Map.of());
        Fill.create(source, "totals", 2, Map.of());
        Fill.everyKindOfBatch(source, PLAIN, 3, Seed.random("move"));
        try (Admin admin = Fill.admin(source)) {
            Fill.get(admin.deleteRecords(Map.of(new TopicPartition(PLAIN, 1), RecordsToDelete.beforeOffset(20)))
                    .all());
        }
        Writes.transactions(source, TRANSACTIONAL, 3);
        Writes.compact(source, COMPACTED, "old-");
        // The cleaner rests all the same, and the target's may remove fillers among these young records.
        TopicConfigs.set(source, COMPACTED, Map.of("min.compaction.lag.ms", "0", "min.cleanable.dirty.ratio", "1.0"));
        written.addAll(VisibleRecord.read(source, List.copyOf(topics.keySet())));
        restart(source);
    }

    /** Streams starts without local state. */
    void restart(String bootstrap) {
        streams = StreamsApp.start(bootstrap, "move-" + ++starts);
        producers = producers(bootstrap);
        group = group(bootstrap);
        fileReader = fileReader(bootstrap);
    }

    /** Waits until each application has processed new records. */
    void awaitProgress(String bootstrap) {
        int totals = StreamsApp.totals(bootstrap).size();
        producers.awaitSteps(4);
        int records = written.size();
        Eventually.within(Pushes.PATIENCE).pollInterval(Duration.ofSeconds(2)).untilAsserted(() -> {
            group.awaitSteps(1);
            fileReader.awaitSteps(1);
            assertThat(readByGroup.size()).as("records of the group").isGreaterThanOrEqualTo(records);
            assertThat(readByFile.size()).as("records of the file's consumer").isGreaterThanOrEqualTo(records);
            assertThat(StreamsApp.totals(bootstrap).size()).as("totals").isGreaterThan(totals);
        });
    }

    /** Asserts that each partition of the target has a record that the source gets after this call. */
    ThrowingRunnable copyAdvances(String source, String target) {
        Map<String, Long> ends = Eventually.ends(source, topics());
        return () -> {
            Map<String, Long> copied = Eventually.ends(target, topics());
            assertThat(ends)
                    .allSatisfy((partition, end) -> assertThat(copied.getOrDefault(partition, -1L))
                            .as(partition)
                            .isGreaterThan(end));
        };
    }

    /** The producers stop last, so that the others must continue in the middle of the moved records. */
    void stop() {
        streams.close();
        group.close();
        fileReader.close();
        producers.awaitSteps(6);
        producers.close();
        assertThat(List.of(readByGroup.size(), readByFile.size())).allMatch(read -> read < written.size());
    }

    /** Stops the producers, and lets the others process the rest. Each committed record must then have been processed once. */
    void finishAndAssertExact(String bootstrap) {
        producers.close();
        List<VisibleRecord> expected = sorted(written);
        VisibleRecord.assertSame(VisibleRecord.read(bootstrap, List.copyOf(topics.keySet())), expected);
        Eventually.within(Pushes.PATIENCE)
                .until(() -> Math.min(readByGroup.size(), readByFile.size()) >= expected.size());
        streams.awaitTotals(sums);
        close();
        VisibleRecord.assertSame(sorted(readByGroup), expected);
        VisibleRecord.assertSame(sorted(readByFile), expected);
        assertThat(StreamsApp.totals(bootstrap))
                .containsExactlyInAnyOrderElementsOf(StreamsApp.totalsAfter(steps, SALES_PER_STEP));
    }

    private static List<VisibleRecord> sorted(Queue<VisibleRecord> records) {
        return records.stream().sorted(VisibleRecord.ORDER).toList();
    }

    private Worker producers(String bootstrap) {
        KafkaProducer<byte[], byte[]> plain = Fill.producer(bootstrap, Map.of("compression.type", "lz4"));
        KafkaProducer<byte[], byte[]> transactional =
                Fill.producer(bootstrap, Map.of("transactional.id", "shop", "compression.type", "zstd"));
        transactional.initTransactions();
        return new Worker("producers", () -> produce(plain, transactional), () -> {
            plain.close();
            transactional.close();
        });
    }

    /** Every third transaction is aborted. */
    private void produce(KafkaProducer<byte[], byte[]> plain, KafkaProducer<byte[], byte[]> transactional) {
        steps++;
        transactional.beginTransaction();
        List<VisibleRecord> pending = write(transactional, TRANSACTIONAL);
        topics.keySet().stream()
                .filter(topic -> !topic.equals(TRANSACTIONAL))
                .forEach(topic -> written.addAll(write(plain, topic)));
        StreamsApp.sell(plain, SALES_PER_STEP, sums);
        if (steps % 3 == 0) {
            transactional.abortTransaction();
        } else {
            transactional.commitTransaction();
            written.addAll(pending);
        }
        LockSupport.parkNanos(PAUSE.toNanos());
    }

    /** Writes three records with headers to each partition. Some are tombstones. */
    private List<VisibleRecord> write(KafkaProducer<byte[], byte[]> producer, String topic) {
        List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
        int partitions = topics.get(topic);
        for (int i = 0; i < 3 * partitions; i++) {
            byte[] value = (steps + i) % 11 == 0 ? null : Fill.bytes("record " + i + " of step " + steps);
            ProducerRecord<byte[], byte[]> record =
                    new ProducerRecord<>(topic, i % partitions, Fill.bytes("key-" + (steps + i) % 20), value);
            record.headers().add("step", Fill.bytes("" + steps)).add("none", null);
            records.add(record);
        }
        List<Future<RecordMetadata>> sent = records.stream().map(producer::send).toList();
        return IntStream.range(0, sent.size())
                .mapToObj(i -> visible(records.get(i), Fill.get(sent.get(i))))
                .toList();
    }

    private static VisibleRecord visible(ProducerRecord<byte[], byte[]> record, RecordMetadata stored) {
        return new VisibleRecord(
                new TopicPartition(stored.topic(), stored.partition()),
                stored.offset(),
                stored.timestamp(),
                ByteBuffer.wrap(record.key()),
                record.value() == null ? null : ByteBuffer.wrap(record.value()),
                List.of(record.headers().toArray()));
    }

    private Worker group(String bootstrap) {
        KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(
                bootstrap,
                Map.of("group.id", GROUP, "isolation.level", "read_committed", "metadata.max.age.ms", 2_000));
        consumer.subscribe(Pattern.compile("shop-.*"));
        return new Worker(
                GROUP,
                () -> {
                    if (poll(consumer, readByGroup)) {
                        consumer.commitSync();
                    }
                },
                consumer::close);
    }

    /** It has no group, and fails if a stored offset is outside the log. */
    private Worker fileReader(String bootstrap) {
        KafkaConsumer<byte[], byte[]> consumer =
                Reading.consumer(bootstrap, Map.of("isolation.level", "read_committed", "auto.offset.reset", "none"));
        return new Worker(
                "file-reader",
                () -> {
                    assignFromFile(consumer);
                    if (poll(consumer, readByFile)) {
                        store(consumer);
                    }
                },
                consumer::close);
    }

    private void assignFromFile(KafkaConsumer<byte[], byte[]> consumer) {
        List<TopicPartition> all = new ArrayList<>();
        topics.forEach((topic, count) ->
                IntStream.range(0, count).forEach(number -> all.add(new TopicPartition(topic, number))));
        if (all.size() > consumer.assignment().size()) {
            consumer.assign(all);
            Map<String, Long> stored = new HashMap<>();
            if (Files.exists(offsetFile)) {
                Checkout.read(offsetFile)
                        .lines()
                        .map(line -> line.split(" ", -1))
                        .forEach(words -> stored.put(words[0], Long.parseLong(words[1])));
            }
            consumer.beginningOffsets(all)
                    .forEach((partition, start) ->
                            consumer.seek(partition, stored.getOrDefault(partition.toString(), start)));
        }
    }

    private void store(KafkaConsumer<byte[], byte[]> consumer) {
        try {
            Files.write(
                    offsetFile,
                    consumer.assignment().stream()
                            .map(partition -> partition + " " + consumer.position(partition))
                            .toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean poll(KafkaConsumer<byte[], byte[]> consumer, Queue<VisibleRecord> into) {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(PAUSE);
        records.forEach(record -> into.add(VisibleRecord.of(record)));
        return !records.isEmpty();
    }

    @Override
    @SuppressWarnings("try") // Each is closed, also if another has failed.
    public void close() {
        try (StreamsApp first = streams;
                Worker second = group;
                Worker third = fileReader;
                Worker fourth = producers) {
            streams = null;
        }
    }
}
