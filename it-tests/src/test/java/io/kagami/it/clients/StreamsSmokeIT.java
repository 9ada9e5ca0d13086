package io.kagami.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.Announce;
import io.kagami.it.support.ApplicationProcess;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KafkaTools;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.SecuredCluster;
import io.kagami.it.support.security.TestAcls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.StreamsGroupDescription;
import org.apache.kafka.clients.admin.StreamsGroupMemberDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Kafka's StreamsSmokeTest and kafka-streams-groups, with group.protocol=streams and exactly-once processing, on three secured nodes. */
@FullTier
class StreamsSmokeIT {
    private static final String GROUP = "SmokeTest";
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    /** The driver produces for 90 seconds, and verifies for at most six minutes. */
    private static final Duration DRIVER_PATIENCE = Duration.ofMinutes(10);

    private static final List<String> TOPICS = List.of(
            "data",
            "echo",
            "max",
            "min",
            "min-suppressed",
            "min-raw",
            "dif",
            "sum",
            "sws-raw",
            "sws-suppressed",
            "cnt",
            "avg",
            "tagg",
            "fk");

    private final List<String> classPath = KafkaJars.classPath("streams-smoke-4.4.0", Announce::say);
    private Admin admin;
    private Path toolConfig;
    private String address;

    @Test
    void resultsAreExactAlthoughTheCoordinatorIsKilled() throws Exception {
        CertificateAuthority ca = new CertificateAuthority(TestDirs.fresh("stores-streams-smoke"), "ca");
        SecuredCluster secured = SecuredCluster.stopped(
                "streams-smoke",
                ca,
                Map.of(
                        "group.streams.num.standby.replicas",
                        "1",
                        "offsets.topic.num.partitions",
                        "4",
                        "transaction.state.log.num.partitions",
                        "4"));
        try (KagamiCluster cluster = secured.nodes();
                KafkaTools tools = new KafkaTools("4.4.0")) {
            cluster.start();
            admin = cluster.admin();
            toolConfig = secured.client("admin").write(TestDirs.fresh("streams-smoke-tool"));
            address = secured.tls().address();
            prepare(cluster);
            ClientProperties app = secured.client("app")
                    .with("group.protocol", "streams")
                    .with("processing.guarantee", "exactly_once_v2")
                    .with("replication.factor", "3")
                    .with("commit.interval.ms", "1000")
                    .with("transaction.timeout.ms", "60000");
            try (ApplicationProcess first = smokeTest("first", app.with("application.server", "first:1"), "process");
                    ApplicationProcess second = smokeTest(
                            "second",
                            app.with("application.server", "second:2").with("num.stream.threads", "2"),
                            "process")) {
                Eventually.succeeds(
                        PATIENCE, () -> assertThat(group().members()).hasSize(3));
                assertThat(group().groupState()).isEqualTo(GroupState.NOT_READY);
                assertThat(internalTopics()).isEmpty();
                TestAcls.create(admin, "ALLOW app CREATE TOPIC SmokeTest-*");
                awaitStable();
                process(cluster);
                awaitStable();
                assertThat(tool(tools, "--list", "--state")).contains(GROUP, GroupState.STABLE.toString());
                assertThat(tool(tools, "--describe", "--group", GROUP, "--members", "--verbose"))
                        .contains(group().members().stream()
                                .map(StreamsGroupMemberDescription::memberId)
                                .toList());
                assertThat(tool(tools, "--describe", "--group", GROUP, "--offsets"))
                        .contains("data");
                assertThat(List.of(first.output(), second.output())).allSatisfy(output -> assertThat(output.lines())
                        .noneMatch(line -> line.contains("SMOKE-TEST-CLIENT-EXCEPTION")));
            }
            resetAndDelete(tools);
        }
    }

    /** The driver takes no security configs, so it is the anonymous user of the PLAINTEXT listeners. */
    private void prepare(KagamiCluster cluster) {
        cluster.awaitBrokers();
        Fill.get(admin.createTopics(TOPICS.stream()
                        .map(topic -> new NewTopic(topic, 3, (short) 3).configs(Map.of("min.insync.replicas", "2")))
                        .toList())
                .all());
        TestAcls.create(
                admin,
                TOPICS.stream()
                        .flatMap(topic -> Stream.of("app READ", "app WRITE", "ANONYMOUS READ", "ANONYMOUS WRITE")
                                .map(right -> "ALLOW " + right + " TOPIC " + topic))
                        .toArray(String[]::new));
        TestAcls.create(
                admin,
                "ALLOW app READ GROUP SmokeTest",
                "ALLOW app WRITE TRANSACTIONAL_ID SmokeTest-*",
                "ALLOW app READ TOPIC SmokeTest-*",
                "ALLOW app WRITE TOPIC SmokeTest-*",
                "ALLOW app DELETE TOPIC SmokeTest-*");
    }

    private void process(KagamiCluster cluster) throws IOException {
        ClientProperties config = ClientProperties.of("bootstrap.servers", cluster.bootstrap())
                .with("processing.guarantee", "exactly_once_v2");
        try (ApplicationProcess driver = smokeTest("driver", config, "run")) {
            awaitProgress();
            cluster.node(group().coordinator().id()).kill9();
            cluster.awaitBrokers();
            awaitProgress();
            cluster.start();
            Eventually.within(DRIVER_PATIENCE).until(() -> !driver.isAlive());
            // Its exit code is 0 in any case.
            assertThat(driver.output().lines().filter(line -> line.matches("[A-Z-]+")))
                    .contains("ALL-RECORDS-DELIVERED", "SUCCESS")
                    .doesNotContain("PROCESSED-MORE-THAN-GENERATED");
        }
    }

    private void resetAndDelete(KafkaTools tools) {
        Eventually.succeeds(PATIENCE, () -> assertThat(group().groupState()).isEqualTo(GroupState.EMPTY));
        tool(tools, "--reset-offsets", "--group", GROUP, "--input-topic", "data", "--to-earliest", "--execute");
        assertThat(consumed()).isZero();
        tool(tools, "--delete-offsets", "--group", GROUP, "--input-topic", "data");
        assertThat(offsets().keySet())
                .isNotEmpty()
                .noneMatch(partition -> partition.topic().equals("data"));
        assertThat(internalTopics()).isNotEmpty();
        tool(tools, "--delete", "--group", GROUP, "--delete-all-internal-topics");
        Eventually.succeeds(PATIENCE, () -> {
            assertThat(Fill.get(admin.listGroups().all())).isEmpty();
            assertThat(internalTopics()).isEmpty();
        });
    }

    /** Each of the two processes then has every task with state, in one role. */
    private void awaitStable() {
        Eventually.succeeds(PATIENCE, () -> {
            StreamsGroupDescription group = group();
            assertThat(group.groupState()).isEqualTo(GroupState.STABLE);
            Map<String, List<String>> byProcess = group.members().stream()
                    .collect(Collectors.groupingBy(
                            StreamsGroupMemberDescription::processId,
                            Collectors.flatMapping(StreamsSmokeIT::tasks, Collectors.toList())));
            assertThat(byProcess.values()).hasSize(2).allSatisfy(tasks -> assertThat(tasks)
                    .doesNotHaveDuplicates());
            assertThat(group.members())
                    .flatMap(member -> member.assignment().standbyTasks())
                    .isNotEmpty();
        });
    }

    private static Stream<String> tasks(StreamsGroupMemberDescription member) {
        return Stream.concat(member.assignment().activeTasks().stream(), member.assignment().standbyTasks().stream())
                .flatMap(
                        tasks -> tasks.partitions().stream().map(partition -> tasks.subtopologyId() + "_" + partition));
    }

    private void awaitProgress() {
        long before = consumed();
        Eventually.succeeds(PATIENCE, () -> assertThat(consumed()).isGreaterThan(before + 500));
    }

    private long consumed() {
        return offsets().entrySet().stream()
                .filter(entry -> entry.getKey().topic().equals("data"))
                .mapToLong(entry -> entry.getValue().offset())
                .sum();
    }

    private Map<TopicPartition, OffsetAndMetadata> offsets() {
        return Fill.get(admin.listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata());
    }

    private StreamsGroupDescription group() {
        return Fill.get(admin.describeStreamsGroups(List.of(GROUP)).all()).get(GROUP);
    }

    private List<String> internalTopics() {
        return Fill.get(admin.listTopics().names()).stream()
                .filter(topic -> topic.startsWith(GROUP))
                .toList();
    }

    private String tool(KafkaTools tools, String... arguments) {
        KafkaTools.Result result = tools.run(
                "org.apache.kafka.tools.streams.StreamsGroupCommand",
                Stream.concat(
                                Stream.of("--bootstrap-server", address, "--command-config", toolConfig.toString()),
                                Stream.of(arguments))
                        .toList(),
                "");
        assertThat(result.exitCode()).as("%s", result).isZero();
        return result.out();
    }

    private ApplicationProcess smokeTest(String name, ClientProperties config, String command) throws IOException {
        Path dir = TestDirs.fresh("streams-smoke-" + name);
        return new ApplicationProcess(
                dir,
                classPath,
                "org.apache.kafka.streams.tests.StreamsSmokeTest",
                config.with("state.dir", dir.resolve("state").toString())
                        .write(dir)
                        .toString(),
                command);
    }
}
