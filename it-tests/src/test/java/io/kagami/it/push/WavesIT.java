package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.security.ClientProperties;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Applications move one at a time between two Kafkas, beside a process with {@code --follow}. */
@FullTier
class WavesIT {
    private static final Duration POLL = Duration.ofMillis(300);
    private static final String ORDERS = "waves-orders";
    private static final String ENRICHED = "waves-enriched";
    private static final String JOBS = "waves-jobs";
    private static final String BILLING = "waves-billing";
    private static final String ENRICHER = "waves-enricher";
    private static final String WORKERS = "waves-workers";
    private static final String SESSION_TIMEOUT = "consumer.session.timeout.ms";

    private static SourceKafka source;
    private static SourceKafka target;

    private final String from = source.bootstrap();
    private final String to = target.bootstrap();
    private final List<AutoCloseable> started = new ArrayList<>();
    private final Queue<VisibleRecord> billed = new ConcurrentLinkedQueue<>();
    private MoveRun move;
    private Follower follower;

    @BeforeAll
    static void startKafkas() {
        source = SourceKafka.start("waves-source", SourceKafka.Spec.of(Sources.NEWEST));
        target = SourceKafka.start("waves-target", SourceKafka.Spec.of(Sources.NEWEST));
    }

    @AfterAll
    @SuppressWarnings("try") // Each is closed, unless it has not started.
    static void stopKafkas() {
        try (SourceKafka first = source;
                SourceKafka second = target) {
            source = null;
        }
    }

    @AfterEach
    void stop() {
        Assertions.assertAll(started.reversed().stream().map(part -> part::close));
    }

    @Test
    void aChainOfApplicationsMovesInWavesUnderLoad() throws IOException {
        Fill.create(from, ORDERS, 2, Map.of());
        Fill.create(from, ENRICHED, 2, Map.of());
        SteadyLoad load = started(new SteadyLoad(ClientProperties.of("bootstrap.servers", from), ORDERS, 2, 100));
        configure(BILLING, SESSION_TIMEOUT, "50000");
        Worker billing = billing(from);
        Worker enricher = enricher(from);
        awaitApplications(from);
        begin(ORDERS + "," + ENRICHED);
        assertThat(follower.groups("writes").get(ENRICHER)).isEqualTo(List.of(ENRICHED));

        billing.close();
        load.awaitProgress();
        assertThat(move.run("--finish", "--groups", BILLING).finished().json().get("movedGroups"))
                .isEqualTo(List.of(BILLING));
        assertThat(config(BILLING, SESSION_TIMEOUT)).isEqualTo("50000");
        billing = billing(to);
        awaitApplications(from);
        awaitMetric("kagami_move_readers{topic=\"" + ORDERS + "\"}", 1);

        follower.kill9();
        assertThat(follower.status().get("followed")).isEqualTo(false);
        follower.start();
        awaitApplications(from);

        enricher.close();
        assertThat(move.run("--finish", "--groups", ENRICHER).failed()).containsExactly("APPLICATION_SPLIT");
        assertThat(move.run("--finish", "--topics", ENRICHED).failed()).containsExactly("APPLICATION_SPLIT");
        assertThat(MoveRun.committed(to, ENRICHER)).isEmpty();
        move.run("--finish", "--groups", ENRICHER, "--topics", ENRICHED).finished();
        MoveRun.assertMoved(from, to, ENRICHED);
        enricher = enricher(to);
        awaitApplications(to);
        assertThat(follower.groups("cluster")).isEqualTo(Map.of(BILLING, "TARGET", ENRICHER, "TARGET"));

        load.stopAndVerify();
        move.run("--finish").finished();
        MoveRun.assertMoved(from, to, ORDERS);
        Fill.batches(to, ORDERS, 2, 1);
        awaitApplications(to);
        billing.close();
        enricher.close();

        List<VisibleRecord> orders = VisibleRecord.read(to, List.of(ORDERS));
        VisibleRecord.assertSame(billed.stream().sorted(VisibleRecord.ORDER).toList(), orders);
        assertThat(VisibleRecord.read(to, List.of(ENRICHED)))
                .map(VisibleRecord::value)
                .isEqualTo(orders.stream()
                        .map(order -> ByteBuffer.wrap(Fill.bytes(order.position())))
                        .toList());
        follower.status();
    }

    @Test
    void aShareGroupMovesFirstAndALateWriteIsReported() throws IOException {
        Fill.create(from, JOBS, 1, Map.of());
        Fill.batches(from, JOBS, 1, 4);
        configure(WORKERS, "share.auto.offset.reset", "earliest");
        assertThat(work(from, 19)).isEqualTo(offsets(0, 19));
        begin(JOBS);
        Fill.batches(from, JOBS, 1, 2);

        move.run("--finish", "--groups", WORKERS).finished();

        assertThat(config(WORKERS, "share.auto.offset.reset")).isEqualTo("earliest");
        Fill.batches(from, JOBS, 1, 2);
        assertThat(work(to, 39)).isEqualTo(offsets(20, 39));
        move.run("--finish").finished();
        Fill.batches(to, JOBS, 1, 1);
        assertThat(work(to, 44)).isEqualTo(offsets(40, 44));
        follower.status();

        Fill.one(from, JOBS);

        awaitMetric("kagami_move_problems{code=\"SOURCE_CHANGED\"}", 1);
        follower.metrics().assertDocumented();
        assertThat(move.run("--status").is(1, "STATUS").values("errors", "code"))
                .containsExactly("SOURCE_CHANGED");
    }

    private <T extends AutoCloseable> T started(T part) {
        started.add(part);
        return part;
    }

    private void begin(String topics) throws IOException {
        move = MoveRun.fresh("waves-" + topics.replaceAll("\\W", ""));
        follower = started(new Follower(move));
        follower.start("--from", from, "--to", to, "--topics", topics, "--yes");
    }

    private void awaitMetric(String series, double value) {
        follower.await(() -> assertThat(follower.metrics().value(series)).hasValue(value));
    }

    /** Waits until both have processed what the source has now, and what the enricher's cluster has. */
    private void awaitApplications(String ofEnricher) {
        Eventually.succeeds(Pushes.PATIENCE, () -> assertThat(orders(from)).isPositive());
        long orders = Math.max(orders(from), orders(ofEnricher));
        Eventually.within(Pushes.PATIENCE).pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
            assertThat((long) billed.size()).as("billed orders").isGreaterThanOrEqualTo(orders);
            assertThat(MoveRun.committed(ofEnricher, ENRICHER).values().stream()
                            .mapToLong(offset -> offset.offset())
                            .sum())
                    .as("enriched orders")
                    .isGreaterThanOrEqualTo(orders);
        });
    }

    private static long orders(String kafka) {
        return Eventually.ends(kafka, List.of(ORDERS)).values().stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    /** On the target, it fails unless it finds its offsets. */
    private KafkaConsumer<byte[], byte[]> subscribe(String kafka, String group, String protocol) {
        KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(
                kafka,
                Map.of(
                        "group.id",
                        group,
                        "group.protocol",
                        protocol,
                        "auto.offset.reset",
                        kafka.equals(to) ? "none" : "earliest"));
        consumer.subscribe(List.of(ORDERS));
        return consumer;
    }

    private Worker billing(String kafka) {
        KafkaConsumer<byte[], byte[]> consumer = subscribe(kafka, BILLING, "consumer");
        return started(new Worker(
                BILLING,
                () -> {
                    consumer.poll(POLL).forEach(record -> billed.add(VisibleRecord.of(record)));
                    consumer.commitSync();
                },
                consumer::close));
    }

    /** Writes the position of each order exactly once. Only the offsets topic joins its transactional ID to its group. */
    private Worker enricher(String kafka) {
        KafkaConsumer<byte[], byte[]> consumer = subscribe(kafka, ENRICHER, "classic");
        KafkaProducer<byte[], byte[]> producer = Fill.producer(kafka, Map.of("transactional.id", "host-7"));
        producer.initTransactions();
        return started(new Worker(
                ENRICHER,
                () -> {
                    ConsumerRecords<byte[], byte[]> orders = consumer.poll(POLL);
                    if (!orders.isEmpty()) {
                        producer.beginTransaction();
                        orders.forEach(order -> producer.send(new ProducerRecord<>(
                                ENRICHED,
                                order.partition(),
                                null,
                                Fill.bytes(VisibleRecord.of(order).position()))));
                        producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
                        producer.commitTransaction();
                    }
                },
                () -> {
                    producer.close();
                    consumer.close();
                }));
    }

    /** Returns the offsets that a new member of the share group gets until it has this one. */
    private static List<Long> work(String kafka, long last) {
        List<Long> offsets = new ArrayList<>();
        try (KafkaShareConsumer<byte[], byte[]> consumer = new KafkaShareConsumer<>(
                Map.of("bootstrap.servers", kafka, "group.id", WORKERS),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(JOBS));
            Eventually.within(Pushes.PATIENCE).pollInSameThread().until(() -> {
                consumer.poll(POLL).forEach(job -> offsets.add(job.offset()));
                return offsets.contains(last);
            });
            consumer.commitSync();
        }
        return offsets;
    }

    private static List<Long> offsets(long first, long last) {
        return LongStream.rangeClosed(first, last).boxed().toList();
    }

    /** On the source. */
    private void configure(String group, String key, String value) {
        Collection<AlterConfigOp> change =
                List.of(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET));
        try (Admin admin = Fill.admin(from)) {
            Fill.get(admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), change))
                    .all());
        }
    }

    /** On the target. */
    private String config(String group, String key) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        try (Admin admin = Fill.admin(to)) {
            return Fill.get(admin.describeConfigs(List.of(resource)).all())
                    .get(resource)
                    .get(key)
                    .value();
        }
    }
}
