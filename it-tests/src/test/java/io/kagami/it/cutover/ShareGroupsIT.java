package io.kagami.it.cutover;

import static io.kagami.it.cutover.Clusters.MIRROR;
import static io.kagami.it.cutover.SourceAccess.APPLICATION_USER;
import static io.kagami.it.cutover.SourceAccess.MIRROR_USER;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.cutover.ShareWorker.Delivery;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KafkaTools;
import io.kagami.it.support.Operator;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Kafka's share consumer and tools, on three secured nodes of each cluster. */
@FullTier
@TestMethodOrder(MethodOrderer.MethodName.class)
class ShareGroupsIT {
    private static final String KAFKA = "4.4.0";
    /** The remedy for repeats names it. */
    private static final String OPT_IN = "groups.share.acknowledgements";

    private static final int ROUND = 100;
    private static final int RELEASED = 40;
    private static final int REJECTED = 60;

    private static Clusters clusters;
    private static MirrorCommands commands;

    @BeforeAll
    static void start() throws Exception {
        clusters = new Clusters();
        clusters.startWithoutMirror(
                "share-groups",
                KAFKA,
                Map.of("group.share.min.heartbeat.interval.ms", "1000", "group.share.heartbeat.interval.ms", "1000"));
        clusters.allow(MIRROR_USER, "TOPIC *", "READ", "DESCRIBE_CONFIGS", "WRITE", "ALTER", "ALTER_CONFIGS");
        clusters.allow(MIRROR_USER, "GROUP *", "READ", "DESCRIBE_CONFIGS");
        clusters.allow(MIRROR_USER, "CLUSTER kafka-cluster", "ALTER");
        for (String resource : List.of("TOPIC *", "GROUP *")) {
            clusters.allow(APPLICATION_USER, resource, "READ");
        }
        try (Operator operator = clusters.operator()) {
            SourceAccess.createMirror(operator, MIRROR, clusters.kafka(), Map.of("groups.sync.interval.ms", "1000"));
        }
        commands = new MirrorCommands(clusters);
    }

    @AfterAll
    static void stop() {
        clusters.close();
    }

    private static void copyAcknowledgements(boolean copy) {
        String right = "ALLOW " + MIRROR_USER + " CLUSTER_ACTION CLUSTER kafka-cluster";
        if (copy) {
            TestAcls.create(clusters.admin(Side.KAFKA), right);
        } else {
            TestAcls.delete(clusters.admin(Side.KAFKA), right);
        }
        clusters.kafka().awaitMetadata();
        commands.alter(OPT_IN + "=" + copy);
    }

    /** The group has the name of its topic. */
    private static void create(Side side, String name, int partitions) {
        Admin admin = clusters.admin(side);
        Fill.get(admin.createTopics(List.of(new NewTopic(name, partitions, (short) 3)))
                .all());
        Fill.get(admin.incrementalAlterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.GROUP, name),
                        List.of(new AlterConfigOp(
                                new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET))))
                .all());
        clusters.kafka().awaitMetadata();
    }

    private static void mirror(String name) {
        create(Side.KAFKA, name, 1);
        commands.run("start", List.of(name));
    }

    /** One batch for each partition. */
    private static void produce(Side side, String topic, int partitions, int records) {
        ClientProperties client = side == Side.KAFKA
                ? ClientProperties.of("bootstrap.servers", clusters.kafka().plaintext())
                : clusters.kagamiAdministrator();
        try (var producer = new KafkaProducer<>(
                client.with("linger.ms", "60000").configs(), new StringSerializer(), new StringSerializer())) {
            var sent = IntStream.range(0, records)
                    .mapToObj(i -> producer.send(new ProducerRecord<>(topic, i % partitions, null, "r" + i)))
                    .toList();
            producer.flush();
            sent.forEach(Fill::get);
        }
    }

    private static ShareWorker worker(Side side, String name) throws Exception {
        return new ShareWorker(clusters.applications().get(side), name, name);
    }

    /** Accepts 98 new records, rejects one and releases one.  */
    private static void processRound(Side side, String name, long first) throws Exception {
        produce(side, name, 1, ROUND);
        try (ShareWorker worker = worker(side, name)) {
            worker.pollUntil(
                    each -> each.offset() == first + RELEASED
                            ? RELEASE
                            : each.offset() == first + REJECTED ? REJECT : ACCEPT,
                    done -> done.delivered().size() >= ROUND);
            assertThat(worker.confirmed()).hasSize(ROUND - 2);
        }
    }

    /** What the group gets on this side before a new record. */
    private static List<Delivery> pending(Side side, String name) throws Exception {
        produce(side, name, 1, 1);
        long last = clusters.ends(side, List.of(name)).get(new TopicPartition(name, 0)) - 1;
        try (ShareWorker worker = worker(side, name)) {
            worker.pollUntil(each -> ACCEPT, done -> done.confirmed().stream().anyMatch(each -> each.offset() == last));
            return worker.delivered().stream()
                    .filter(each -> each.offset() != last)
                    .toList();
        }
    }

    private static long end(Side side, String name) {
        return clusters.ends(side, List.of(name)).get(new TopicPartition(name, 0));
    }

    private static Cli.Result drain(String name) {
        return commands.run("drain", List.of(name), "--timeout", "2m");
    }

    private static Cli.Result handOver(String name) {
        commands.awaitPushed(List.of(name));
        return commands.run("handover", List.of(name));
    }

    @Test
    void withTheOptInRightOnlyTheReleasedRecordIsDeliveredAgain() throws Exception {
        copyAcknowledgements(true);
        mirror("whole");
        processRound(Side.KAFKA, "whole", 0);
        assertThat(drain("whole").out()).doesNotContain(OPT_IN);
        assertThat(pending(Side.KAGAMI, "whole"))
                .singleElement()
                .matches(each -> each.offset() == RELEASED && each.count() > 1);

        commands.run("push", List.of("whole"));
        long first = end(Side.KAGAMI, "whole");
        processRound(Side.KAGAMI, "whole", first);
        assertThat(handOver("whole").out()).doesNotContain(OPT_IN);
        assertThat(pending(Side.KAFKA, "whole"))
                .singleElement()
                .matches(each -> each.offset() == first + RELEASED && each.count() > 1);
    }

    @Test
    void withOrdinaryRightsNothingIsSkippedAndTheRepeatsAreReported() throws Exception {
        copyAcknowledgements(false);
        mirror("starts");
        processRound(Side.KAFKA, "starts", 0);
        assertRepeats(drain("starts"), pending(Side.KAGAMI, "starts"), 0);

        commands.run("push", List.of("starts"));
        long first = end(Side.KAGAMI, "starts");
        processRound(Side.KAGAMI, "starts", first);
        assertRepeats(handOver("starts"), pending(Side.KAFKA, "starts"), first);
    }

    private static void assertRepeats(Cli.Result result, List<Delivery> again, long first) {
        assertThat(again).map(Delivery::offset).contains(first + RELEASED).doesNotHaveDuplicates();
        assertThat(result.out())
                .contains(StatusCode.SHARE_REPEATS
                        .of("records", again.size() - 1, "groups", "starts")
                        .text());
    }

    @Test
    void aDrainOfAFinishedGroupRepeatsNothingWithOrdinaryRights() throws Exception {
        copyAcknowledgements(false);
        mirror("finished");
        produce(Side.KAFKA, "finished", 1, ROUND);
        try (ShareWorker worker = worker(Side.KAFKA, "finished")) {
            worker.pollUntil(each -> ACCEPT, done -> done.confirmed().size() == ROUND);
        }
        assertThat(drain("finished").out()).doesNotContain(OPT_IN);
        assertThat(pending(Side.KAGAMI, "finished")).isEmpty();
    }

    @Test
    void aGroupThatBeginsDuringAPauseIsNamedUntilItsTopicIsSynced() throws Exception {
        List<String> paused = List.of("resumed", "stopped");
        mirror("running");
        paused.forEach(ShareGroupsIT::mirror);
        commands.awaitMirrored(paused);
        commands.run("pause", paused);
        for (String name : paused) {
            processRound(Side.KAFKA, name, 0);
        }
        awaitUnsynced("resumed, stopped");

        commands.run("resume", List.of("resumed"));
        awaitUnsynced("stopped");
        assertThat(commands.run("failover", List.of("stopped")).out())
                .contains(StatusCode.SHARE_GROUPS.of("groups", "stopped").text());
        drain("resumed");
        assertThat(pending(Side.KAGAMI, "resumed")).map(Delivery::offset).contains((long) RELEASED);
    }

    private static void awaitUnsynced(String groups) {
        commands.await(mirror -> assertThat(mirror.syncs())
                .flatMap(sync -> sync.details().differences())
                .filteredOn(note -> note.is(StatusCode.SHARE_GROUPS))
                .map(note -> note.values().get("groups"))
                .containsExactly(groups));
    }

    @Test
    void aHandoverSetsTheStartOfAPartitionThatWasAddedWhileTheGroupWasEmpty() throws Exception {
        mirror("grown");
        drain("grown");
        Fill.get(clusters.admin(Side.KAGAMI)
                .alterShareGroupOffsets("grown", Map.of(new TopicPartition("grown", 0), 0L))
                .all());
        assertThat(pending(Side.KAGAMI, "grown")).isEmpty();
        Fill.get(clusters.admin(Side.KAGAMI)
                .createPartitions(Map.of("grown", NewPartitions.increaseTo(2)))
                .all());
        produce(Side.KAGAMI, "grown", 2, 2);
        commands.run("push", List.of("grown"));
        handOver("grown");

        assertThat(startOffsetOnKafka("grown", 1)).isZero();
        try (ShareWorker worker = worker(Side.KAFKA, "grown")) {
            worker.pollUntil(each -> ACCEPT, done -> done.confirmed().size() >= 2);
            assertThat(worker.delivered()).map(Delivery::partition).containsExactlyInAnyOrder(0, 1);
        }
    }

    private static long startOffsetOnKafka(String name, int partition) {
        return Fill.get(clusters.admin(Side.KAFKA)
                        .listShareGroupOffsets(Map.of(name, new ListShareGroupOffsetsSpec()))
                        .all())
                .get(name)
                .get(new TopicPartition(name, partition))
                .startOffset();
    }

    @Test
    void aGroupOnAForwardedTopicConsumesOnOneSideAtATime() throws Exception {
        copyAcknowledgements(true);
        mirror("moving");
        commands.awaitMirrored(List.of("moving"));
        commands.run("forward", List.of("moving"));
        try (ShareWorker moved = worker(Side.KAGAMI, "moving")) {
            try (ShareWorker before = worker(Side.KAFKA, "moving")) {
                produce(Side.KAFKA, "moving", 1, ROUND);
                before.pollUntil(each -> ACCEPT, done -> done.confirmed().size() == ROUND);
                moved.poll(each -> ACCEPT);
                commands.awaitWaiting("moving");
                assertThat(moved.poll(each -> ACCEPT)).isFalse();
            }
            produce(Side.KAGAMI, "moving", 1, ROUND);
            moved.pollUntil(each -> ACCEPT, done -> done.confirmed().size() >= ROUND);
            assertThat(moved.delivered())
                    .map(Delivery::offset)
                    .containsExactlyElementsOf(
                            LongStream.range(ROUND, 2 * ROUND).boxed().toList());
        }
        Eventually.succeeds(
                Duration.ofSeconds(60),
                () -> assertThat(startOffsetOnKafka("moving", 0)).isEqualTo(2 * ROUND));
        assertThat(pending(Side.KAFKA, "moving")).isEmpty();
    }

    @Test
    void aKilledNodeLosesNoConfirmedAcknowledgement() throws Exception {
        int partitions = 6;
        int records = 5_400;
        create(Side.KAGAMI, "killed", partitions);
        ClientProperties client = clusters.kagamiAdministrator();
        Set<List<Long>> done = new HashSet<>();
        Set<List<Long>> seen = new HashSet<>();
        int coordinator = 0;
        try (ShareWorker first = new ShareWorker(client, "killed", "killed");
                ShareWorker second = new ShareWorker(client, "killed", "killed")) {
            for (int part = 1; part <= 3; part++) {
                produce(Side.KAGAMI, "killed", partitions, records / 3);
                int produced = part * records / 3;
                Eventually.within(Duration.ofMinutes(2)).pollInSameThread().until(() -> {
                    for (ShareWorker worker : List.of(first, second)) {
                        worker.poll(each -> {
                            assertThat(done).as("confirmed").doesNotContain(key(each));
                            seen.add(key(each));
                            return ACCEPT;
                        });
                        worker.confirmed().forEach(each -> done.add(key(each)));
                    }
                    // The kill must meet records in flight.
                    return seen.size() >= (produced < records ? produced - records / 6 : records);
                });
                if (part == 1) {
                    coordinator = Fill.get(clusters.admin(Side.KAGAMI)
                                    .describeShareGroups(List.of("killed"))
                                    .all())
                            .get("killed")
                            .coordinator()
                            .id();
                    clusters.kill(Side.KAGAMI, coordinator);
                } else if (part == 2) {
                    assertThat(shareGroups("--describe", "--group", "killed", "--members"))
                            .hasSize(3);
                    clusters.restart(Side.KAGAMI, coordinator);
                }
            }
        }
        assertThat(seen).hasSize(records);
        assertThat(shareGroups("--list")).contains("killed");
        shareGroups("--reset-offsets", "--group", "killed", "--topic", "killed", "--to-earliest", "--execute");
        assertThat(shareGroups("--describe", "--group", "killed"))
                .filteredOn(line -> line.matches("killed +killed +\\d +0 +" + records / partitions))
                .hasSize(partitions);
        shareGroups("--delete-offsets", "--group", "killed", "--topic", "killed");
        shareGroups("--delete", "--group", "killed");
        assertThat(shareGroups("--list")).doesNotContain("killed");
    }

    private static List<Long> key(Delivery delivery) {
        return List.of((long) delivery.partition(), delivery.offset());
    }

    /** The lines that kafka-share-groups prints. */
    private static List<String> shareGroups(String... arguments) throws Exception {
        ClientProperties client = clusters.kagamiAdministrator();
        List<String> all = new ArrayList<>(List.of(
                "--bootstrap-server",
                client.address(),
                "--command-config",
                client.write(clusters.kafka().dir()).toString()));
        all.addAll(List.of(arguments));
        try (KafkaTools tools = new KafkaTools(KAFKA)) {
            KafkaTools.Result result = tools.run("org.apache.kafka.tools.consumer.group.ShareGroupCommand", all, "");
            assertThat(result.exitCode()).as("%s", result).isZero();
            return result.out()
                    .lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty())
                    .toList();
        }
    }
}
