package io.kagami.it.push;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Guide;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A shell runs the commands of the guide against three nodes and Kafka, where each of four topics has suffered another mistake. */
@FullTier
class UndoGuideIT {
    private static final Guide GUIDE = new Guide("docs/mirror/undo.md");
    private static final String DELETED = "deleted";
    private static final String RECREATED = "recreated";
    private static final String RETENTION = "retention";
    private static final String POLICY = "policy";
    private static final List<String> TOPICS = List.of(DELETED, RECREATED, RETENTION, POLICY);
    private static final Map<String, String> CONFIGS = Map.of("retention.ms", "2592000000", "segment.ms", "1000");
    private static final String GROUP = "billing";
    private static final int PARTITIONS = 3;
    private static final int RECORDS = 300;
    private static final long COMMITTED = 120;

    @AutoClose
    private SourceKafka kafka;

    @AutoClose
    private Admin admin;

    @AutoClose
    private KagamiCluster nodes;

    @AutoClose
    private Pushes mirror;

    /** The records that must return at their offsets. */
    private final List<VisibleRecord> kept = new ArrayList<>();

    @Test
    void allRecordsConfigsAndGroupOffsetsReturnToKafka() {
        startStandby();
        List<VisibleRecord> newer = makeMistakes();

        TopicConfigs.set(kafka.bootstrap(), RETENTION, CONFIGS);
        AlterConfigOp revert = new AlterConfigOp(new ConfigEntry("cleanup.policy", null), AlterConfigOp.OpType.DELETE);
        Fill.get(admin.incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.TOPIC, POLICY), List.of(revert)))
                .all());
        follow("2. Fail over");
        TOPICS.forEach(topic -> kept.addAll(write(nodes.bootstrap(), topic, "on Kagami", 5, 5)));
        follow("3. Push");
        follow("4. Append the newer records", List.of(RECREATED));
        mirror.awaitPushed();
        follow("5. Hand over");

        List<VisibleRecord> returned = new ArrayList<>(VisibleRecord.read(kafka.bootstrap(), TOPICS));
        assertThat(returned).containsAll(kept);
        returned.removeAll(kept);
        assertThat(withoutOffsets(returned)).isEqualTo(withoutOffsets(newer));
        assertThat(TopicConfigs.read(kafka.bootstrap(), TOPICS).values()).containsOnly(CONFIGS);
        assertOffsets(admin);

        TOPICS.forEach(topic -> write(kafka.bootstrap(), topic, "back on Kafka", 5, 5));
        mirror.assertStandby(TOPICS);
        Eventually.succeeds(SOON, () -> {
            assertOffsets(nodes.admin());
            assertThat(run("kagami mirrors check prod --json")).doesNotContain("_HELD");
        });
    }

    private void startStandby() {
        Map<String, String> eager = new HashMap<>(Sources.PROPERTIES);
        eager.putAll(Map.of("log.retention.check.interval.ms", "500", "log.initial.task.delay.ms", "500"));
        kafka = SourceKafka.start("undo", new SourceKafka.Spec(Sources.NEWEST, 1, eager, "512m"));
        admin = Fill.admin(kafka.bootstrap());
        for (String topic : TOPICS) {
            Fill.create(kafka.bootstrap(), topic, PARTITIONS, CONFIGS);
            kept.addAll(write(kafka.bootstrap(), topic, "before", RECORDS, 10));
            commit(topic, COMMITTED);
        }
        Map<String, String> config = new HashMap<>(Pushes.KAGAMI_CONFIG);
        config.putAll(Map.of(
                "default.replication.factor",
                "3",
                "min.insync.replicas",
                "2",
                "offsets.topic.num.partitions",
                "3",
                "mirror.state.topic.num.partitions",
                "3"));
        nodes = KagamiCluster.start("undo", 3, config);
        nodes.awaitBrokers();
        mirror = new Pushes("prod", nodes.node(1).bootstrap(), kafka.bootstrap(), TOPICS);
        mirror.mirror();
        Eventually.succeeds(SOON, () -> assertOffsets(nodes.admin()));
    }

    /** Returns the records of the recreated topic. */
    private List<VisibleRecord> makeMistakes() {
        Fill.get(admin.deleteTopics(List.of(DELETED, RECREATED)).all());
        Fill.create(kafka.bootstrap(), RECREATED, PARTITIONS, Map.of("retention.ms", "3600000"));
        List<VisibleRecord> newer = write(kafka.bootstrap(), RECREATED, "since", 20, 20);
        commit(RECREATED, 7);
        TopicConfigs.set(kafka.bootstrap(), RETENTION, Map.of("retention.ms", "1000"));
        TopicConfigs.set(kafka.bootstrap(), POLICY, Map.of("cleanup.policy", "compact"));
        // These roll the segments for the cleaner, and keep the ends of both logs equal.
        kept.addAll(write(kafka.bootstrap(), POLICY, "since", 150, 150));
        Eventually.succeeds(SOON, () -> {
            assertThat(VisibleRecord.read(kafka.bootstrap(), List.of(RETENTION, POLICY)))
                    .noneMatch(record -> record.offset() == COMMITTED);
            assertThat(run("kagami mirrors describe prod --json"))
                    .contains(Stream.of(StatusCode.TOPIC_DELETED, StatusCode.TOPIC_RECREATED, StatusCode.CONFIG_HELD)
                            .map(Enum::name)
                            .toList());
        });
        Eventually.mirrored(SOON, kafka.bootstrap(), nodes.bootstrap(), List.of(POLICY));
        assertThat(run("kagami mirrors describe prod")).contains(GUIDE.page());
        return newer;
    }

    /** Writes so many records to each partition, and returns them. */
    private static List<VisibleRecord> write(String bootstrap, String topic, String label, int records, int keys) {
        Map<String, Long> ends = Eventually.ends(bootstrap, List.of(topic));
        try (var producer = Fill.producer(bootstrap, Map.of())) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                for (int i = 0; i < records; i++) {
                    var unused = producer.send(new ProducerRecord<>(
                            topic, partition, Fill.bytes(label + i % keys), Fill.bytes(label + i)));
                }
            }
        }
        List<VisibleRecord> written = VisibleRecord.read(bootstrap, List.of(topic)).stream()
                .filter(record -> record.offset() >= ends.get(record.partition().toString()))
                .toList();
        assertThat(written).hasSize(PARTITIONS * records);
        return written;
    }

    private static List<List<Object>> withoutOffsets(List<VisibleRecord> records) {
        return records.stream()
                .map(each -> List.<Object>of(each.partition(), each.timestamp(), each.key(), each.value()))
                .toList();
    }

    private void commit(String topic, long offset) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            Fill.get(admin.alterConsumerGroupOffsets(
                            GROUP, Map.of(new TopicPartition(topic, partition), new OffsetAndMetadata(offset)))
                    .all());
        }
    }

    private static void assertOffsets(Admin cluster) {
        assertThat(Fill.get(cluster.listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata()))
                .hasSize(TOPICS.size() * PARTITIONS)
                .allSatisfy((partition, committed) ->
                        assertThat(committed.offset()).as("%s", partition).isEqualTo(COMMITTED));
    }

    private void follow(String section) {
        follow(section, TOPICS);
    }

    private void follow(String section, List<String> topics) {
        for (String line : GUIDE.code(section, "sh")) {
            String command = line.replace("orders", String.join(",", topics));
            run(command.contains("FILE") ? command.replace("FILE", salvageFiles()) : command);
        }
    }

    /** All that the ledger names. */
    private String salvageFiles() {
        return mirror.ledger().stream()
                .flatMap(entry -> Stream.ofNullable((Map<?, ?>) entry.get("salvaged")))
                .map(file -> "'" + file.get("path") + "'")
                .collect(Collectors.joining(" "));
    }

    private String run(String command) {
        return Guide.run(command, nodes.bootstrap());
    }
}
