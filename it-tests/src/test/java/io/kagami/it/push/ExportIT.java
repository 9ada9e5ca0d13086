package io.kagami.it.push;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Follows docs/mirror/failback.md#export from three Kagami nodes to three Kafka brokers. */
@FullTier
class ExportIT {
    private static final long START = 100_000_000_000L;

    /** More than a segment can span. */
    private static final long GAP = 5_000_000_000L;

    private static final List<String> TOPICS = List.of("orders", "sparse");
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final TopicPartition EMPTY = new TopicPartition("orders", 1);
    private static final TopicPartition SPARSE = new TopicPartition("sparse", 0);
    private static final List<TopicPartition> PARTITIONS = List.of(ORDERS, EMPTY, SPARSE);

    private final Path export = TestDirs.fresh("export-files");

    @AutoClose
    private ForkedKafka kafka;

    @AutoClose
    private KagamiCluster kagami;

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void anExportFromAHighOffsetLoadsReplicatesAndIsContinuedByAPush() throws IOException {
        kafka = ForkedKafka.start(new ForkedKafka.Options(
                Sources.NEWEST,
                3,
                TestDirs.fresh("export-kafka"),
                Map.of("auto.create.topics.enable", "false", "log.cleaner.dedupe.buffer.size", "4194304"),
                "256m"));
        kagami = KagamiCluster.start("export", 3, Map.of("default.replication.factor", "3"));
        try (Admin admin = Fill.admin(kafka.bootstrap());
                KafkaProducer<byte[], byte[]> producer = Fill.producer(
                        kagami.bootstrap(), Map.of("transactional.id", "app", "transaction.timeout.ms", 600_000))) {
            migrateHighOffsets(admin);
            producer.initTransactions();
            begin(producer, "committed");
            producer.commitTransaction();
            begin(producer, "aborted");
            producer.abortTransaction();
            begin(producer, "open");
            Fill.get(kagami.admin()
                    .deleteRecords(Map.of(ORDERS, RecordsToDelete.beforeOffset(START + 3)))
                    .all());

            kagami.awaitInSync();
            int killed = kagami.leader("orders", 0);
            kagami.node(killed).kill9();
            cli("storage", "export", export.toString(), "--topics", "all");
            kagami.start();
            assertThat(export.resolve("partitions").toFile().list())
                    .containsExactlyInAnyOrder("orders-0", "orders-1", "sparse-0");

            load();
            assertIdentical(48, 51);
            reassign(admin, List.of(1, 2, 3));
            reassign(admin, List.of(2, 3));
            assertIdentical(48, 51);

            producer.commitTransaction();
            cli("mirrors", "push", "home", "--topics", "orders,sparse", "--yes");
            begin(producer, "pushed");
            producer.commitTransaction();
        }
        cli("mirrors", "handover", "home", "--topics", "orders,sparse", "--yes");
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(kafka.bootstrap(), Map.of())) {
            PARTITIONS.forEach(partition -> send(producer, partition, "home"));
        }
        Eventually.mirrored(SOON, kafka.bootstrap(), kagami.bootstrap(), TOPICS);
        assertIdentical(52, 54);
        cli("mirrors", "verify", "home");
    }

    /** No client can write such offsets, so Kagami mirrors them from prepared files. Kafka's topics are deleted afterwards. */
    private void migrateHighOffsets(Admin admin) throws IOException {
        for (TopicPartition partition : PARTITIONS) {
            Files.createDirectories(segment(partition, START).getParent());
            Files.createFile(segment(partition, START));
        }
        for (Codec codec : Codec.values()) {
            writeSegment(ORDERS, START + 10L * codec.id(), codec);
            writeSegment(SPARSE, START + GAP * (codec.id() + 1), codec);
        }
        Fill.create(
                kafka.bootstrap(),
                List.of(
                        onFirstBroker("orders", 2, Map.of("retention.ms", "-1")),
                        onFirstBroker("sparse", 1, Map.of("cleanup.policy", "compact"))));
        cli("mirrors", "create", "home", "--source", kafka.bootstrap());
        cli("mirrors", "start", "home", "--topics", "orders,sparse");
        Eventually.mirrored(SOON, kafka.bootstrap(), kagami.bootstrap(), TOPICS);
        cli("mirrors", "drain", "home", "--topics", "orders,sparse", "--yes");
        Fill.get(admin.deleteTopics(TOPICS).all());
    }

    private Path segment(TopicPartition partition, long offset) {
        return kafka.dataOf(1).resolve(String.format(Locale.ROOT, "%s/%020d.log", partition, offset));
    }

    private void writeSegment(TopicPartition partition, long offset, Codec codec) throws IOException {
        BatchBuilder batch = new BatchBuilder(codec).baseOffset(offset).leaderEpoch(0);
        for (int i = 0; i < 10; i++) {
            batch.append(1_700_000_000_000L + i, Fill.bytes("key " + (offset + i)), Fill.bytes(codec.name()));
        }
        Files.write(segment(partition, offset), org.apache.kafka.common.utils.Utils.toArray(batch.build()));
    }

    private static NewTopic onFirstBroker(String name, int partitions, Map<String, String> configs) {
        return new NewTopic(
                        name,
                        IntStream.range(0, partitions)
                                .boxed()
                                .collect(Collectors.toMap(each -> each, each -> List.of(1))))
                .configs(configs);
    }

    private static void begin(KafkaProducer<byte[], byte[]> producer, String text) {
        producer.beginTransaction();
        send(producer, ORDERS, text);
        send(producer, SPARSE, text);
    }

    private static void send(KafkaProducer<byte[], byte[]> producer, TopicPartition to, String text) {
        ProducerRecord<byte[], byte[]> record =
                new ProducerRecord<>(to.topic(), to.partition(), Fill.bytes(text), Fill.bytes(text));
        record.headers().add("step", Fill.bytes(text));
        Fill.get(producer.send(record));
    }

    private void load() {
        Map<?, ?> summary = (Map<?, ?>) JsonText.read(Checkout.read(export.resolve("export.json")));
        for (Object each : (List<?>) summary.get("topics")) {
            Map<?, ?> topic = (Map<?, ?>) each;
            Map<String, String> configs = new HashMap<>();
            ((Map<?, ?>) topic.get("configs")).forEach((key, value) -> configs.put((String) key, (String) value));
            Fill.create(
                    kafka.bootstrap(),
                    List.of(onFirstBroker(
                            (String) topic.get("topic"), ((List<?>) topic.get("partitions")).size(), configs)));
        }
        kafka.stop(1);
        String script = Pattern.compile("(?s)```sh\n(for .*?)```")
                .matcher(Checkout.read(Checkout.root().resolve("docs/mirror/failback.md")))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
        Map<String, String> variables =
                Map.of("EXPORT", export.toString(), "LOG_DIR", kafka.dataOf(1).toString());
        assertThat(Cli.run("sh", List.of("-c", script), variables, SOON.toSeconds())
                        .ok()
                        .err())
                .isEmpty();
        kafka.resume(1);
    }

    private static void reassign(Admin admin, List<Integer> brokers) {
        Fill.get(admin.alterPartitionReassignments(PARTITIONS.stream()
                        .collect(Collectors.toMap(
                                each -> each, each -> Optional.of(new NewPartitionReassignment(brokers)))))
                .all());
        Eventually.succeeds(SOON, () -> assertThat(
                        Fill.get(admin.describeTopics(TOPICS).allTopicNames()).values())
                .flatMap(TopicDescription::partitions)
                .allSatisfy(partition ->
                        assertThat(KagamiCluster.ids(partition.isr())).hasSameElementsAs(brokers)));
    }

    /** Each partition adds a line with its start and end offset. */
    private void assertIdentical(int orders, int sparse) {
        Map.of("orders", orders + 2, "sparse", sparse + 1).forEach((topic, lines) -> {
            List<String> expected = Reading.all(kagami.bootstrap(), topic, "read_committed");
            assertThat(expected).hasSize(lines);
            assertThat(Reading.all(kafka.bootstrap(), topic, "read_committed")).isEqualTo(expected);
            assertThat(Reading.all(kafka.bootstrap(), topic, "read_uncommitted"))
                    .isEqualTo(expected);
        });
    }

    private void cli(String... arguments) {
        Cli.kagami(Stream.concat(Stream.of(arguments), Stream.of("--bootstrap-server", kagami.bootstrap()))
                        .toArray(String[]::new))
                .ok();
    }
}
