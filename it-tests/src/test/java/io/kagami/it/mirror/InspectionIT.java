package io.kagami.it.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code kagami mirrors --plan}, {@code --verify} and {@code --check} on one node, with its default intervals. */
@ExtendWith(Sources.class)
class InspectionIT {
    private static final Duration SOON = Duration.ofMinutes(1);

    @AutoClose
    private static KagamiProcess kagami;

    private static String source;

    @BeforeAll
    static void start(SourceKafka kafka) {
        source = kafka.bootstrap();
        kagami = KagamiProcess.start("inspection");
    }

    /** Creates a topic with two partitions of ten batches, and a mirror of the same name. */
    private static void mirror(String name) {
        Fill.create(source, name, 2, Map.of());
        Fill.batches(source, name, 2, 10);
        kagami.createMirror(name, source);
        kagami.startTopics(name, name);
        Eventually.mirrored(SOON, source, kagami.bootstrap(), List.of(name));
    }

    private static Cli.Result run(String arguments) {
        return kagami.mirrors(arguments.split(" "));
    }

    private static String fails(String arguments) {
        Cli.Result result = run(arguments);
        assertThat(result.exitCode()).as("%s", result).isEqualTo(1);
        return result.out();
    }

    /** Those of the check, without a process whose start can take longer than a refresh. */
    private static List<Notice> errors(String mirror) {
        try (Operator operator = new Operator(kagami)) {
            return operator.check(mirror, Duration.ofSeconds(30)).stream()
                    .filter(finding -> finding.severity() == Severity.ERROR)
                    .map(MirrorFinding::notice)
                    .toList();
        }
    }

    private static String differs(int partition, long offset, String reason) {
        return StatusCode.RECORDS_DIFFER
                .of("partition", partition, "offset", offset, "reason", reason)
                .with("broker", 1)
                .text();
    }

    @Test
    void aPlanChangesNothingAndAgreesWithTheStart() {
        Stream.of("plan-a", "plan-b", "plan-c.d").forEach(topic -> Fill.create(source, topic, 2, Map.of()));
        Fill.batches(source, "plan-a", 2, 10);
        Fill.create(kagami.bootstrap(), "plan-c_d", 1, Map.of());
        String plan = "--plan --mirror plan --source " + source + " --topics plan-.* --exclude plan-b";

        assertThat(run(plan + ",plan-c.*").ok().out())
                .containsPattern("plan-a +CREATE +2 +10\\d\\.\\d KiB +--topics plan-\\.\\*")
                .containsPattern("plan-b +EXCLUDED .* --exclude plan-b")
                .contains("No problems found.")
                .doesNotContain("Warnings:", "Not checked");
        assertThat(fails(plan)).contains("NAME_CLASH: topic plan-c.d: ", "collides with existing topic: plan-c_d");
        assertThat(run("--list").out()).doesNotContain("plan");

        kagami.createMirror("plan", source);
        try (Operator operator = new Operator(kagami)) {
            assertThat(operator.refused(PrivateApi.START_MIRROR_TOPICS, "plan", "plan-c.d", "dry-run"))
                    .contains("collides");
            assertThat(operator.refused(PrivateApi.START_MIRROR_TOPICS, "plan", "plan-c.d"))
                    .contains("collides");
        }
    }

    @Test
    @FullTier
    void verifyLocatesAFlippedByteAndAMissingBatch() throws IOException {
        mirror("damaged");
        Fill.create(source, "damaged-keys", 1, Map.of("cleanup.policy", "compact"));
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(source, Map.of())) {
            Stream.of("replaced", "first", "lost", "replaced")
                    .forEach(key -> Fill.get(
                            producer.send(new ProducerRecord<>("damaged-keys", Fill.bytes(key), new byte[1]))));
        }
        kagami.createMirror("damaged-keys", source);
        kagami.startTopics("damaged-keys", "damaged-keys");
        Eventually.mirrored(SOON, source, kagami.bootstrap(), List.of("damaged-keys"));
        assertThat(run("--verify --mirror damaged").ok().out())
                .containsPattern("damaged +2 +100 +[\\d,]+ +yes")
                .contains("No differences.");

        long flipped;
        Cli.Result verified;
        // After a checkpoint, the read before the damaged batch starts the repair, which can overtake the verification.
        int attempts = 5;
        do {
            flipped = SegmentDamage.flipByte(kagami, "damaged-0", 3);
            run("--verify --mirror damaged --to-offset " + flipped).ok();
            verified = run("--verify --mirror damaged");
        } while (verified.exitCode() == 0 && --attempts > 0);
        assertThat(verified.exitCode()).as("%s", verified).isEqualTo(1);
        assertThat(verified.out()).contains(differs(0, flipped, ""), "1 difference found.");
        // The verification has started a repair from the source.
        Eventually.succeeds(
                SOON, () -> assertThat(run("--verify --mirror damaged").out()).contains("No differences."));

        kagami.sigterm();
        long missing = SegmentDamage.removeBatch(kagami, "damaged-1", 6);
        SegmentDamage.removeBatch(kagami, "damaged-keys-0", 2);
        SegmentDamage.removeBatch(kagami, "damaged-keys-0", 0);
        kagami.start();
        Eventually.succeeds(
                SOON,
                () -> assertThat(fails("--verify --mirror damaged-keys"))
                        .contains(differs(0, 2, "the replica lacks this record")));
        Eventually.succeeds(
                SOON,
                () -> assertThat(fails("--verify --mirror damaged"))
                        .contains(differs(1, missing, "the replica lacks"), "1 difference found."));
    }

    @Test
    @FullTier
    void verifyFindsAKeyThatTheSourceHasDeleted() throws IOException {
        String topic = "undeleted";
        Fill.create(source, topic, 1, Map.of("cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0.01"));
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(source, Map.of());
                Admin admin = Fill.admin(source)) {
            Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes("deleted"), new byte[1])));
            Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes("deleted"), null)));
            Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes("kept"), new byte[1])));
            kagami.createMirror(topic, source, "topic.properties.exclude=segment.ms");
            kagami.startTopics(topic, topic);
            Eventually.mirrored(SOON, source, kagami.bootstrap(), List.of(topic));
            kagami.sigterm();
            SegmentDamage.removeBatch(kagami, topic + "-0", 1);
            kagami.start();

            AlterConfigOp roll = new AlterConfigOp(new ConfigEntry("segment.ms", "300"), AlterConfigOp.OpType.SET);
            Fill.get(admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(roll)))
                    .all());
            Eventually.succeeds(SOON, () -> {
                Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes("kept"), new byte[1])));
                assertThat(fails("--verify --mirror " + topic)).contains(differs(0, 0, ""), "1 difference found.");
            });
        }
    }

    @Test
    @FullTier
    void verifyFindsNoDifferenceInACompactedTopicThatIsBeingWritten() {
        String topic = "verified-compacted";
        Fill.create(source, topic, 1, Map.of("cleanup.policy", "compact", "segment.ms", "300"));
        verifyWhileWriting(kagami, topic);
    }

    @Test
    @FullTier
    void verifyFindsNoDifferenceIfOnlyTheDestinationHasCompacted() {
        Fill.create(source, "verified-cleaned", 1, Map.of("cleanup.policy", "compact"));
        try (KagamiProcess cleaning = KagamiProcess.start(
                "inspection-cleaning", Map.of("log.roll.ms", "300", "log.cleaner.backoff.ms", "500"))) {
            verifyWhileWriting(cleaning, "verified-cleaned");
        }
    }

    /** The segment age is not synced, so only one side compacts. */
    private static void verifyWhileWriting(KagamiProcess destination, String topic) {
        destination.createMirror(topic, source, "topic.properties.exclude=segment.ms");
        destination.startTopics(topic, topic);
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> {
            try (KafkaProducer<byte[], byte[]> producer = Fill.producer(source, Map.of("compression.type", "lz4"))) {
                for (int i = 0; !done.get(); i++) {
                    producer.send(new ProducerRecord<>(topic, Fill.bytes("unique-" + i), new byte[100]));
                    Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes("repeated"), new byte[100])));
                }
            }
        });
        try {
            Eventually.within(SOON)
                    .until(() -> destination
                            .mirrors("--verify", "--mirror", topic, "--json")
                            .ok()
                            .out()
                            .contains(StatusCode.BATCHES_COMPACTED.name()));
        } finally {
            done.set(true);
            writing.join();
        }
    }

    @Test
    @FullTier
    void anAbandonedGroupIsNoDifferenceAndANewPartitionIsNotReady() {
        String topic = "abandoned";
        Fill.create(source, topic, 1, Map.of());
        Fill.batches(source, topic, 1, 4);
        TopicPartition first = new TopicPartition(topic, 0);
        try (Admin admin = Fill.admin(source)) {
            Fill.get(admin.alterConsumerGroupOffsets("abandoned-group", Map.of(first, new OffsetAndMetadata(2)))
                    .all());
            Fill.get(admin.deleteRecords(Map.of(first, RecordsToDelete.beforeOffset(12)))
                    .all());
            kagami.createMirror(topic, source);
            kagami.startTopics(topic, topic);
            Eventually.mirrored(SOON, source, kagami.bootstrap(), List.of(topic));
            assertThat(run("--verify --mirror " + topic).ok().out())
                    .contains("abandoned-group (abandoned-0 at 12, source 2)");
            kagami.mirrors("--recover", "--recopy", "--mirror", topic, "--topics", topic)
                    .ok();
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(run("--verify --compacted --mirror " + topic)
                                    .ok()
                                    .out())
                            .contains("(1 FAILBACK_CUT)")
                            .containsPattern("abandoned +1 +8 "));

            // If the periodic refresh adds the partition before the check, the source grows again.
            Eventually.succeeds(SOON, () -> {
                int mirrored =
                        Eventually.ends(kagami.bootstrap(), List.of(topic)).size();
                if (Eventually.ends(source, List.of(topic)).size() == mirrored) {
                    Fill.get(admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(mirrored + 1)))
                            .all());
                }
                assertThat(errors(topic))
                        .contains(StatusCode.PARTITION_COUNT.of("source", mirrored + 1, "destination", mirrored));
            });
        }
    }

    @Test
    void checkSaysWhyAMirrorIsNotReadyAndVerifyStopsAtTheFailover() {
        mirror("checked");
        Eventually.succeeds(
                SOON,
                () -> assertThat(
                                run("--check --mirror checked --max-lag 0").ok().out())
                        .contains("is ready for failover: 1 topic, 2 partitions"));

        try (Operator operator = new Operator(kagami)) {
            operator.done(PrivateApi.PAUSE_MIRROR_TOPICS, "checked", "checked");
            Stream.of(0, 1)
                    .forEach(id -> operator.becomes(
                            "checked",
                            "checked",
                            id,
                            partition -> partition.state().equals("PAUSED")));
            Fill.batches(source, "checked", 2, 1);
            assertThat(fails("--check --mirror checked --max-lag 3600"))
                    .contains("NOT ready", "STATE: checked-0, checked-1: PAUS");
            operator.done(PrivateApi.STOP_MIRROR_TOPICS, "checked", "checked");
        }
        Fill.batches(kagami.bootstrap(), "checked", 2, 2);
        assertThat(run("--verify --mirror checked").ok().out())
                .containsPattern("checked +2 +100 ")
                .contains(
                        StatusCode.OFFSETS_NOT_MIRRORED.of("count", 10).text(),
                        StatusCode.FAILED_OVER.of().text());
    }
}
