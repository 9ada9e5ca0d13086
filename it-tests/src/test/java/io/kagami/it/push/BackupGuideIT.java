package io.kagami.it.push;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Guide;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shell runs the commands of the guide against Kafka, a standby of three nodes, and the nodes that it recovers. */
@FullTier
class BackupGuideIT {
    private static final Guide GUIDE = new Guide("docs/operate/backup.md");
    private static final String ORDERS = "orders";
    private static final String OTHER = "clicks";
    private static final List<String> TOPICS = List.of(ORDERS, OTHER);
    private static final TopicPartition SPOILED = new TopicPartition(ORDERS, 0);
    private static final Map<String, String> CONFIGS = Map.of("retention.ms", "2592000000");
    private static final String GROUP = "billing";
    private static final int PARTITIONS = 3;
    private static final int RECORDS = 300;
    private static final long COMMITTED = 120;

    /** The time in which synced offsets become covered. */
    private static final long COVERED_MS = 5_000;

    @TempDir
    private static Path shared;

    @AutoClose
    private SourceKafka kafka;

    @AutoClose
    private Admin admin;

    @AutoClose
    private KagamiCluster standby;

    @AutoClose
    private Pushes mirror;

    private Path bucket;
    private Path keyFile;
    private Instant beforeMistake;

    @Test
    void theEarlierStateReturnsToKafkaWhileTheStandbyKeepsMirroring() throws IOException {
        startStandby();
        List<VisibleRecord> earlier = orders(kafka.bootstrap());
        awaitPoint(standby.admin());
        beforeMistake = Instant.now();

        write(kafka.bootstrap(), ORDERS, "bad");
        List<VisibleRecord> bad = new ArrayList<>(orders(kafka.bootstrap()));
        bad.removeAll(earlier);
        commit(2 * RECORDS);
        Eventually.succeeds(SOON, () -> assertThat(committed(standby.admin())).isEqualTo(2 * RECORDS));
        Fill.get(admin.deleteRecords(Map.of(SPOILED, RecordsToDelete.beforeOffset(200)))
                .all());
        Eventually.succeeds(
                SOON, () -> VisibleRecord.assertSame(orders(standby.bootstrap()), orders(kafka.bootstrap())));

        onStandby("mirrors failover prod --topics orders");
        Fill.get(standby.admin().deleteTopics(List.of(ORDERS)).all());

        try (KagamiProcess recovered = newNode("undo")) {
            follow("Return a topic without the standby", recovered);
            VisibleRecord.assertSame(orders(recovered.bootstrap()), earlier);
            assertThat(salvaged(recovered)).isEqualTo(bad);
        }
        VisibleRecord.assertSame(orders(kafka.bootstrap()), earlier);
        assertThat(committed(admin)).isEqualTo(COMMITTED);
        assertThat(TopicConfigs.read(kafka.bootstrap(), TOPICS).values()).containsOnly(CONFIGS);

        onStandby("mirrors start prod --topics orders");
        onStandby("ledger --mirror prod --topics orders --acknowledge");
        write(kafka.bootstrap(), ORDERS, "after");
        mirror.assertStandby(TOPICS);
        Eventually.succeeds(SOON, () -> {
            assertThat(committed(standby.admin())).isEqualTo(COMMITTED);
            mirror.cli("check").ok();
        });
        awaitPoint(standby.admin());
        drill();
        recoverAndTakeOver();
    }

    private void onStandby(String command) {
        Guide.run("kagami " + command, standby.bootstrap());
    }

    private void drill() {
        List<VisibleRecord> production = orders(kafka.bootstrap());
        try (KagamiProcess recovered = newNode("drill")) {
            follow("Turn on the backup", recovered);
            follow("Run a drill", recovered);
            VisibleRecord.assertSame(orders(recovered.bootstrap()), production);
            write(recovered.bootstrap(), ORDERS, "drill");
            assertThat(orders(recovered.bootstrap())).hasSize(production.size() + PARTITIONS * RECORDS);
            assertThat(recovered.http("/").body()).contains("Frozen");
        }
        VisibleRecord.assertSame(orders(kafka.bootstrap()), production);
        mirror.assertStandby(TOPICS);
    }

    private void recoverAndTakeOver() {
        try (KagamiProcess recovered = newNode("loss")) {
            follow("Recover after a total loss", recovered);
            try (Admin successor = Fill.admin(recovered.bootstrap())) {
                assertThat(committed(successor)).isEqualTo(COMMITTED);
                awaitPoint(successor);
            }
        }
    }

    private void startStandby() throws IOException {
        kafka = SourceKafka.start("backup-guide", new SourceKafka.Spec(Sources.NEWEST, 1, Sources.PROPERTIES, "512m"));
        admin = Fill.admin(kafka.bootstrap());
        for (String topic : TOPICS) {
            Fill.create(kafka.bootstrap(), topic, PARTITIONS, CONFIGS);
            write(kafka.bootstrap(), topic, "good");
        }
        commit(COMMITTED);
        bucket = Files.createDirectory(shared.resolve("bucket"));
        keyFile = Files.writeString(
                shared.resolve("key"), Base64.getEncoder().encodeToString(Fill.bytes("k".repeat(32))));
        Files.setPosixFilePermissions(keyFile, PosixFilePermissions.fromString("rw-------"));
        Map<String, String> config = nodeConfig();
        config.putAll(Map.of(
                "mirror.secrets.key.file",
                keyFile.toString(),
                "default.replication.factor",
                "3",
                "min.insync.replicas",
                "2",
                "offsets.topic.num.partitions",
                "3",
                "mirror.state.topic.num.partitions",
                "3"));
        standby = KagamiCluster.start("backup-guide", 3, config);
        standby.awaitBrokers();
        mirror = new Pushes("prod", standby.node(1).bootstrap(), kafka.bootstrap(), TOPICS);
        mirror.mirror();
        Eventually.succeeds(SOON, () -> assertThat(committed(standby.admin())).isEqualTo(COMMITTED));
    }

    private Map<String, String> nodeConfig() {
        Map<String, String> config = new HashMap<>(Pushes.KAGAMI_CONFIG);
        config.putAll(Map.of("bucket.url", bucket.toUri().toString(), "bucket.interval.ms", "1000"));
        return config;
    }

    private KagamiProcess newNode(String name) {
        return KagamiProcess.stopped("backup-guide-" + name, nodeConfig());
    }

    private void awaitPoint(Admin cluster) {
        String clusterId = Fill.get(cluster.describeCluster().clusterId());
        long afterMs = System.currentTimeMillis() + COVERED_MS;
        Eventually.succeeds(SOON, () -> {
            try (Stream<Path> files = Files.walk(bucket)) {
                assertThat(files.flatMap(
                                file -> PointKey.parse(bucket.relativize(file).toString()).stream()))
                        .anyMatch(point ->
                                point.prefix().startsWith(clusterId) && point.complete() && point.timeMs() > afterMs);
            }
        });
    }

    /** After each command, the standby must mirror new records of the other topic. */
    private void follow(String section, KagamiProcess recovered) {
        for (String line : GUIDE.code(section, "sh")) {
            if (line.startsWith("kagami server")) {
                recovered.start();
            } else {
                Guide.run(
                        line.replace(
                                        "kagami.properties",
                                        standby.node(1).configFile().toString())
                                .replace(
                                        "recovered.properties",
                                        recovered.configFile().toString())
                                .replace("mirror-secrets.key", keyFile.toString())
                                .replace("2h ago", beforeMistake.toString())
                                .replace("bucket take-over", "bucket take-over --yes")
                                .replace("recovered:9092", recovered.bootstrap()),
                        recovered.bootstrap());
            }
            write(kafka.bootstrap(), OTHER, "meanwhile");
            Eventually.mirrored(SOON, kafka.bootstrap(), standby.bootstrap(), List.of(OTHER));
        }
    }

    private static List<VisibleRecord> salvaged(KagamiProcess node) {
        try (Operator operator = new Operator(node.bootstrap())) {
            return Pushes.salvaged(operator.ledger(ORDERS), operator);
        }
    }

    private static List<VisibleRecord> orders(String bootstrap) {
        return VisibleRecord.read(bootstrap, List.of(ORDERS));
    }

    private static void write(String bootstrap, String topic, String label) {
        try (var producer = Fill.producer(bootstrap, Map.of())) {
            IntStream.range(0, PARTITIONS * RECORDS)
                    .mapToObj(i -> producer.send(
                            new ProducerRecord<>(topic, i % PARTITIONS, Fill.bytes("key" + i), Fill.bytes(label + i))))
                    .toList()
                    .forEach(sent -> assertThat(sent).succeedsWithin(SOON));
        }
    }

    private void commit(long offset) {
        Fill.get(admin.alterConsumerGroupOffsets(GROUP, Map.of(SPOILED, new OffsetAndMetadata(offset)))
                .all());
    }

    private static long committed(Admin cluster) {
        OffsetAndMetadata found = Fill.get(
                        cluster.listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata())
                .get(SPOILED);
        return found == null ? -1 : found.offset();
    }
}
