package io.kagami.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.GroupMember;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Kafka's own consumers with {@code group.protocol=consumer} (KIP-848), its tools, and a broker that is killed under them. */
@ExtendWith(Sources.class)
@FullTier
class ConsumerProtocolIT {
    private static final Duration SOON = Duration.ofSeconds(30);
    private static SourceKafka tools;
    private static KagamiProcess kagami;

    @BeforeAll
    static void start(SourceKafka source) {
        tools = source;
        kagami = KagamiProcess.start(
                "consumer-protocol",
                Map.of(
                        "group.consumer.min.heartbeat.interval.ms", "100",
                        "group.consumer.heartbeat.interval.ms", "200",
                        "group.consumer.assignment.interval.ms", "0",
                        "offsets.topic.num.partitions", "1"));
    }

    @AfterAll
    static void stop() {
        kagami.close();
    }

    private static GroupMember member(String group, String protocol, String topic) {
        return new GroupMember(
                kagami.bootstrap(),
                group,
                protocol,
                (consumer, listener) -> consumer.subscribe(List.of(topic), listener));
    }

    private static Set<String> partitions(String topic, int count) {
        return IntStream.range(0, count).mapToObj(p -> topic + "-" + p).collect(Collectors.toCollection(TreeSet::new));
    }

    /** All partitions have one owner each, and no member has more than its share. */
    private static void awaitShared(Set<String> partitions, int mostEach, GroupMember... members) {
        Eventually.succeeds(SOON, () -> {
            List<String> all = new ArrayList<>();
            for (GroupMember member : members) {
                assertThat(member.assigned()).hasSizeLessThanOrEqualTo(mostEach);
                all.addAll(member.assigned());
            }
            assertThat(all).containsExactlyInAnyOrderElementsOf(partitions);
        });
    }

    private static void produce(String topic, int partitions, int each) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(kagami.bootstrap(), Map.of())) {
            for (int i = 0; i < partitions * each; i++) {
                producer.send(new ProducerRecord<>(topic, i % partitions, null, Fill.bytes("record " + i)));
            }
        }
    }

    private static void awaitRecords(int count, GroupMember... members) {
        Eventually.succeeds(SOON, () -> assertThat(
                        Stream.of(members).mapToInt(GroupMember::records).sum())
                .isEqualTo(count));
    }

    private static String run(String tool, String... args) {
        Path out = kagami.dir().resolve("tool");
        assertThat(tools.runTool(tool, List.of(args), out)).as(tool).isZero();
        return Checkout.read(out);
    }

    @Test
    void theShellDescribesGroupsOfEitherProtocol() {
        Fill.create(kagami.bootstrap(), "described", 1, Map.of());
        produce("described", 1, 7);
        try (GroupMember classic = member("shell-classic", "classic", "described");
                GroupMember consumer = member("shell-consumer", "consumer", "described")) {
            awaitRecords(7, classic);
            awaitRecords(7, consumer);
            Eventually.succeeds(SOON, () -> assertThat(groups("--describe"))
                    .contains("shell-classic described 0 7 7 0 Stable 1", "shell-consumer described 0 7 7 0 Stable 1"));
            assertThat(groups("--list"))
                    .contains("shell-classic classic consumer Stable 1", "shell-consumer consumer consumer Stable 1");
        }
    }

    private static List<String> groups(String action) {
        return Cli.kagami("groups", action, "--bootstrap-server", kagami.bootstrap())
                .ok()
                .out()
                .lines()
                .map(line -> line.strip().replaceAll(" +", " "))
                .toList();
    }

    @Test
    void threeMembersShareATopicWhileTheBrokerIsKilled() throws IOException {
        Fill.create(kagami.bootstrap(), "shared", 6, Map.of());
        produce("shared", 6, 10);
        try (GroupMember first = member("sharers", "consumer", "shared");
                GroupMember second = member("sharers", "consumer", "shared")) {
            try (GroupMember third = member("sharers", "consumer", "shared")) {
                awaitShared(partitions("shared", 6), 2, first, second, third);
                awaitRecords(60, first, second, third);
                Set<String> before = first.assigned();
                kagami.kill9();
                kagami.start();
                produce("shared", 6, 10);
                awaitRecords(120, first, second, third);
                assertThat(first.assigned()).as("nothing moved").isEqualTo(before);
                assertThat(run(
                                "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
                                "--bootstrap-server",
                                kagami.bootstrap(),
                                "--describe",
                                "--group",
                                "sharers"))
                        .contains("shared")
                        .doesNotContain("Error");
            }
            awaitShared(partitions("shared", 6), 3, first, second);
        }
        dumpIsRead();
    }

    /** Kafka's own decoder knows every kind of record that such a group leaves behind. */
    private static void dumpIsRead() throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.list(kagami.data().resolve("__consumer_offsets-0"))) {
            files = all.filter(file -> file.toString().matches(".*/0+\\.log")).toList();
        }
        String dumped = run(
                "org.apache.kafka.tools.DumpLogSegments",
                "--offsets-decoder",
                "--files",
                files.get(0).toString());
        assertThat(dumped)
                .contains("\"epoch\":", "\"subscribedTopicNames\":[\"shared\"]", "\"assignmentEpoch\":")
                .contains("\"assignedPartitions\":", "\"assignmentEpochs\":")
                .doesNotContain("Exception", "Could not decode");
    }

    @Test
    void theMembersOfAGroupChangeTheirProtocolOneByOne() {
        Fill.create(kagami.bootstrap(), "moved", 4, Map.of());
        produce("moved", 4, 10);
        Set<String> all = partitions("moved", 4);
        GroupMember one = member("movers", "classic", "moved");
        GroupMember two = member("movers", "classic", "moved");
        awaitShared(all, 2, one, two);
        awaitRecords(40, one, two);
        one.close();
        one = member("movers", "consumer", "moved");
        awaitShared(all, 2, one, two);
        two.close();
        two = member("movers", "consumer", "moved");
        awaitShared(all, 2, one, two);
        one.close();
        one = member("movers", "classic", "moved");
        awaitShared(all, 2, one, two);
        two.close();
        awaitShared(all, 4, one);
        assertThat(one.records() + two.records()).as("nothing was read twice").isZero();
        one.close();
    }

    @Test
    void aRegularExpressionFindsTopicsThatComeLater() {
        Fill.create(kagami.bootstrap(), "found-1", 2, Map.of());
        try (GroupMember member = new GroupMember(
                kagami.bootstrap(),
                "finders",
                "consumer",
                (consumer, listener) -> consumer.subscribe(new SubscriptionPattern("found-[0-9]+"), listener))) {
            awaitShared(partitions("found-1", 2), 2, member);
            Fill.create(kagami.bootstrap(), "found-2", 1, Map.of());
            Set<String> both = partitions("found-1", 2);
            both.addAll(partitions("found-2", 1));
            awaitShared(both, 3, member);
        }
    }
}
