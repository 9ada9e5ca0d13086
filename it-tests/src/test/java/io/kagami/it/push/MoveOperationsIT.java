package io.kagami.it.push;

import static io.kagami.it.push.MoveRun.assertMoved;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.GroupMember;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.JsonText;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What an operator does besides copying and finishing. Each test has its own topics. */
@FullTier
class MoveOperationsIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String WEEK = "604800000";

    private static SourceKafka source;
    private static SourceKafka target;
    private static String from;
    private static String to;

    @BeforeAll
    static void start() {
        Map<String, String> props = Map.of("auto.create.topics.enable", "false");
        source = SourceKafka.start("move-source", new SourceKafka.Spec(Sources.NEWEST, 1, props, "512m"));
        target = SourceKafka.start("move-target", new SourceKafka.Spec(Sources.NEWEST, 1, props, "512m"));
        from = source.bootstrap();
        to = target.bootstrap();
    }

    @AfterAll
    static void stop() {
        Stream.of(source, target).filter(Objects::nonNull).forEach(SourceKafka::close);
    }

    private static void fill(String cluster, String... topics) {
        for (String topic : topics) {
            Fill.create(cluster, topic, 1, Map.of());
            Fill.batches(cluster, topic, 1, 5);
        }
    }

    private static void delete(String cluster, String topic) {
        try (Admin admin = Fill.admin(cluster)) {
            Fill.get(admin.deleteTopics(List.of(topic)).all());
        }
        Eventually.within(PATIENCE).until(() -> !MoveRun.topics(cluster).contains(topic));
    }

    @Test
    void wrongClustersAndUsedTopicsAreRefusedBeforeAnyWrite() {
        fill(from, "wrong-new", "wrong-used");
        fill(to, "wrong-used");
        MoveRun move = MoveRun.fresh("wrong");

        assertThat(move.begin(from, from, "wrong-new").refused()).containsExactly("SAME_CLUSTER");
        assertThat(move.begin(to, from, "wrong-new").refused()).containsExactly("NO_TOPIC");
        assertThat(move.begin(from, to, "wrong-.*").refused()).containsExactly("TARGET_TOPIC_USED");
        move.begin(from, to, "wrong-new", "--dry-run").is(0, "PLANNED");
        assertThat(move.run("--from", from, "--to", to, "--topics", "wrong-new").failed())
                .containsExactly("ERROR");

        assertThat(MoveRun.topics(to)).doesNotContain("wrong-new");
        move.begin(from, to, "wrong-new").caughtUp();
        assertThat(move.begin(to, from, "wrong-new").refused()).containsExactly("OTHER_CLUSTER");
        assertThat(MoveRun.fresh("lost").begin(from, to, "wrong-new").refused()).containsExactly("TARGET_TOPIC_USED");
        assertMoved(from, to, "wrong-new");
    }

    @Test
    void theSameCommandContinuesAfterAKillAndTakesNewTopicsAndPartitions() throws Exception {
        fill(from, "resume-a");
        Fill.create(to, "resume-a", 1, Map.of());
        MoveRun move = MoveRun.fresh("resume");
        String[] command = {"--from", from, "--to", to, "--topics", "resume-.*", "--yes", "--finish"};
        try (GroupMember member = new GroupMember(
                from, "resume", "classic", (consumer, listener) -> consumer.subscribe(List.of("resume-a"), listener))) {
            Eventually.within(PATIENCE).until(() -> !member.assigned().isEmpty());
            Process first = move.spawn(command);
            try {
                awaitCopied("resume-a");
                assertThat(move.run(command).failed()).containsExactly("ERROR");
                fill(from, "resume-b");
                try (Admin admin = Fill.admin(from)) {
                    Fill.get(admin.createPartitions(Map.of("resume-a", NewPartitions.increaseTo(3)))
                            .all());
                }
                Eventually.succeeds(
                        PATIENCE,
                        () -> assertThat(Eventually.ends(from, List.of("resume-a")))
                                .hasSize(3));
                Fill.batches(from, "resume-a", 3, 5);
                awaitCopied("resume-a", "resume-b");
                first.destroy();
                assertThat(first.waitFor()).isNotZero();
            } finally {
                first.destroyForcibly();
            }
            Process second = move.spawn(command);
            try {
                Fill.one(from, "resume-b");
                awaitCopied("resume-b");
            } finally {
                second.destroyForcibly().waitFor();
            }
            Fill.one(from, "resume-a");
            MoveRun.Report waiting = move.run("--finish", "--timeout", "40s");
            assertThat(waiting.failed()).containsExactly("SOURCE_IN_USE");
            assertThat(waiting.json().get("activeGroups")).isEqualTo(List.of("resume"));
        }

        move.run(command).finished();

        assertMoved(from, to, "resume-a", "resume-b");
        move.run(command).finished();
    }

    private static void awaitCopied(String... topics) {
        Eventually.within(PATIENCE)
                .ignoreExceptions()
                .until(() -> Eventually.ends(to, List.of(topics)).equals(Eventually.ends(from, List.of(topics))));
    }

    @Test
    void someTopicsFinishWhileAnotherIsAbandonedAndBegunAgain() {
        fill(from, "some-done", "some-left");
        MoveRun move = MoveRun.fresh("some");
        move.begin(from, to, "some-.*").caughtUp();

        assertThat(move.run("--finish", "--topics", "some-done")
                        .finished()
                        .json()
                        .get("unfinished"))
                .isEqualTo(List.of("some-left"));
        assertThat(MoveRun.config(to, "some-done", "retention.ms")).isEqualTo(WEEK);
        assertThat(MoveRun.config(to, "some-left", "retention.ms")).isEqualTo("-1");

        move.run("--abandon", "--yes").is(0, "ABANDONED");
        assertThat(MoveRun.config(to, "some-left", "retention.ms")).isEqualTo(WEEK);
        Fill.one(from, "some-left");
        assertThat(move.run("--finish", "--topics", "some-left").failed()).containsExactly("ABANDONED");

        move.run("--start-over", "--topics", "some-left", "--yes", "--finish").finished();
        assertMoved(from, to, "some-done", "some-left");
    }

    @Test
    void noCommandDeletesWhatOnlyTheTargetHas() {
        fill(from, "over-foreign", "over-recreated", "over-well");
        MoveRun move = MoveRun.fresh("over");
        move.begin(from, to, "over-.*").caughtUp();
        Fill.one(to, "over-foreign");
        delete(from, "over-recreated");
        fill(from, "over-recreated");
        Fill.one(from, "over-recreated", "over-well");

        MoveRun.Report report = move.run("--finish");

        assertThat(report.failed()).hasSize(2).contains("TOPIC_RECREATED");
        assertThat(report.values("errors", "topic")).containsExactly("over-foreign", "over-recreated");
        assertMoved(from, to, "over-well");
        assertThat(move.run("--start-over", "--topics", "over-well").failed()).containsExactly("ERROR");
        assertThat(move.run("--start-over", "--topics", "over-.*", "--yes")
                        .is(1, "REFUSED")
                        .values("errors", "topic"))
                .containsExactly("over-foreign", "over-recreated");
        assertThat(MoveRun.topics(to)).contains("over-foreign", "over-recreated", "over-well");

        delete(to, "over-foreign");
        delete(to, "over-recreated");
        move.run("--start-over", "--topics", "over-foreign,over-recreated", "--yes")
                .caughtUp();
        move.run("--finish").finished();
        assertMoved(from, to, "over-foreign", "over-recreated", "over-well");
    }

    @Test
    void aDeletedTargetTopicNeedsANewCopyAndAPauseWithoutACompactionDoesNot() {
        fill(from, "anew-deleted");
        Fill.create(from, "anew-compacted", 1, Map.of("cleanup.policy", "compact", "delete.retention.ms", "15000"));
        writeKey("anew-compacted", Fill.bytes("value"));
        MoveRun move = MoveRun.fresh("anew");
        move.begin(from, to, "anew-.*").caughtUp();
        Instant expiry = Instant.now().plusSeconds(16);
        delete(to, "anew-deleted");
        writeKey("anew-compacted", null);
        Eventually.within(PATIENCE).until(() -> Instant.now().isAfter(expiry));

        assertThat(move.run("--finish").failed()).containsExactly("PUSH_TARGET_REPLACED");

        move.run("--start-over", "--topics", "anew-deleted", "--yes").caughtUp();
        move.run("--finish").finished();
        assertMoved(from, to, "anew-compacted", "anew-deleted");
    }

    private static void writeKey(String topic, byte[] value) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(from, Map.of())) {
            Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes("key"), value)));
        }
    }

    @Test
    void aLossMustBeAcceptedAndALateWriteAffectsOnlyItsTopic() throws Exception {
        fill(from, "own-late", "own-lossy");
        MoveRun.commit(from, "own", "own-lossy", 5);
        MoveRun move = MoveRun.fresh("own");
        move.begin(from, to, "own-.*").caughtUp();
        move.run("--finish", "--topics", "own-late").finished();
        Fill.batches(from, "own-lossy", 1, 5);
        try (Admin admin = Fill.admin(from)) {
            Fill.get(admin.deleteRecords(Map.of(new TopicPartition("own-lossy", 0), RecordsToDelete.beforeOffset(-1)))
                    .all());
        }
        Fill.one(from, "own-late", "own-lossy");
        Fill.one(to, "own-late");
        assertThat(move.run().caughtUp().values("warnings", "code")).contains("RETENTION_GAP");
        assertThat(move.run("--finish").failed()).containsExactly("RETENTION_GAP");
        MoveRun.Report report = move.run("--finish", "--force");

        assertThat(report.failed()).containsExactly("SOURCE_CHANGED");
        assertThat(report.values("receipts", "topic")).containsExactly("own-lossy");
        assertThat(report.values("warnings", "code")).contains("RETENTION_GAP");
        assertThat(new MoveRun.Report(
                                0,
                                (Map<?, ?>) JsonText.read(
                                        Files.readString(move.dir().resolve("receipt.json"))),
                                "")
                        .values("warnings", "code"))
                .contains("RETENTION_GAP");
    }

    @Test
    void aSparseTopicMovesWithFillersThatAreGoneAtTheFinish() {
        Fill.create(
                from,
                "sparse",
                1,
                Map.of("cleanup.policy", "compact", "segment.ms", "100", "min.cleanable.dirty.ratio", "0"));
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(from, Map.of())) {
            IntStream.range(0, 300_000)
                    .forEach(i -> producer.send(new ProducerRecord<>(
                            "sparse", Fill.bytes("k" + (i % 30_000 == 0 ? i : 1)), Fill.bytes("v"))));
        }
        Eventually.within(PATIENCE).until(() -> {
            writeKey("sparse", Fill.bytes("roll"));
            return VisibleRecord.read(from, List.of("sparse")).size() < 1_000;
        });
        try (Admin admin = Fill.admin(from)) {
            Fill.get(admin.incrementalAlterConfigs(Map.of(
                            new ConfigResource(ConfigResource.Type.TOPIC, "sparse"),
                            List.of(new AlterConfigOp(new ConfigEntry("segment.ms", WEEK), AlterConfigOp.OpType.SET))))
                    .all());
        }

        MoveRun.Report report =
                MoveRun.fresh("sparse").begin(from, to, "sparse", "--finish").finished();

        assertThat(report.values("warnings", "code")).doesNotContain("PUSH_NO_FILLERS");
        assertThat(Eventually.ends(to, List.of("sparse"))).isEqualTo(Eventually.ends(from, List.of("sparse")));
        assertThat(VisibleRecord.read(to, List.of("sparse")))
                .hasSizeLessThan(1_000)
                .containsAll(VisibleRecord.read(from, List.of("sparse")));
    }

    @Test
    void aSearchByTimeFindsTheRecordsBehindAGapThatAroseDuringAPause() {
        TopicPartition partition = new TopicPartition("resumed", 0);
        Fill.create(
                from,
                "resumed",
                1,
                Map.of("cleanup.policy", "compact", "segment.ms", "100", "min.cleanable.dirty.ratio", "0"));
        writeKey("resumed", Fill.bytes("copied"));
        MoveRun move = MoveRun.fresh("resumed");
        move.begin(from, to, "resumed").caughtUp();
        long sinceMs = System.currentTimeMillis();
        Eventually.within(PATIENCE).until(() -> {
            writeKey("resumed", Fill.bytes("update"));
            return VisibleRecord.read(from, List.of("resumed")).get(0).offset() > 2;
        });

        move.run("--finish").finished();

        try (Admin admin = Fill.admin(to)) {
            assertThat(Fill.get(admin.listOffsets(Map.of(partition, OffsetSpec.forTimestamp(sinceMs)))
                                    .partitionResult(partition))
                            .offset())
                    .isEqualTo(VisibleRecord.read(to, List.of("resumed")).stream()
                            .filter(record -> record.offset() > 0)
                            .findFirst()
                            .orElseThrow()
                            .offset());
        }
    }

    @Test
    void anAcceptedDifferenceOfGroupOffsetsStaysInTheReceipt() throws Exception {
        fill(from, "differ");
        MoveRun.commit(from, "differ", "differ", 2);
        MoveRun move = MoveRun.fresh("differ");
        move.begin(from, to, "differ").caughtUp();
        try (GroupMember member = new GroupMember(
                to, "differ", "classic", (consumer, listener) -> consumer.subscribe(List.of("differ"), listener))) {
            Eventually.within(PATIENCE).until(() -> !member.assigned().isEmpty());
            assertThat(move.run("--finish", "--timeout", "8s").failed()).contains("HANDOVER_TARGET_GROUPS");
            assertThat(move.run("--finish", "--force").failed()).containsExactly("OFFSETS_DIFFER");
        }
        move.run("--finish", "--force").finished();

        assertThat(move.run("--finish").finished().values("warnings", "code")).containsExactly("OFFSETS_DIFFER");
    }

    @Test
    void aTrialCommitNeedsForceAndALateWriteIsCopiedWhileTheTargetIsUnused() {
        fill(from, "late");
        MoveRun.commit(from, "late", "late", 2);
        MoveRun move = MoveRun.fresh("late");
        move.begin(from, to, "late").caughtUp();
        MoveRun.commit(to, "late", "late", 4);

        assertThat(move.run("--finish").failed()).containsExactly("HANDOVER_TRIAL_COMMITS");
        move.run("--finish", "--force").finished();
        assertThat(MoveRun.committed(to, "late")).isEqualTo(MoveRun.committed(from, "late"));

        Fill.one(from, "late");
        MoveRun.commit(from, "late", "late", 3);
        assertThat(move.run().failed()).containsExactly("SOURCE_CHANGED", "GROUP_ON_BOTH");
        assertThat(move.run("--finish").finished().values("warnings", "code")).doesNotContain("SOURCE_CHANGED");
        assertMoved(from, to, "late");
        assertThat(MoveRun.committed(to, "late")).isEqualTo(MoveRun.committed(from, "late"));
        assertThat(MoveRun.config(to, "late", "retention.ms")).isEqualTo(WEEK);

        MoveRun.commit(to, "late", "late", 5);
        Fill.one(from, "late");
        assertThat(move.run("--finish", "--force").failed()).containsExactly("SOURCE_CHANGED");
        assertThat(move.run("--finish", "--force").finished().values("warnings", "code"))
                .containsExactly("SOURCE_CHANGED");

        move.run("--start-over", "--topics", "late", "--yes").caughtUp();
        assertThat(move.dir().resolve("receipt.json")).doesNotExist();
        move.run("--finish", "--force").finished();
        assertMoved(from, to, "late");
        Fill.one(to, "late");
        assertThat(move.run("--start-over", "--topics", "late", "--yes").refused())
                .containsExactly("TARGET_TOPIC_USED");
    }

    @Test
    void aFinishedTopicKeepsItsReceiptAndConfigsWhileItsLateRecordsCannotBeCopied() {
        fill(from, "again-slow", "again-replaced", "again-plain");
        MoveRun move = MoveRun.fresh("again");
        move.begin(from, to, "again-.*", "--finish").finished();
        beat("again-slow");
        delete(from, "again-replaced");
        Fill.create(from, "again-replaced", 1, Map.of());
        Fill.batches(from, "again-replaced", 1, 9);
        Fill.one(from, "again-plain");

        MoveRun.Report report = move.run("--finish", "--timeout", "40s");

        assertThat(report.failed()).containsOnly("SOURCE_CHANGED");
        assertThat(report.values("errors", "topic")).containsExactly("again-replaced", "again-slow");
        assertThat(report.json().get("unfinished")).isEqualTo(List.of());
        assertMoved(from, to, "again-plain");
        assertThat(List.of("again-slow", "again-replaced", "again-plain"))
                .allSatisfy(topic ->
                        assertThat(MoveRun.config(to, topic, "retention.ms")).isEqualTo(WEEK));
        assertThat(Eventually.ends(to, List.of("again-slow", "again-replaced")).values())
                .containsOnly(25L);
    }

    @Test
    void aFinishThatFailsLeavesNoFinishedTopicOpen() {
        fill(from, "open");
        MoveRun move = MoveRun.fresh("open");
        move.begin(from, to, "open", "--finish").finished();
        Fill.batches(from, "open", 1, 5);
        try (Admin admin = Fill.admin(from)) {
            Fill.get(admin.deleteRecords(Map.of(new TopicPartition("open", 0), RecordsToDelete.beforeOffset(-1)))
                    .all());
        }

        MoveRun.Report report = move.run("--finish");

        assertThat(report.failed()).containsExactly("SOURCE_CHANGED");
        assertThat(report.values("warnings", "code")).contains("RETENTION_GAP");
        assertThat(MoveRun.config(to, "open", "retention.ms")).isEqualTo(WEEK);
        assertThat(VisibleRecord.read(to, List.of("open"))).hasSize(25);
    }

    @Test
    void aFirstForceAcceptsNoLoss() {
        fill(from, "unreported");
        MoveRun move = MoveRun.fresh("unreported");
        move.begin(from, to, "unreported").caughtUp();
        Fill.batches(from, "unreported", 1, 5);
        try (Admin admin = Fill.admin(from)) {
            Fill.get(admin.deleteRecords(Map.of(new TopicPartition("unreported", 0), RecordsToDelete.beforeOffset(-1)))
                    .all());
        }

        assertThat(move.run("--finish", "--force").failed()).containsExactly("RETENTION_GAP");
        move.run("--finish", "--force").finished();
    }

    /** A producer that writes every 100 seconds. */
    private static void beat(String topic) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(from, Map.of())) {
            long nowMs = System.currentTimeMillis();
            IntStream.of(200, 100, 0)
                    .forEach(secondsAgo -> Fill.get(producer.send(
                            new ProducerRecord<>(topic, 0, nowMs - 1_000L * secondsAgo, null, Fill.bytes("beat")))));
        }
    }

    @Test
    void theDirectoryOfARehearsalDeletesNoOtherTopicOfThatName() {
        fill(from, "rehearsed");
        MoveRun rehearsal = MoveRun.fresh("rehearsal");
        rehearsal.begin(from, to, "rehearsed").caughtUp();
        delete(to, "rehearsed");
        fill(to, "rehearsed");
        Map<String, Long> ends = Eventually.ends(to, List.of("rehearsed"));

        assertThat(rehearsal
                        .run("--start-over", "--topics", "rehearsed", "--yes")
                        .refused())
                .containsExactly("TARGET_TOPIC_USED");
        assertThat(Eventually.ends(to, List.of("rehearsed"))).isEqualTo(ends);
    }

    @Test
    void aFinishWaitsForASlowProducerEvenIfItIsForced() {
        Fill.create(from, "slow", 1, Map.of());
        beat("slow");
        MoveRun move = MoveRun.fresh("slow");
        MoveRun.Report waiting = move.begin(from, to, "slow", "--finish", "--timeout", "6s");
        assertThat(waiting.failed()).containsExactly("SOURCE_IN_USE");
        assertThat(((Map<?, ?>) waiting.json().get("activeProducers")).get("slow"))
                .asInstanceOf(InstanceOfAssertFactories.LIST)
                .hasSize(1);
        assertThat(move.run("--finish", "--force", "--timeout", "6s").failed()).containsExactly("SOURCE_IN_USE");
    }

    @Test
    void theTopicsOfAnApplicationMoveTogetherWhateverTheirNames() {
        String[] topics = {"__shop-carts", "shop-stock", "shop-totals-changelog"};
        fill(from, topics);
        MoveRun.commit(from, "shop", "__shop-carts", 1);
        MoveRun.commit(from, "shop", "shop-stock", 1);
        MoveRun move = MoveRun.fresh("shop");
        assertThat(move.begin(from, to, "__shop-carts", "--dry-run").refused()).containsExactly("APPLICATION_SPLIT");
        move.begin(from, to, "__shop-carts", "--exclude", "shop-.*", "--dry-run")
                .is(0, "PLANNED");

        move.begin(from, to, "_*shop-.*").caughtUp();
        assertThat(move.run("--finish", "--topics", "__shop-carts,shop-stock").failed())
                .containsOnly("APPLICATION_SPLIT");
        move.run("--finish").finished();
        assertMoved(from, to, topics);
    }
}
