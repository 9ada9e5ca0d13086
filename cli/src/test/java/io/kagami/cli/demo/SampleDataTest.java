package io.kagami.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.ShellOutput;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.NettyClusterClient;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Wire;
import io.netty.channel.EventLoopGroup;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The demo's data on a real Kafka: written once, looked at with the comparer and with the shell's commands. */
@Tag("full")
class SampleDataTest {
    @TempDir
    static Path dir;

    private static final EventLoopGroup GROUP = Transports.newGroup(1, "test");
    private static ForkedKafka kafka;
    private static Wire wire;

    @BeforeAll
    static void fill() {
        kafka = ForkedKafka.start(new ForkedKafka.Options(Demo.SOURCE_VERSION, 1, dir, Demo.SOURCE_PROPS, "512m"));
        ClientOptions options = new ClientOptions(
                List.of(kafka.bootstrap()), "test", Duration.ofSeconds(30), Duration.ofSeconds(10), -1, 1 << 28);
        wire = new Wire(new NettyClusterClient(options, GROUP), options, null);
        new SampleData(new SourceWriter(wire), (topic, done) -> {}).write();
    }

    @AfterAll
    static void stop() {
        wire.close();
        kafka.close();
        GROUP.shutdownGracefully();
    }

    @Test
    void itHasGapsOfCompactionAMovedStartAndAnEmptyTopic() {
        ClusterMetadata metadata = wire.metadata(SampleData.topics());
        Map<TopicPartition, Long> ends = new Offsets(wire).ends(metadata);
        assertThat(ends).hasSize(17);
        assertThat(new Offsets(wire).starts(metadata)).containsEntry(new TopicPartition("audit", 0), 120L);
        ends.forEach((partition, end) -> {
            switch (partition.topic()) {
                case "customers" -> assertThat(records(partition)).isLessThan(end);
                case "returns" -> assertThat(end).isZero();
                // 16 transactions of 150 records in each partition, and a marker for each
                case "payments" -> assertThat(end).isEqualTo(16 * 151);
                default -> assertThat(end).isPositive();
            }
        });
    }

    private static long records(TopicPartition partition) {
        RawLog log = new RawLog(wire, 1, partition.topic(), partition.partition(), 0);
        long records = 0;
        for (ByteBuffer batch = log.next(); batch != null; batch = log.next()) {
            records += RawLog.records(batch);
        }
        return records;
    }

    @Test
    void topicsAreListedAndDescribed() {
        ShellOutput shell = new ShellOutput();
        assertThat(shell.run("topics", "--topic", "returns,audit", "--bootstrap-server", kafka.bootstrap()))
                .isZero();
        assertThat(shell.out().lines().map(line -> line.replaceAll(" +", " ")).toList())
                .hasSize(3)
                .contains("TOPIC PARTITIONS OFFSETS BYTES MIRROR", "returns 2 0 0 -")
                .anyMatch(line -> line.matches("audit 1 1881 \\d{7} -"));
        assertThat(shell.run(
                        "topics", "--describe", "--json", "--topic", "audit", "--bootstrap-server", kafka.bootstrap()))
                .isZero();
        assertThat(shell.out())
                .contains("\"partition\": 0,", "\"startOffset\": 120,", "\"endOffset\": 2001,", "\"mirror\": null");
        assertThat(shell.run("topics", "--topic", "nope", "--bootstrap-server", kafka.bootstrap()))
                .isEqualTo(1);
        assertThat(shell.err()).contains("nope", "UNKNOWN_TOPIC_OR_PARTITION");
    }

    @Test
    void groupsAreListedAndDescribedWithTheirLag() {
        ShellOutput shell = new ShellOutput();
        assertThat(shell.run("groups", "--bootstrap-server", kafka.bootstrap())).isZero();
        assertThat(shell.out()).contains("analytics", "billing");
        assertThat(shell.run("groups", "--describe", "--group", "billing", "--bootstrap-server", kafka.bootstrap()))
                .isZero();
        assertThat(shell.out().lines().map(line -> line.replaceAll(" +", " ")).toList())
                .contains(
                        "GROUP TOPIC PARTITION COMMITTED-OFFSET END-OFFSET LAG STATE MEMBERS",
                        "billing orders 0 10000 10000 0 Empty 0",
                        "billing orders 2 0 10000 10000 Empty 0",
                        "billing payments 1 1200 2416 1216 Empty 0");
        assertThat(shell.run("groups", "--describe", "--group", "nobody", "--bootstrap-server", kafka.bootstrap()))
                .isEqualTo(1);
        assertThat(shell.err()).contains("there is no group nobody");
    }

    @Test
    void anOrdinaryKafkaHasNoMirrors() {
        ShellOutput shell = new ShellOutput();
        assertThat(shell.run("mirrors", "--list", "--bootstrap-server", kafka.bootstrap()))
                .isEqualTo(1);
        assertThat(shell.err()).contains("does not support the mirror request", "not at the source");
    }

    @Test
    void groupIdsMayContainCommasAndControlCharacters() {
        for (String group : List.of("a,b", "red\u001b[31m", "two\nlines")) {
            new SourceWriter(wire).commit(group, "orders", Map.of(0, 1L));
        }
        ShellOutput shell = new ShellOutput();
        String server = "--bootstrap-server=PLAINTEXT://" + kafka.bootstrap();
        for (String action : List.of("--list", "--describe")) {
            assertThat(shell.run("groups", action, "--all-groups", server)).isZero();
            assertThat(shell.out())
                    .contains("red\\u001b[31m", "two\\u000alines")
                    .doesNotContain("\u001b");
        }
        assertThat(shell.run("groups", "--describe", "--group", "a,b", server)).isZero();
        assertThat(shell.out().lines()).hasSize(2).last().asString().startsWith("a,b ");
        assertThat(shell.run("groups", "--group", "billing,analytics", server)).isZero();
        assertThat(shell.out()).hasLineCount(3).contains("billing", "analytics");
    }

    @Test
    void configsAcceptsTheTopicShorthandAndReportsAChangeAsJson() {
        ShellOutput shell = new ShellOutput();
        String line = "configs --alter --topic returns --add-config retention.ms=60000 --json --bootstrap-server ";
        assertThat(shell.run((line + kafka.bootstrap()).split(" "))).isZero();
        assertThat(JsonText.read(shell.out()))
                .isEqualTo(Map.of("entityType", "topics", "entityName", "returns", "ok", true, "warnings", List.of()));
    }
}
