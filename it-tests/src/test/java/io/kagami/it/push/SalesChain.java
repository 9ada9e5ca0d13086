package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.Reading;
import io.kagami.it.support.StreamsApp;
import io.kagami.it.support.security.ClientProperties;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.junit.jupiter.api.Assertions;

/** A producer of sales, the exactly-once Streams application that adds them up, and groups that read both topics. Each starts and stops by itself. */
final class SalesChain implements AutoCloseable {
    static final String SALES = "sales";
    static final String TOTALS = "totals";
    static final String STREAMS_GROUP = "totals";

    /** The addresses of a cluster: one for the applications, and one that needs no login. */
    record Cluster(ClientProperties client, String plaintext) {}

    private static final List<String> READ = List.of(SALES, TOTALS);
    private static final Duration PAUSE = Duration.ofMillis(300);
    private static final int SALES_PER_STEP = 5;

    private final Map<String, Long> sums = new HashMap<>();
    private final AtomicInteger steps = new AtomicInteger();
    private final Map<String, Queue<VisibleRecord>> received = new HashMap<>();
    private final Map<String, Worker> groups = new HashMap<>();
    private Worker producer;
    private StreamsApp streams;
    private int streamsStarts;

    void startProducer(Cluster cluster) {
        KafkaProducer<byte[], byte[]> tills =
                Fill.producer(cluster.client().address(), cluster.client().configs());
        producer = new Worker(
                "tills",
                () -> {
                    StreamsApp.sell(tills, SALES_PER_STEP, sums);
                    steps.incrementAndGet();
                    LockSupport.parkNanos(PAUSE.toNanos());
                },
                tills::close);
    }

    void stopProducer() {
        producer.close();
    }

    /** It starts without local state. */
    void startStreams(Cluster cluster) {
        // Its default would commit ten times a second, which takes six brokers most of a small machine.
        streams = StreamsApp.start(
                cluster.client().with("commit.interval.ms", "500"), cluster.plaintext(), "chain-" + ++streamsStarts);
    }

    /** Kafka Streams does not leave its group, so this spares the wait for its session's end. */
    void stopStreams(Cluster cluster) {
        streams.close();
        try (Admin admin = Fill.admin(cluster.plaintext())) {
            Fill.get(admin.removeMembersFromConsumerGroup(STREAMS_GROUP, new RemoveMembersFromConsumerGroupOptions())
                    .all());
        }
    }

    /** After its first start, a group fails unless it finds its offsets. */
    void startGroup(String group, Cluster cluster) {
        ClientProperties client = cluster.client()
                .with("group.id", group)
                .with("isolation.level", "read_committed")
                .with("auto.offset.reset", received.containsKey(group) ? "none" : "earliest");
        Queue<VisibleRecord> records = received.computeIfAbsent(group, first -> new ConcurrentLinkedQueue<>());
        KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(client.address(), client.configs());
        consumer.subscribe(READ);
        groups.put(
                group,
                new Worker(
                        group,
                        () -> {
                            ConsumerRecords<byte[], byte[]> polled = consumer.poll(PAUSE);
                            polled.forEach(record -> records.add(VisibleRecord.of(record)));
                            if (!polled.isEmpty()) {
                                consumer.commitSync();
                                LockSupport.parkNanos(PAUSE.toNanos());
                            }
                        },
                        consumer::close));
    }

    /** The producer continues, so the group stops in the middle of its topics. */
    void stopGroup(String group) {
        groups.remove(group).close();
    }

    /** Waits until new sales have passed through the whole chain. */
    void awaitProgress() {
        producer.awaitSteps(3);
        awaitGroups();
    }

    private void awaitGroups() {
        int sales = steps.get() * SALES_PER_STEP;
        Eventually.within(Pushes.PATIENCE)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> groups.forEach((group, worker) -> {
                    worker.awaitSteps(1);
                    for (String topic : READ) {
                        assertThat(received.get(group).stream()
                                        .filter(record ->
                                                record.partition().topic().equals(topic))
                                        .count())
                                .as("records of %s that %s has", topic, group)
                                .isGreaterThanOrEqualTo(sales);
                    }
                }));
    }

    /** Stops the producer, and lets the others process the rest. Each sale must then have one total on every cluster, and each group must have got both once. */
    void finishAndAssertExact(List<Cluster> clusters) {
        stopProducer();
        awaitGroups();
        close();
        for (Cluster cluster : clusters) {
            assertThat(StreamsApp.totals(cluster.plaintext()))
                    .containsExactlyInAnyOrderElementsOf(StreamsApp.totalsAfter(steps.get(), SALES_PER_STEP));
            List<VisibleRecord> stored = VisibleRecord.read(cluster.plaintext(), READ);
            assertThat(stored).hasSize(READ.size() * SALES_PER_STEP * steps.get());
            // The sort is stable, and leaves each partition in the order of its delivery.
            received.values()
                    .forEach(records -> VisibleRecord.assertSame(
                            records.stream()
                                    .sorted(Comparator.comparing(
                                            record -> record.partition().toString()))
                                    .toList(),
                            stored));
        }
    }

    @Override
    public void close() {
        Assertions.assertAll(Stream.<AutoCloseable>concat(Stream.of(producer, streams), groups.values().stream())
                .filter(Objects::nonNull)
                .map(part -> part::close));
    }
}
