package io.kagami.it.push;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ResourceAccessMode.READ;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Guide;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Operator;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.KeptItem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * A shell runs the commands of the guide against three nodes and Kafka. Each case has its own topic, and a group of the same name. The cases that
 * kill a process run alone.
 */
@FullTier
@Execution(ExecutionMode.CONCURRENT)
class UndoGuideIT {
    private static final Guide GUIDE = new Guide("docs/mirror/undo.md");
    private static final Guide RUNBOOK = new Guide("docs/mirror/failover-runbook.md");
    private static final String PROCESSES = "processes";
    private static final String PROD = "prod";
    private static final String STATE_TOPIC = "__mirror_state";
    private static final Map<String, String> CONFIGS = Map.of("retention.ms", "2592000000", "segment.ms", "1000");
    private static final int PARTITIONS = 3;
    private static final int RECORDS = 300;
    private static final int KEYS = 10;
    private static final long COMMITTED = 120;

    /** The time in which synced offsets become covered. */
    private static final long COVERED_MS = 5_000;

    @AutoClose
    private static SourceKafka kafka;

    @AutoClose
    private static Admin admin;

    @AutoClose
    private static KagamiCluster nodes;

    private static Path bucket;

    @BeforeAll
    static void start() {
        bucket = TestDirs.fresh("undo-bucket");
        Map<String, String> config = new HashMap<>(Pushes.KAGAMI_CONFIG);
        config.putAll(Map.of(
                "default.replication.factor", "3",
                "min.insync.replicas", "2",
                "offsets.topic.num.partitions", "3",
                "mirror.state.topic.num.partitions", "1",
                "bucket.url", bucket.toUri().toString(),
                "bucket.interval.ms", "2000",
                "remote.log.storage.system.enable", "true",
                "log.retention.check.interval.ms", "1000"));
        nodes = KagamiCluster.start("undo", 3, config);
        Map<String, String> eager = new HashMap<>(Sources.PROPERTIES);
        eager.putAll(Map.of("log.retention.check.interval.ms", "500", "log.initial.task.delay.ms", "500"));
        kafka = SourceKafka.start("undo", new SourceKafka.Spec(Sources.NEWEST, 1, eager, "512m"));
        admin = Fill.admin(kafka.bootstrap());
        nodes.awaitBrokers();
        createMirror(PROD, "topics.offload=offloaded");
    }

    @Test
    @ResourceLock(value = PROCESSES, mode = READ)
    void aDeletedTopicReturns() {
        Topic topic = new Topic(PROD, "deleted");
        List<VisibleRecord> records = topic.mirror(CONFIGS, KEYS);

        topic.delete();
        topic.awaitKept();
        topic.follow("See what is kept");
        topic.run("kagami mirrors undo prod --topics orders --dry-run");
        assertThat(Fill.get(admin.listTopics().names())).doesNotContain(topic.name());
        topic.undo();

        topic.assertUndone(records, CONFIGS);
    }

    @Test
    @ResourceLock(value = PROCESSES, mode = READ)
    void theRecordsOfARecreatedTopicFollowTheOldOnes() {
        Topic topic = new Topic(PROD, "recreated");
        List<VisibleRecord> records = topic.mirror(CONFIGS, KEYS);
        List<VisibleRecord> newer = topic.recreate();

        topic.undo();

        topic.assertUndone(topic.assertAppended(kafka.bootstrap(), records, newer), CONFIGS);
    }

    @Test
    @ResourceLock(value = PROCESSES, mode = READ)
    void aWrongRetentionIsUndone() {
        Topic topic = new Topic(PROD, "retention");
        List<VisibleRecord> records = topic.mirror(CONFIGS, KEYS);
        topic.shortenRetention();

        topic.undo();

        topic.assertUndone(records, CONFIGS);
    }

    @Test
    @ResourceLock(value = PROCESSES, mode = READ)
    void aWrongPolicyIsUndone() {
        Topic topic = new Topic(PROD, "policy");
        List<VisibleRecord> records = new ArrayList<>(topic.mirror(CONFIGS, KEYS));
        TopicConfigs.set(kafka.bootstrap(), topic.name(), Map.of("cleanup.policy", "compact"));
        // These roll the segments for the cleaner.
        records.addAll(topic.write(kafka.bootstrap(), "since", KEYS, KEYS));
        records.sort(VisibleRecord.ORDER);
        topic.awaitRemoval(kafka.bootstrap());
        topic.awaitKept();

        topic.undo();

        // The undo sets the earlier value, which the topic had inherited.
        Map<String, String> configs = new HashMap<>(CONFIGS);
        configs.put("cleanup.policy", "delete");
        topic.assertUndone(records, configs);
    }

    @Test
    @ResourceLock(value = PROCESSES, mode = READ)
    void deletedRecordsReturnAndTheGroupThatSkippedThemMovesBack() {
        Topic topic = new Topic(PROD, "purged");
        List<VisibleRecord> records = topic.mirror(CONFIGS, KEYS);
        topic.deleteRecords();
        topic.commit(RECORDS);
        topic.awaitKept();

        topic.undo();

        topic.assertUndone(records, CONFIGS);
    }

    @Test
    @ResourceLock(value = PROCESSES, mode = READ)
    void valuesThatBadRecordsHaveReplacedReturnToACompactedTopic() {
        Topic topic = new Topic(PROD, "compacted");
        Map<String, String> configs =
                Map.of("cleanup.policy", "compact", "segment.ms", "1000", "min.cleanable.dirty.ratio", "0.001");
        List<VisibleRecord> records = topic.mirror(configs, RECORDS);
        Instant before = awaitPoint();
        topic.write(kafka.bootstrap(), "bad", RECORDS, RECORDS);
        topic.commit(2 * RECORDS);
        Eventually.succeeds(SOON, () -> {
            topic.write(kafka.bootstrap(), "roll", 1, 1);
            topic.assertRemoval(kafka.bootstrap());
            topic.assertRemoval(nodes.bootstrap());
        });

        topic.goBack(before);

        topic.assertUndone(records, configs);
    }

    @Test
    @ResourceLock(value = PROCESSES, mode = READ)
    void badRecordsLeaveAnOffloadedTopicAndAreKeptUntilAccepted() {
        Topic topic = new Topic(PROD, "offloaded");
        List<VisibleRecord> records = topic.mirror(CONFIGS, KEYS);
        TopicConfigs.set(nodes.bootstrap(), topic.name(), Map.of("local.retention.ms", "1000"));
        Instant before = awaitPoint();
        List<VisibleRecord> bad = new ArrayList<>(topic.write(kafka.bootstrap(), "bad", RECORDS, KEYS));
        topic.commit(2 * RECORDS);
        Eventually.succeeds(SOON, () -> {
            bad.addAll(topic.write(kafka.bootstrap(), "roll", 1, 1));
            assertThat(Fill.get(nodes.admin()
                                    .listOffsets(topic.each(partition -> OffsetSpec.earliestLocal()))
                                    .all())
                            .values())
                    .allMatch(start -> start.offset() > RECORDS);
        });

        topic.goBack(before);

        topic.assertUndone(records, CONFIGS);
        assertThat(topic.kept()).singleElement().returns((long) bad.size(), KeptItem::records);
        topic.follow("See what is kept");
        topic.follow("Accept a change");
        assertThat(topic.kept()).isEmpty();
    }

    @Test
    @ResourceLock(value = PROCESSES, mode = READ)
    void theStandbyKeepsItsLongerHistory() {
        createMirror("archive", "topic.properties.exclude=retention.ms,retention.bytes");
        Topic topic = new Topic("archive", "history");
        Fill.create(
                kafka.bootstrap(), topic.name(), PARTITIONS, Map.of("retention.ms", "-1", "segment.ms", "86400000"));
        long oldMs = Instant.now().minus(Duration.ofDays(10)).toEpochMilli();
        topic.send(
                kafka.bootstrap(),
                3_000,
                i -> new ProducerRecord<>(topic.name(), i % PARTITIONS, oldMs, null, new byte[1_000]));
        topic.send(
                kafka.bootstrap(),
                100,
                i -> new ProducerRecord<>(topic.name(), i % PARTITIONS, null, Fill.bytes("young" + i)));
        List<VisibleRecord> all = topic.read(kafka.bootstrap());
        topic.commit(1_010);
        topic.start();
        Map<String, String> year = Map.of("retention.ms", "31536000000", "retention.bytes", "-1");
        TopicConfigs.set(nodes.bootstrap(), topic.name(), year);
        TopicConfigs.set(kafka.bootstrap(), topic.name(), Map.of("retention.ms", "604800000"));
        topic.awaitRemoval(kafka.bootstrap());
        List<VisibleRecord> young = topic.read(kafka.bootstrap());
        Instant before = awaitPoint();
        topic.write(kafka.bootstrap(), "bad", 50, 1);

        topic.goBack(before);

        VisibleRecord.assertSame(topic.read(kafka.bootstrap()), young);
        topic.assertCommitted(admin, 1_010);
        assertThat(topic.configs(kafka.bootstrap())).containsEntry("retention.ms", "604800000");
        topic.awaitReady();
        VisibleRecord.assertSame(topic.read(nodes.bootstrap()), all);
        assertThat(all).hasSize(3_100);
        assertThat(topic.configs(nodes.bootstrap())).containsAllEntriesOf(year);
    }

    @Test
    @ResourceLock(PROCESSES)
    void theCommandSucceedsAlthoughTheCoordinatorIsKilled() {
        Topic topic = new Topic(PROD, "interrupted");
        List<VisibleRecord> records = topic.mirror(CONFIGS, KEYS);
        topic.shortenRetention();
        int coordinator = nodes.leader(STATE_TOPIC, 0);

        CompletableFuture<Void> undo = CompletableFuture.runAsync(topic::undo, task -> new Thread(task).start());
        try (Operator operator = new Operator(nodes.node(coordinator).bootstrap())) {
            Eventually.within(SOON).until(() -> undo.isDone() || isPushing(operator));
        }
        try {
            nodes.node(coordinator).kill9();
            assertThat(undo).isNotDone().succeedsWithin(Pushes.PATIENCE);
        } finally {
            heal();
        }

        topic.assertUndone(records, CONFIGS);
    }

    private static boolean isPushing(Operator operator) {
        return operator.describe(PROD).pushes().stream()
                .anyMatch(topic -> topic.topic().equals("interrupted"));
    }

    @Test
    @ResourceLock(PROCESSES)
    void topicsReturnAfterTheirLeaderHasLostItsDisk() {
        Topic topic = new Topic(PROD, "wiped");
        List<VisibleRecord> records = topic.mirror(CONFIGS, KEYS);
        List<VisibleRecord> newer = topic.recreate();
        Topic purged = new Topic(PROD, "unsaved");
        List<VisibleRecord> deleted = purged.mirror(CONFIGS, KEYS);
        purged.deleteRecords();
        int coordinator = nodes.leader(STATE_TOPIC, 0);
        for (Topic each : List.of(topic, purged)) {
            assertThat(nodes.partitions(each.name()))
                    .anyMatch(partition -> partition.leader().id() == coordinator);
        }

        nodes.wipe(coordinator);
        nodes.start();
        topic.undo();

        topic.assertUndone(topic.assertAppended(kafka.bootstrap(), records, newer), CONFIGS);
        heal();

        purged.undo();
        purged.assertUndone(deleted, CONFIGS);
    }

    @Test
    @ResourceLock(PROCESSES)
    void theTailOfAReturnedSourceIsAppendedOnce() {
        createMirror("site");
        Topic topic = new Topic("site", "tail");
        List<VisibleRecord> records = new ArrayList<>(topic.mirror(CONFIGS, KEYS));
        kafka.kill(1);
        try {
            RUNBOOK.code("4. Fail over", "sh").forEach(topic::run);
        } finally {
            kafka.resume(1);
        }
        records.addAll(topic.write(nodes.bootstrap(), "on Kagami", 5, 5));
        Eventually.succeeds(SOON, () -> Eventually.ends(kafka.bootstrap(), List.of(topic.name())));
        List<VisibleRecord> tail = topic.write(kafka.bootstrap(), "tail", 20, 20);

        for (int round = 0; round < 2; round++) {
            RUNBOOK.code("The source returns", "sh").forEach(topic::run);
            topic.assertAppended(nodes.bootstrap(), records, tail);
        }
    }

    private static void heal() {
        nodes.start();
        nodes.awaitBrokers();
        nodes.awaitInSync();
        Fill.get(nodes.admin().electLeaders(ElectionType.PREFERRED, null).partitions());
    }

    private static void createMirror(String name, String... configs) {
        try (Operator operator = new Operator(nodes.node(1).bootstrap())) {
            operator.create(name, kafka.bootstrap(), configs);
        }
    }

    /** Returns a time at which the backup has the present records and offsets. */
    private static Instant awaitPoint() {
        long afterMs = System.currentTimeMillis() + COVERED_MS;
        Eventually.within(SOON)
                .ignoreExceptions()
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> {
                    try (Stream<Path> files = Files.walk(bucket)) {
                        assertThat(files.flatMap(file ->
                                        PointKey.parse(bucket.relativize(file).toString()).stream()))
                                .anyMatch(point -> point.complete() && point.timeMs() > afterMs);
                    }
                });
        return Instant.now();
    }

    private static List<List<Object>> withoutOffsets(List<VisibleRecord> records) {
        return records.stream()
                .map(each -> List.<Object>of(each.partition(), each.timestamp(), each.key(), each.value()))
                .toList();
    }

    private record Topic(String mirror, String name) {
        /** Creates, fills and mirrors the topic, and returns its records. */
        List<VisibleRecord> mirror(Map<String, String> configs, int keys) {
            Fill.create(kafka.bootstrap(), name, PARTITIONS, configs);
            List<VisibleRecord> records = write(kafka.bootstrap(), "good", RECORDS, keys);
            commit(COMMITTED);
            start();
            Eventually.succeeds(SOON, () -> assertCommitted(nodes.admin(), COMMITTED));
            awaitReady();
            return records;
        }

        void start() {
            try (Operator operator = new Operator(nodes.node(1).bootstrap())) {
                operator.done(PrivateApi.START_MIRROR_TOPICS, mirror, name);
            }
            Eventually.mirrored(SOON, kafka.bootstrap(), nodes.bootstrap(), List.of(name));
        }

        void delete() {
            Fill.get(admin.deleteTopics(List.of(name)).all());
        }

        /** Returns the records of the new topic. */
        List<VisibleRecord> recreate() {
            delete();
            // The broker applies the deletion later, and until then the old topic would pass for the new one.
            Eventually.succeeds(
                    SOON, () -> assertThat(Fill.get(admin.listTopics().names())).doesNotContain(name));
            Fill.create(kafka.bootstrap(), name, PARTITIONS, Map.of("retention.ms", "3600000"));
            List<VisibleRecord> newer = write(kafka.bootstrap(), "since", 20, 20);
            commit(7);
            awaitKept();
            return newer;
        }

        void deleteRecords() {
            Fill.get(admin.deleteRecords(each(partition -> RecordsToDelete.beforeOffset(200)))
                    .all());
            awaitRemoval(nodes.bootstrap());
        }

        void shortenRetention() {
            TopicConfigs.set(kafka.bootstrap(), name, Map.of("retention.ms", "1000"));
            awaitRemoval(kafka.bootstrap());
            awaitKept();
        }

        void awaitRemoval(String bootstrap) {
            Eventually.succeeds(SOON, () -> assertRemoval(bootstrap));
        }

        void assertRemoval(String bootstrap) {
            assertThat(read(bootstrap)).noneMatch(record -> record.offset() == COMMITTED);
        }

        List<KeptItem> kept() {
            try (Operator operator = new Operator(nodes.node(1).bootstrap())) {
                ListKeptRecordsResponse response = operator.ask(
                        PrivateApi.LIST_KEPT_RECORDS,
                        new MirrorTopicsRequest(mirror, List.of(name), List.of(), List.of()),
                        ListKeptRecordsResponse.class);
                assertThat(response.errorCode()).as("%s", response).isZero();
                return response.items();
            }
        }

        void awaitKept() {
            Eventually.within(SOON)
                    .pollInterval(Duration.ofSeconds(1))
                    .untilAsserted(() -> assertThat(kept()).anyMatch(KeptItem::undoable));
        }

        void undo() {
            follow("Undo a mistake");
        }

        void goBack(Instant time) {
            GUIDE.code("Go back in time", "sh").forEach(line -> run(line.replace("2h ago", time.toString())));
        }

        void follow(String section) {
            GUIDE.code(section, "sh").forEach(this::run);
        }

        void run(String line) {
            Guide.run(Guide.confirmed(line).replace(PROD, mirror).replace("orders", name), nodes.bootstrap());
        }

        /** Kafka has this state, and the standby has it too and mirrors new records. */
        void assertUndone(List<VisibleRecord> records, Map<String, String> configs) {
            VisibleRecord.assertSame(read(kafka.bootstrap()), records);
            assertThat(configs(kafka.bootstrap())).isEqualTo(configs);
            assertCommitted(admin, COMMITTED);

            send(
                    kafka.bootstrap(),
                    PARTITIONS,
                    i -> new ProducerRecord<>(name, i, Fill.bytes("new key"), Fill.bytes("after")));
            awaitReady();
            VisibleRecord.assertSame(read(nodes.bootstrap()), read(kafka.bootstrap()));
            assertThat(read(nodes.bootstrap())).hasSize(records.size() + PARTITIONS);
            assertThat(configs(nodes.bootstrap())).containsAllEntriesOf(configs);
            assertCommitted(nodes.admin(), COMMITTED);
            Eventually.succeeds(SOON, () -> assertThat(kept()).noneMatch(KeptItem::undoable));
        }

        /** Returns all records, which must be the old ones at their offsets and then the newer ones. */
        List<VisibleRecord> assertAppended(String bootstrap, List<VisibleRecord> old, List<VisibleRecord> newer) {
            List<VisibleRecord> all = read(bootstrap);
            assertThat(all).containsAll(old);
            assertThat(withoutOffsets(
                            all.stream().filter(record -> !old.contains(record)).toList()))
                    .isEqualTo(withoutOffsets(newer));
            return all;
        }

        void awaitReady() {
            Eventually.mirrored(SOON, kafka.bootstrap(), nodes.bootstrap(), List.of(name));
            Eventually.within(SOON)
                    .pollInterval(Duration.ofSeconds(3))
                    .untilAsserted(() -> Cli.kagami(
                                    "mirrors",
                                    "check",
                                    mirror,
                                    "--topics",
                                    name,
                                    "--bootstrap-server",
                                    nodes.bootstrap())
                            .ok());
        }

        List<VisibleRecord> read(String bootstrap) {
            return VisibleRecord.read(bootstrap, List.of(name));
        }

        Map<String, String> configs(String bootstrap) {
            return TopicConfigs.read(bootstrap, List.of(name)).get(name);
        }

        /** Writes so many records to each partition, and returns them. */
        List<VisibleRecord> write(String bootstrap, String label, int records, int keys) {
            Map<String, Long> ends = Eventually.ends(bootstrap, List.of(name));
            send(
                    bootstrap,
                    PARTITIONS * records,
                    i -> new ProducerRecord<>(
                            name, i % PARTITIONS, Fill.bytes("key" + i / PARTITIONS % keys), Fill.bytes(label + i)));
            List<VisibleRecord> written = read(bootstrap).stream()
                    .filter(record ->
                            record.offset() >= ends.get(record.partition().toString()))
                    .toList();
            assertThat(written).hasSize(PARTITIONS * records);
            return written;
        }

        void send(String bootstrap, int count, IntFunction<ProducerRecord<byte[], byte[]>> records) {
            try (var producer = Fill.producer(bootstrap, Map.of())) {
                IntStream.range(0, count)
                        .mapToObj(records)
                        .map(producer::send)
                        .toList()
                        .forEach(Fill::get);
            }
        }

        void commit(long offset) {
            Fill.get(admin.alterConsumerGroupOffsets(name, each(partition -> new OffsetAndMetadata(offset)))
                    .all());
        }

        void assertCommitted(Admin cluster, long offset) {
            assertThat(Fill.get(cluster.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata()))
                    .hasSize(PARTITIONS)
                    .allSatisfy((partition, committed) ->
                            assertThat(committed.offset()).as("%s", partition).isEqualTo(offset));
        }

        <T> Map<TopicPartition, T> each(IntFunction<T> value) {
            return IntStream.range(0, PARTITIONS)
                    .boxed()
                    .collect(Collectors.toMap(partition -> new TopicPartition(name, partition), value::apply));
        }
    }
}
