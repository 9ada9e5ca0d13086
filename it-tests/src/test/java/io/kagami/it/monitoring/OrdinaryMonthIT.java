package io.kagami.it.monitoring;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.ApplicationProcess;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Guide;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.StreamsApp;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

/**
 * A month of intended changes on Kafka, beside a Kafka Streams application, as Prometheus and an operator see it.
 *
 * <p>Time runs ten times as fast: a minute of the alert rules, and of the periodic work of Kagami, Kafka and the application, takes 6 seconds. A day of
 * the calendar takes 6 seconds too, so the rest of each day is left out. Elections and restarts take their real time, so they are ten times as likely to
 * raise an alert as in production.
 */
@FullTier
class OrdinaryMonthIT {
    private static final Duration DAY = Duration.ofSeconds(6);
    private static final Duration KEPT = DAY.multipliedBy(7);
    private static final Map<String, String> TENFOLD = Map.of(
            "log.retention.check.interval.ms", "30000",
            "log.segment.delete.delay.ms", "6000",
            "log.cleaner.backoff.ms", "1500");

    /** The state's log grows with the test's duration. */
    private static final Pattern RECORD_FILE = Pattern.compile("salvage/.*|(?!unchanged|__mirror_state).*\\.log.*");

    private static final String DISKS = "alertname!~\"KagamiDisk(SpaceLow|NearFloor)\"";
    private static final String REPARTITION = "totals-by-shop-repartition";
    private static final int RECORDS = 2_000;
    private static final int RECORD_BYTES = 1_000;
    private static final String REAL_DAY_MS = Long.toString(Duration.ofDays(1).toMillis());

    private static final List<String> UNCHANGED = names("unchanged", 24);
    private static final List<String> DELETED = names("deleted", 10);
    private static final List<String> RECREATED = names("recreated", 4);
    private static final List<String> SHORTENED = names("shortened", 3);
    private static final List<String> COMPACTED = names("compacted", 2);
    /** An addition to the month, so that there is a kept range. */
    private static final String PURGED = "purged";

    /** The latest first, because the application cannot end cleanly without Kafka. */
    private final Deque<AutoCloseable> started = new ArrayDeque<>();

    private SourceKafka kafka;
    private KagamiCluster nodes;
    private Admin admin;
    private ApplicationProcess application;
    private PrometheusProcess prometheus;

    /** Feeds the application. */
    private static final class Shops implements AutoCloseable {
        private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        private final KafkaProducer<byte[], byte[]> producer;
        private final Future<?> sales;

        Shops(String bootstrap) {
            producer = Fill.producer(bootstrap, Map.of());
            sales = timer.scheduleWithFixedDelay(
                    () -> StreamsApp.sell(producer, 4, new HashMap<>()), 0, 500, TimeUnit.MILLISECONDS);
        }

        @Override
        public void close() {
            timer.shutdownNow();
            producer.close(Duration.ZERO);
        }
    }

    private static List<String> names(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + "-" + i).toList();
    }

    @Test
    void onlyRecreatedTopicsNeedAnOperator() throws Exception {
        PrometheusProcess.assumeInstalled("a month of intended changes");
        start();
        Shops shops = started(new Shops(kafka.bootstrap()));
        fill(UNCHANGED);
        Eventually.succeeds(
                SOON, () -> assertThat(logStart(nodes.admin(), REPARTITION)).isPositive());
        awaitReady();
        List<Long> former = diskBytes();
        prometheus = started(PrometheusProcess.tenfold(nodes.ids().stream()
                .map(nodes::node)
                .map(PrometheusProcess::target)
                .toList()));
        Eventually.succeeds(SOON, () -> assertThat(prometheus.query("sum(up)")).containsExactly(3.0));

        List<String> changing = Stream.of(DELETED, RECREATED, SHORTENED, COMPACTED, List.of(PURGED))
                .flatMap(List::stream)
                .toList();
        fill(changing);
        awaitReady();
        long added = (long) changing.size() * RECORDS * RECORD_BYTES;
        List<Long> filled = diskBytes();
        assertThat(largeFiles()).hasSize(3 * changing.size());
        assertThat(growth(former, filled)).allSatisfy(bytes -> assertThat(bytes).isGreaterThan(added));

        for (int day = 1; day <= 30; day++) {
            long end = System.nanoTime() + DAY.toNanos();
            Announce.say("Day " + day + ": "
                    + prometheus.labels("count by (alertname) (ALERTS{alertstate=\"firing\"})", "alertname"));
            change(day);
            writeToCompactedTopics();
            Eventually.within(SOON).until(() -> System.nanoTime() >= end);
        }
        long purgedBefore = logStart(nodes.admin(), REPARTITION);
        Eventually.within(KEPT.plus(SOON))
                .until(() -> prometheus.query("ALERTS{" + DISKS + "}").isEmpty()
                        && prometheus.query("sum(kagami_mirror_kept_items) > 0").isEmpty());
        Eventually.succeeds(SOON, () -> assertThat(largeFiles()).isEmpty());
        // The application's topics and Kagami's own logs have grown meanwhile.
        assertThat(growth(former, diskBytes()))
                .allSatisfy(bytes -> assertThat(bytes).isLessThan(added / 10));
        Announce.say("Bytes on the disks: " + former + " before, " + filled + " with the changing topics, "
                + diskBytes() + " after");
        Eventually.succeeds(
                SOON, () -> assertThat(logStart(nodes.admin(), REPARTITION)).isGreaterThan(purgedBefore));
        application.requireAlive();
        assertThat(shops.sales).isNotDone();

        Announce.say("Pending or firing at some time: "
                + prometheus.labels("count by (alertname) (count_over_time(ALERTS[1h]))", "alertname"));
        assertNothingIsLeft();
        assertThat(fired("critical")).isEmpty();
        assertThat(fired("warning"))
                .contains(
                        "KagamiSourceTopicDeleted",
                        "KagamiRecreatedTopicKept",
                        "KagamiConfigHeld",
                        "KagamiUnreadRecordsDeleted",
                        "KagamiKeptRecordsExpiring")
                .isSubsetOf(
                        "KagamiSourceTopicDeleted",
                        "KagamiRecreatedTopicKept",
                        "KagamiConfigHeld",
                        "KagamiUnreadRecordsDeleted",
                        "KagamiKeptRecordsExpiring",
                        "KagamiNodeDown");

        RECREATED.forEach(topic -> RawComparer.assertIdentical(kafka.bootstrap(), nodes.bootstrap(), topic));
        assertThat(Fill.get(nodes.admin().listTopics().names()))
                .containsExactlyInAnyOrderElementsOf(Fill.get(admin.listTopics().names()))
                .doesNotContainAnyElementsOf(DELETED)
                .contains("totals-total-changelog");
    }

    private <T extends AutoCloseable> T started(T part) {
        started.push(part);
        return part;
    }

    @AfterEach
    void stop() {
        Assertions.assertAll(started.stream().map(part -> part::close));
    }

    private void start() {
        Map<String, String> source = new HashMap<>(TENFOLD);
        source.put("auto.create.topics.enable", "false");
        kafka = started(SourceKafka.start("month", new SourceKafka.Spec(Sources.NEWEST, 1, source, "512m")));
        admin = started(Fill.admin(kafka.bootstrap()));

        Fill.create(
                kafka.bootstrap(), List.of(new NewTopic("sales", 2, (short) 1), new NewTopic("totals", 2, (short) 1)));
        application = started(StreamsApp.process(
                ClientProperties.of("bootstrap.servers", kafka.bootstrap())
                        .with("repartition.purge.interval.ms", "3000"),
                "month"));

        Map<String, String> config = new HashMap<>(TENFOLD);
        config.putAll(Map.of(
                "default.replication.factor", "3",
                "min.insync.replicas", "2",
                "mirror.metadata.refresh.interval.ms", "6000",
                "leader.imbalance.check.interval.seconds", "30"));
        nodes = started(KagamiCluster.stopped("month", 3, config));
        nodes.ids().forEach(id -> nodes.node(id).asShipped());
        nodes.start();
        nodes.awaitBrokers();
        nodes.node(1)
                .createMirror("prod", kafka.bootstrap(), "topics.include=.*", "kept.retention.ms=" + KEPT.toMillis());
    }

    /** Each topic gets records of three days ago, and one of today in a further segment. A group has read them, except those of {@link #PURGED}. */
    private void fill(List<String> topics) {
        Fill.create(
                kafka.bootstrap(),
                topics.stream()
                        .map(topic -> new NewTopic(topic, 1, (short) 1).configs(Map.of("segment.ms", REAL_DAY_MS)))
                        .toList());
        long then = System.currentTimeMillis() - Duration.ofDays(3).toMillis();
        Map<TopicPartition, OffsetAndMetadata> read = new HashMap<>();
        try (var producer = Fill.producer(kafka.bootstrap(), Map.of())) {
            for (String topic : topics) {
                for (int i = 0; i < RECORDS; i++) {
                    var unused = producer.send(
                            new ProducerRecord<>(topic, 0, then, Fill.bytes("key-" + i % 5), new byte[RECORD_BYTES]));
                }
                producer.flush();
                Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes("key-0"), Fill.bytes("today"))));
                read.put(new TopicPartition(topic, 0), new OffsetAndMetadata(topic.equals(PURGED) ? 0 : RECORDS + 1));
            }
        }
        Fill.get(admin.alterConsumerGroupOffsets("billing", read).all());
        Eventually.mirrored(SOON, kafka.bootstrap(), nodes.bootstrap(), topics);
    }

    private void change(int day) {
        if (day % 3 == 1) {
            delete(DELETED.get(day / 3));
        }
        switch (day) {
            case 2 -> alter(SHORTENED.get(0), "retention.ms", REAL_DAY_MS);
            case 3 -> recreate(RECREATED.get(0));
            case 5 -> alter(COMPACTED.get(0), "cleanup.policy", "compact");
            case 6 ->
                Fill.get(admin.deleteRecords(
                                Map.of(new TopicPartition(PURGED, 0), RecordsToDelete.beforeOffset(RECORDS)))
                        .all());
            case 8 -> restart(coordinator(), false);
            case 11 -> recreate(RECREATED.get(1));
            case 12 -> alter(SHORTENED.get(1), "retention.ms", REAL_DAY_MS);
            // Kagami sees this topic as deleted first.
            case 14 -> delete(RECREATED.get(2));
            case 15 -> alter(COMPACTED.get(1), "cleanup.policy", "compact");
            case 17 -> createAgain(RECREATED.get(2));
            case 20 -> alter(SHORTENED.get(2), "retention.ms", REAL_DAY_MS);
            case 23 -> restart(nodes.leader(REPARTITION, 0), true);
            case 26 -> recreate(RECREATED.get(3));
            case 9, 29 -> Guide.run("kagami mirrors kept prod", nodes.bootstrap());
            default -> {}
        }
    }

    /** They stay in use. After its restart, a follower compacts a mirror partition only when it has received a record. */
    private void writeToCompactedTopics() {
        try (var producer = Fill.producer(kafka.bootstrap(), Map.of())) {
            COMPACTED.forEach(topic ->
                    Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes("key-0"), Fill.bytes("today")))));
        }
    }

    private void delete(String topic) {
        Fill.get(admin.deleteTopics(List.of(topic)).all());
    }

    private void recreate(String topic) {
        delete(topic);
        createAgain(topic);
    }

    private void createAgain(String topic) {
        Eventually.succeeds(SOON, () -> Fill.create(kafka.bootstrap(), topic, 2, Map.of()));
        Fill.one(kafka.bootstrap(), topic);
    }

    private void alter(String topic, String key, String value) {
        AlterConfigOp set = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        Fill.get(admin.incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(set)))
                .all());
    }

    private int coordinator() {
        String state = "__mirror_state";
        return nodes.leader(
                state, Math.floorMod("prod".hashCode(), nodes.partitions(state).size()));
    }

    private void restart(int id, boolean crash) {
        if (crash) {
            nodes.node(id).kill9();
        } else {
            nodes.node(id).sigterm();
        }
        nodes.start();
    }

    private void awaitReady() {
        Eventually.succeeds(SOON, () -> nodes.node(1).mirrors("check", "prod").ok());
    }

    private void assertNothingIsLeft() throws InterruptedException {
        Guide.run(
                "kagami mirrors kept prod; kagami ledger --mirror prod; kagami mirrors check prod", nodes.bootstrap());
        Map<?, ?> kept = (Map<?, ?>) JsonText.read(
                nodes.node(2).mirrors("kept", "prod", "--json").ok().out());
        assertThat((List<?>) kept.get("items")).isEmpty();
        assertThat(prometheus.query("sum(kagami_mirror_ledger_unacknowledged_entries)"))
                .containsExactly(0.0);
        assertThat(prometheus.query("ALERTS{" + DISKS + "}")).isEmpty();
        assertThat(prometheus
                        .query("max(max_over_time(kagami_mirror_kept_bytes{cause=\"UNREAD_DELETED\"}[1h]))")
                        .get(0))
                .as("bytes that were in kept ranges")
                .isGreaterThan(RECORDS * RECORD_BYTES);
    }

    /** The names of the alerts that have fired at any time. The disk of the test machine may really be low on space. */
    private List<String> fired(String severity) throws InterruptedException {
        return prometheus.labels(
                "count by (alertname) (count_over_time(ALERTS{alertstate=\"firing\", severity=\"" + severity + "\", "
                        + DISKS + "}[1h]))",
                "alertname");
    }

    private static long logStart(Admin cluster, String topic) {
        TopicPartition partition = new TopicPartition(topic, 0);
        return Fill.get(cluster.listOffsets(Map.of(partition, OffsetSpec.earliest()))
                        .partitionResult(partition))
                .offset();
    }

    /** The segments and salvage files that could hold the records of a changed topic. */
    private List<Path> largeFiles() throws IOException {
        List<Path> large = new ArrayList<>();
        for (int id : nodes.ids()) {
            Path data = nodes.node(id).data();
            try (Stream<Path> files = Files.find(
                    data, Integer.MAX_VALUE, (file, attributes) -> attributes.size() > RECORDS * RECORD_BYTES / 2)) {
                files.filter(file -> RECORD_FILE
                                .matcher(data.relativize(file).toString())
                                .matches())
                        .forEach(large::add);
            }
        }
        return large;
    }

    /** Counts allocated blocks, because index files are sparse. */
    private List<Long> diskBytes() {
        return nodes.ids().stream()
                // du fails if a file is deleted while it runs.
                .map(id -> Eventually.within(SOON)
                        .until(
                                () -> Cli.run(
                                        "du",
                                        List.of("-sk", nodes.node(id).data().toString())),
                                du -> du.exitCode() == 0))
                .map(du -> 1024 * Long.parseLong(du.out().substring(0, du.out().indexOf('\t'))))
                .toList();
    }

    private static List<Long> growth(List<Long> before, List<Long> after) {
        return IntStream.range(0, before.size())
                .mapToObj(i -> after.get(i) - before.get(i))
                .toList();
    }
}
