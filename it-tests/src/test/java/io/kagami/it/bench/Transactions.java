package io.kagami.it.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * 100 transactional producers on 1,000 partitions, of which one is their input. Each second, each writes a record to five random partitions, and commits
 * the end of the input for a group of its own.
 */
final class Transactions implements AutoCloseable {
    static final String TOPICS = "cut-.*";
    static final String INPUT = "cut-input";

    private static final String OUTPUT = "cut-output";
    private static final int OUTPUT_PARTITIONS = 999;
    private static final int PRODUCERS = 100;
    private static final Duration INPUT_PERIOD = Duration.ofMillis(100);

    /** Each producer writes one value to this many partitions in each period. */
    private record Pace(int partitions, Duration period, int valueBytes) {}

    private final String bootstrap;
    private final byte[] value;
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicLong inputEnd = new AtomicLong();
    private final AtomicLong commits = new AtomicLong();
    private final AtomicReference<Throwable> failure = new AtomicReference<>();
    private volatile Pace pace;
    private volatile boolean closed;

    /** Creates the topics. */
    Transactions(String bootstrap, int recordBytes) throws InterruptedException {
        this.bootstrap = bootstrap;
        value = Payloads.values(recordBytes).get(0);
        pace = new Pace(5, Duration.ofSeconds(1), value.length);
        Payloads.create(
                bootstrap,
                List.of(new NewTopic(INPUT, 1, (short) 1), new NewTopic(OUTPUT, OUTPUT_PARTITIONS, (short) 1)));
    }

    void start() {
        threads.add(new Thread(this::writeInput, "input"));
        IntStream.range(0, PRODUCERS).forEach(id -> threads.add(new Thread(() -> transact(id), "transactions-" + id)));
        for (Thread thread : threads) {
            thread.setUncaughtExceptionHandler((ended, cause) -> failure.compareAndSet(null, cause));
            thread.start();
        }
    }

    private void writeInput() {
        try (KafkaProducer<byte[], byte[]> producer = Payloads.producer(bootstrap, Map.of())) {
            while (!closed) {
                producer.send(new ProducerRecord<>(INPUT, value), (written, refusal) -> {
                    if (refusal == null) {
                        inputEnd.set(written.offset() + 1);
                    } else {
                        failure.compareAndSet(null, refusal);
                    }
                });
                LockSupport.parkNanos(INPUT_PERIOD.toNanos());
            }
        }
    }

    private void transact(int id) {
        String name = "cut-" + id;
        Random random = new Random(id);
        ConsumerGroupMetadata group = group(name);
        try (KafkaProducer<byte[], byte[]> producer = Payloads.producer(
                bootstrap,
                Map.of(
                        "transactional.id",
                        name,
                        "enable.idempotence",
                        true,
                        "batch.size",
                        2 * value.length,
                        "enable.metrics.push",
                        false))) {
            producer.initTransactions();
            while (!closed) {
                Pace now = pace;
                long period = now.period().toNanos();
                LockSupport.parkNanos(Math.floorMod(period * id / PRODUCERS - System.nanoTime(), period));
                byte[] sent = Arrays.copyOf(value, now.valueBytes());
                producer.beginTransaction();
                random.ints(0, OUTPUT_PARTITIONS)
                        .distinct()
                        .limit(now.partitions())
                        .forEach(partition -> producer.send(new ProducerRecord<>(OUTPUT, partition, null, sent)));
                producer.sendOffsetsToTransaction(
                        Map.of(new TopicPartition(INPUT, 0), new OffsetAndMetadata(inputEnd.get())), group);
                producer.commitTransaction();
                commits.incrementAndGet();
            }
        }
    }

    private ConsumerGroupMetadata group(String name) {
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", bootstrap, "group.id", name, "enable.auto.commit", false),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            return consumer.groupMetadata();
        }
    }

    /** From now on, the transactions are fewer, and each has a tiny record in 500 partitions. */
    void widen() {
        pace = new Pace(500, Duration.ofSeconds(8), 1);
    }

    long commits() {
        return commits.get();
    }

    void requireRunning() {
        if (failure.get() != null) {
            throw new IllegalStateException("a producer has failed", failure.get());
        }
    }

    @Override
    public void close() {
        closed = true;
        Wait.until("the producers have ended", Duration.ofMinutes(2), Duration.ofMillis(50), () -> threads.stream()
                .noneMatch(Thread::isAlive));
    }
}
