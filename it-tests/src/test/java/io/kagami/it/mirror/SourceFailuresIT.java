package io.kagami.it.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.IrregularLogs;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Notices;
import io.kagami.it.support.OnScriptedSource;
import io.kagami.it.support.Operator;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What real clusters do to a mirror: one of three brokers that come and go, and the shared one of a single broker. */
@ExtendWith(Sources.class)
@FullTier
class SourceFailuresIT {
    private static final Duration OUTAGE = Duration.ofSeconds(20);
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private static SourceKafka three;
    private static KagamiProcess kagami;
    private static Operator operator;

    @BeforeAll
    static void start() {
        Map<String, String> props = Map.of(
                "controlled.shutdown.enable", "true",
                "auto.create.topics.enable", "false",
                "broker.session.timeout.ms", "4000",
                "broker.heartbeat.interval.ms", "500");
        three = SourceKafka.start("failures", new SourceKafka.Spec("4.3.1", 3, props, "384m"));
        kagami = KagamiProcess.start("failures", Map.of("mirror.metadata.refresh.interval.ms", "500"));
        operator = new Operator(kagami);
        operator.create("three", three.bootstrap());
    }

    @AfterAll
    static void stop() {
        operator.close();
        kagami.close();
        three.close();
    }

    private static <T> T get(KafkaFuture<T> future) {
        return Fill.get(future.toCompletionStage().toCompletableFuture());
    }

    private static void mirrored(SourceKafka source, String mirror, String... topics) {
        operator.done(PrivateApi.START_MIRROR_TOPICS, mirror, String.join(",", topics));
        same(source, topics);
    }

    private static void same(SourceKafka source, String... topics) {
        Eventually.mirrored(PATIENCE, source.bootstrap(), kagami.bootstrap(), List.of(topics));
        for (String topic : topics) {
            RawComparer.assertIdentical(source.bootstrap(), kagami.bootstrap(), topic);
        }
    }

    private static void produce(String bootstrap, String topic, int records, String value) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(
                bootstrap,
                Map.of(ProducerConfig.LINGER_MS_CONFIG, 0, ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 60_000))) {
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            for (int i = 0; i < records; i++) {
                sent.add(producer.send(new ProducerRecord<>(topic, 0, null, Fill.bytes(value + " " + i))));
            }
            sent.forEach(Fill::get);
        }
    }

    private static Optional<TopicDescription> describe(Admin admin, String topic) {
        return Optional.ofNullable(
                get(admin.describeTopics(List.of(topic)).allTopicNames()).get(topic));
    }

    private static int leader(Admin admin, String topic) {
        Node leader = describe(admin, topic).orElseThrow().partitions().get(0).leader();
        return leader == null ? -1 : leader.id();
    }

    private static int inSync(Admin admin, String topic) {
        return describe(admin, topic).orElseThrow().partitions().get(0).isr().size();
    }

    /** Records that only the leader had are gone with it: the rest of the brokers elect one that never got them. */
    @Test
    void m4_anUncleanElectionCutsWithSupportOnlyAndThenWithLedgerAndSalvage() {
        String off = "unclean-off";
        String on = "unclean-on";
        Map<String, String> unclean = Map.of("unclean.leader.election.enable", "true");
        Fill.create(
                three.bootstrap(),
                List.of(
                        new NewTopic(off, Map.of(0, List.of(1, 2))).configs(unclean),
                        new NewTopic(on, Map.of(0, List.of(1, 2))).configs(unclean)));
        produce(three.bootstrap(), off, 50, "common");
        produce(three.bootstrap(), on, 50, "common");
        mirrored(three, "three", off, on);
        configure(on, "mirror.support.unclean.leader.election", "true");
        try (Admin admin = Fill.admin(three.bootstrap())) {
            three.stop(2);
            Eventually.within(PATIENCE).until(() -> inSync(admin, off) == 1 && inSync(admin, on) == 1);
            produce(three.bootstrap(), off, 20, "lost");
            produce(three.bootstrap(), on, 20, "lost");
            same(three, off, on);
            three.kill(1);
            three.resume(2);
            Eventually.within(PATIENCE).until(() -> leader(admin, off) == 2 && leader(admin, on) == 2);
            produce(three.bootstrap(), off, 5, "instead");
            produce(three.bootstrap(), on, 5, "instead");

            same(three, on);
            assertThat(operator.ledger(on))
                    .singleElement()
                    .satisfies(entry -> assertThat(entry)
                            .containsEntry("kind", "TRUNCATED")
                            .hasEntrySatisfying(
                                    "firstOffset", at -> assertThat(number(at)).isEqualTo(50))
                            .hasEntrySatisfying(
                                    "lastOffset", at -> assertThat(number(at)).isEqualTo(69))
                            .hasEntrySatisfying(
                                    "salvaged", file -> assertThat(file).isNotNull()));
            MirrorPartitionDescription failed = operator.becomes("three", off, 0, OnScriptedSource::failedForGood);
            Notices.assertDiverged(failed.error(), 50, 70);
            assertThat(Reading.all(kagami.bootstrap(), off, "read_uncommitted"))
                    .hasSize(1 + 70)
                    .noneMatch(line -> line.contains("instead"));
            assertThat(operator.ledger(off)).isEmpty();

            three.resume(1);
            Eventually.within(PATIENCE).until(() -> inSync(admin, off) == 2 && inSync(admin, on) == 2);
        }
        configure(off, "mirror.support.unclean.leader.election", "true");
        operator.done(PrivateApi.RECOVER_MIRROR_TOPICS, "three", off);
        same(three, off, on);
    }

    private static long number(Object json) {
        return ((Number) json).longValue();
    }

    private static void configure(String topic, String key, String value) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        AlterConfigOp set = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        try (Admin admin = Fill.admin(kagami.bootstrap())) {
            get(admin.incrementalAlterConfigs(Map.of(resource, List.of(set))).all());
        }
    }

    @Test
    void m2_tenSourceElectionsAndAConsumerWhoseCommittedEpochComesFromTheSourceGoesOnHere() {
        String topic = "elections";
        TopicPartition partition = new TopicPartition(topic, 0);
        Fill.create(three.bootstrap(), List.of(new NewTopic(topic, Map.of(0, List.of(1, 2, 3)))));
        produce(three.bootstrap(), topic, 10, "first");
        mirrored(three, "three", topic);
        try (Admin admin = Fill.admin(three.bootstrap())) {
            for (int election = 1; election <= 10; election++) {
                int next = 1 + election % 3;
                List<Integer> order = List.of(next, 1 + next % 3, 1 + (next + 1) % 3);
                get(admin.alterPartitionReassignments(
                                Map.of(partition, Optional.of(new NewPartitionReassignment(order))))
                        .all());
                Eventually.succeeds(PATIENCE, () -> {
                    if (leader(admin, topic) != next) {
                        get(admin.electLeaders(ElectionType.PREFERRED, Set.of(partition))
                                .all());
                    }
                    assertThat(leader(admin, topic)).isEqualTo(next);
                });
                produce(three.bootstrap(), topic, 2, "epoch " + election);
            }
        }
        OffsetAndMetadata committed = readAndCommit(three.bootstrap(), topic, 30);
        assertThat(committed.leaderEpoch().orElseThrow()).isGreaterThanOrEqualTo(10);
        same(three, topic);
        try (Admin admin = Fill.admin(kagami.bootstrap())) {
            Eventually.succeeds(
                    PATIENCE,
                    () -> assertThat(get(admin.listConsumerGroupOffsets("g-" + topic)
                                            .partitionsToOffsetAndMetadata())
                                    .get(partition)
                                    .offset())
                            .isEqualTo(30));
        }
        produce(three.bootstrap(), topic, 5, "for the consumer here");
        // without a policy for offsets out of range: a reset would be an error
        OffsetAndMetadata here = readAndCommit(kagami.bootstrap(), topic, 5);
        assertThat(here.offset()).isEqualTo(35);
        // who keeps his offsets himself brings the source's epoch with them
        try (KafkaConsumer<byte[], byte[]> consumer =
                Reading.consumer(kagami.bootstrap(), Map.of(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none"))) {
            consumer.assign(Set.of(partition));
            consumer.seek(partition, committed);
            assertThat(Reading.poll(consumer, 5)).hasSize(5);
        }
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, "three", topic);
        produce(kagami.bootstrap(), topic, 5, "written here");
        // The failover leaves an offset gap unless it knows that it has all records.
        assertThat(readAndCommit(kagami.bootstrap(), topic, 5).offset()).isGreaterThanOrEqualTo(41);
    }

    /** As a member of the group, where it stands; the commit that it leaves. */
    private static OffsetAndMetadata readAndCommit(String bootstrap, String topic, int records) {
        TopicPartition partition = new TopicPartition(topic, 0);
        boolean first = bootstrap.equals(three.bootstrap());
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(
                bootstrap,
                Map.of(
                        ConsumerConfig.GROUP_ID_CONFIG,
                        "g-" + topic,
                        ConsumerConfig.AUTO_OFFSET_RESET_CONFIG,
                        first ? "earliest" : "none"))) {
            consumer.subscribe(List.of(topic));
            assertThat(Reading.poll(consumer, records)).hasSize(records);
            consumer.commitSync();
            return consumer.committed(Set.of(partition)).get(partition);
        }
    }

    @Test
    void m11_aDeletedTopicFailsAndKeepsItsRecordsAndARecreatedOneIsMirroredAnew(SourceKafka shared) {
        String anew = "created-anew";
        String gone = "deleted";
        operator.create("shared-topics", shared.bootstrap());
        for (String topic : List.of(anew, gone)) {
            Fill.create(shared.bootstrap(), topic, 1, Map.of());
            produce(shared.bootstrap(), topic, 10, "old");
        }
        mirrored(shared, "shared-topics", anew, gone);
        try (Admin admin = Fill.admin(shared.bootstrap())) {
            get(admin.deleteTopics(List.of(anew, gone)).all());
        }
        Eventually.succeeds(PATIENCE, () -> Fill.create(shared.bootstrap(), anew, 1, Map.of()));
        produce(shared.bootstrap(), anew, 30, "new");
        MirrorPartitionDescription failed = operator.becomes("shared-topics", gone, 0, OnScriptedSource::failedForGood);
        assertThat(failed.error()).isEqualTo(StatusCode.TOPIC_DELETED.of());
        assertThat(Reading.all(kagami.bootstrap(), gone, "read_uncommitted")).hasSize(1 + 10);
        operator.becomes("shared-topics", anew, 0, partition -> partition.destinationOffset() == 30);
        assertThat(Reading.all(kagami.bootstrap(), anew, "read_uncommitted"))
                .isEqualTo(Reading.all(shared.bootstrap(), anew, "read_uncommitted"));
    }

    /** Both at once: the start of the source's log is above our end, and inside of a batch. */
    @Test
    void m13_recordsDeletedBeforeTheyWereCopiedAreInTheLedgerToTheOffset(SourceKafka shared) {
        String topic = "overtaken";
        operator.create("shared-gap", shared.bootstrap());
        Fill.create(shared.bootstrap(), topic, 1, Map.of());
        produce(shared.bootstrap(), topic, 10, "copied");
        mirrored(shared, "shared-gap", topic);
        operator.done(PrivateApi.PAUSE_MIRROR_TOPICS, "shared-gap", topic);
        operator.becomes("shared-gap", topic, 0, p -> p.state().equals("PAUSED"));
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(
                shared.bootstrap(),
                Map.of(ProducerConfig.LINGER_MS_CONFIG, 60_000, ProducerConfig.BATCH_SIZE_CONFIG, 1 << 20))) {
            for (int batch = 0; batch < 3; batch++) {
                for (int i = 0; i < 20; i++) {
                    producer.send(new ProducerRecord<>(topic, 0, null, Fill.bytes("batch " + batch)));
                }
                producer.flush();
            }
        }
        IrregularLogs.moveStart(shared, topic, 37);
        operator.done(PrivateApi.RESUME_MIRROR_TOPICS, "shared-gap", topic);
        Eventually.mirrored(PATIENCE, shared.bootstrap(), kagami.bootstrap(), List.of(topic));
        Eventually.succeeds(PATIENCE, () -> RawComparer.assertIdentical(shared.bootstrap(), kagami.bootstrap(), topic));
        assertThat(operator.ledger(topic))
                .singleElement()
                .satisfies(entry -> assertThat(entry)
                        .containsEntry("kind", "RETENTION_GAP")
                        .hasEntrySatisfying(
                                "firstOffset", at -> assertThat(number(at)).isEqualTo(10))
                        .hasEntrySatisfying(
                                "lastOffset", at -> assertThat(number(at)).isEqualTo(36)));
        assertThat(Reading.all(kagami.bootstrap(), topic, "read_uncommitted"))
                .isEqualTo(Reading.all(shared.bootstrap(), topic, "read_uncommitted"));
    }

    @Test
    void m1_aBrokerIsAwayForTwentySecondsAndLeadersMoveAndNoOtherPartitionPauses() {
        // one partition that lives on each broker alone, and three whose leaders can move
        Fill.create(
                three.bootstrap(),
                List.of(
                        new NewTopic("alone", Map.of(0, List.of(1), 1, List.of(2), 2, List.of(3))),
                        new NewTopic("moving", Map.of(0, List.of(1, 2, 3), 1, List.of(2, 3, 1), 2, List.of(3, 1, 2)))));
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(
                three.bootstrap(),
                Map.of(ProducerConfig.LINGER_MS_CONFIG, 0, ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 120_000))) {
            write(producer, "alone", Set.of(0, 1, 2));
            write(producer, "moving", Set.of(0, 1, 2));
            mirrored(three, "three", "alone", "moving");

            three.stop(3);
            othersNeverPause(producer);
            allMirroring();
            three.resume(3);
            write(producer, "alone", Set.of(0, 1, 2));
            same(three, "alone", "moving");

            // without goodbye this time: leaders move by election
            three.kill(2);
            write(producer, "moving", Set.of(0, 1, 2));
            Eventually.succeeds(
                    PATIENCE,
                    () -> assertThat(Eventually.ends(kagami.bootstrap(), List.of("moving")))
                            .isEqualTo(Eventually.ends(three.bootstrap(), List.of("moving"))));
            three.resume(2);
            write(producer, "alone", Set.of(0, 1, 2));
            same(three, "alone", "moving");
            allMirroring();
        }
    }

    private static void allMirroring() {
        for (String topic : List.of("alone", "moving")) {
            assertThat(operator.partitions("three", topic)).hasSize(3).allMatch(OnScriptedSource::isMirroring);
        }
    }

    /** Through the whole outage round after round of new records arrives, on every partition but the absent one. */
    private static void othersNeverPause(KafkaProducer<byte[], byte[]> producer) {
        long until = System.nanoTime() + OUTAGE.toNanos();
        int rounds = 0;
        while (System.nanoTime() < until) {
            Map<String, Long> before = Eventually.ends(kagami.bootstrap(), List.of("alone", "moving"));
            write(producer, "alone", Set.of(0, 1));
            write(producer, "moving", Set.of(0, 1, 2));
            Eventually.succeeds(Duration.ofSeconds(60), () -> {
                Map<String, Long> now = Eventually.ends(kagami.bootstrap(), List.of("alone", "moving"));
                Set<String> standing = new TreeSet<>(before.keySet());
                standing.removeIf(p -> now.get(p) > before.get(p));
                assertThat(standing).containsExactly("alone-2");
            });
            rounds++;
        }
        assertThat(rounds).as("rounds while one partition was away").isGreaterThan(3);
    }

    private static void write(KafkaProducer<byte[], byte[]> producer, String topic, Set<Integer> partitions) {
        partitions.stream()
                .map(p -> producer.send(new ProducerRecord<>(topic, p, null, Fill.bytes("record for " + p))))
                .toList()
                .forEach(Fill::get);
    }
}
