package io.kagami.it.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.Shell;
import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.Keyboard;
import io.kagami.cli.view.Screen;
import io.kagami.it.support.Cli;
import io.kagami.it.support.EmbeddedBroker;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.KagamiCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * {@code kagami groups reset-offsets} against a broker. Partition t-0 has the offsets 2 to 9, each with its number as the second of its timestamp,
 * and t-1 is empty. Each test's group begins at offset 5 of t-0.
 */
class ResetOffsetsIT {
    private static final TopicPartition FILLED = new TopicPartition("t", 0);
    private static final Instant FIRST = Instant.parse("2025-01-31T08:00:00Z");
    private static final String UNCHANGED = "{t-0=5}";

    private static EmbeddedBroker broker;
    private static Admin admin;

    private final String group = UUID.randomUUID().toString();

    @BeforeAll
    static void fill() throws IOException {
        broker = new EmbeddedBroker("reset-offsets");
        admin = Fill.admin(broker.bootstrap());
        Fill.create(broker.bootstrap(), "t", 2, Map.of("retention.ms", "-1"));
        try (var producer = Fill.producer(broker.bootstrap(), Map.of())) {
            for (int i = 0; i < 10; i++) {
                Fill.get(producer.send(
                        new ProducerRecord<>("t", 0, FIRST.plusSeconds(i).toEpochMilli(), null, Fill.bytes("v"))));
            }
        }
        Fill.get(admin.deleteRecords(Map.of(FILLED, RecordsToDelete.beforeOffset(2)))
                .all());
    }

    @AfterAll
    static void stop() {
        admin.close();
        broker.close();
    }

    @BeforeEach
    void commit() {
        Fill.get(admin.alterConsumerGroupOffsets(group, Map.of(FILLED, new OffsetAndMetadata(5)))
                .all());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            --all-topics --to-earliest                                | {t-0=2}         | false
            --topic t --to-latest                                     | {t-0=10, t-1=0} | false
            --topic t:1 --topic t:0,1 --to-earliest                   | {t-0=2, t-1=0}  | false
            --topic t:0 --to-offset 7                                 | {t-0=7}         | false
            --topic t:0 --to-offset 1                                 | {t-0=2}         | true
            --topic t:0 --to-offset 11                                | {t-0=10}        | true
            --all-topics --shift-by -2                                | {t-0=3}         | false
            --all-topics --shift-by -9223372036854775808              | {t-0=2}         | true
            --all-topics --shift-by 9223372036854775807               | {t-0=10}        | true
            --all-topics --to-datetime 2025-01-31T08:00:03            | {t-0=3}         | false
            --all-topics --to-datetime 2025-01-31T08:00:03.001Z       | {t-0=4}         | false
            --all-topics --to-datetime 2025-01-31T09:00:07+01:00      | {t-0=7}         | false
            --all-topics --to-datetime 2025-01-31T06:30:07.000-0130   | {t-0=7}         | false
            --all-topics --to-datetime 2025-01-31T10:00:07.000+02     | {t-0=7}         | false
            --all-topics --to-datetime 1970-01-01T00:00:00            | {t-0=2}         | false
            --topic t --to-datetime 2025-01-31T08:00:10               | {t-0=10, t-1=0} | true
            """)
    void aDryRunChangesNothingAndTheResetCommits(String options, String offsets, boolean clamped) {
        assertThat(reset(options + " --dry-run --json", null).ok().out()).containsPattern("\"clamped\": ?" + clamped);
        assertThat(committed()).isEqualTo(UNCHANGED);
        assertThat(reset(options, null).ok().err().contains("Warning")).isEqualTo(clamped);
        assertThat(committed()).isEqualTo(offsets);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            --to-earliest                                     | 2 | --all-topics
            --topic t --all-topics --to-earliest              | 2 | --all-topics
            --topic t                                         | 2 | --shift-by
            --topic t --to-latest --to-offset 0               | 2 | --shift-by
            --topic t --to-offset -1                          | 2 | negative
            --topic t: --to-latest                            | 2 | orders:0,1
            --topic t:0,-1 --to-latest                        | 2 | orders:0,1
            --topic t,u --to-latest                           | 2 | repeat the option
            --topic t --to-datetime 2025-02-30T08:00:00       | 2 | a time such as
            --topic t --to-datetime 1969-12-31T23:59:59.999Z  | 2 | 1970
            --topic t --topic typo --to-latest                | 1 | no topic typo
            --topic t:0,2 --to-latest                         | 1 | no partition t-2
            --topic t --shift-by 1                            | 1 | t-1
            """)
    void badInputIsExplainedAndChangesNothing(String options, int exitCode, String hint) {
        Cli.Result result = reset(options, null);
        assertThat(result.exitCode()).isEqualTo(exitCode);
        assertThat(result.err()).contains(hint);
        assertThat(committed()).isEqualTo(UNCHANGED);
        assertThat(Fill.get(admin.listTopics().names())).containsExactly("t");
    }

    @Test
    void aTerminalShowsTheOffsetsAndAsks() {
        Cli.Result declined = reset("--topic t --to-earliest", () -> "n");
        assertThat(declined.exitCode()).isEqualTo(1);
        assertThat(declined.err())
                .containsPattern("t +0 +5 +2\nt +1 +- +0\n")
                .contains("back by 3 offsets and skips 0", "first offset in 1 partition", broker.bootstrap());
        assertThat(committed()).isEqualTo(UNCHANGED);
        reset("--all-topics --to-earliest", () -> "y").ok();
        assertThat(committed()).isEqualTo("{t-0=2}");
        assertThat(reset("--all-topics --to-latest --yes --json", () -> "n")
                        .ok()
                        .out()
                        .replaceAll("\\s", ""))
                .isEqualTo(
                        "[{\"topic\":\"t\",\"partition\":0,\"oldOffset\":2,\"newOffset\":10,\"clamped\":false,\"reset\":true,\"error\":null}]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void aGroupWithAMemberIsRefusedEvenIfItJoinsDuringThePrompt(String protocol) {
        try (var consumer = new KafkaConsumer<>(
                Map.<String, Object>of(
                        "bootstrap.servers",
                        broker.bootstrap(),
                        "group.id",
                        group,
                        "group.protocol",
                        protocol,
                        "enable.auto.commit",
                        "false"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            Cli.Result late = reset("--all-topics --to-latest", () -> {
                consumer.subscribe(List.of("t"));
                Eventually.succeeds(KagamiCluster.SOON, () -> {
                    consumer.poll(Duration.ofMillis(50));
                    assertThat(consumer.assignment()).isNotEmpty();
                });
                return "y";
            });
            assertThat(List.of(late, reset("--all-topics --to-latest --dry-run", null)))
                    .allSatisfy(result -> {
                        assertThat(result.exitCode()).isEqualTo(1);
                        assertThat(result.err()).contains("a member", "Stop its consumers");
                    });
        }
        assertThat(committed()).isEqualTo(UNCHANGED);
    }

    @Test
    void theFirstGroupOfAClusterIsCreatedOnlyForNamedTopics() throws IOException {
        try (EmbeddedBroker fresh = new EmbeddedBroker("reset-first-group");
                Admin freshAdmin = Fill.admin(fresh.bootstrap())) {
            Fill.create(fresh.bootstrap(), "t", 1, Map.of());
            Cli.Result unnamed = reset(fresh, "--all-topics --to-earliest", null);
            assertThat(unnamed.exitCode()).isEqualTo(1);
            assertThat(unnamed.err()).contains("no committed offsets");
            reset(fresh, "--topic t --to-earliest", null).ok();
            assertThat(committed(freshAdmin)).isEqualTo("{t-0=0}");
        }
    }

    private Cli.Result reset(String options, Supplier<String> reply) {
        return reset(broker, options, reply);
    }

    /** @param reply null without a terminal */
    private Cli.Result reset(EmbeddedBroker cluster, String options, Supplier<String> reply) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        Screen screen = Screen.plain(new PrintWriter(out, true), new PrintWriter(err, true));
        Keyboard keyboard = new Keyboard() {
            @Override
            public String readLine(String prompt) {
                err.append(prompt);
                return reply.get();
            }

            @Override
            public String readPassword(String prompt) {
                throw new AssertionError(prompt);
            }
        };
        String[] arguments = ("groups reset-offsets --bootstrap-server " + cluster.bootstrap() + " --group " + group
                        + " " + options)
                .split(" ", -1);
        int exitCode = Shell.commandLine(screen.with(reply == null ? null : keyboard), Clusters.overNetty(), arguments)
                .execute(arguments);
        return new Cli.Result(exitCode, out.toString(), err.toString());
    }

    private String committed() {
        return committed(admin);
    }

    private String committed(Admin cluster) {
        Map<String, Long> offsets = new TreeMap<>();
        Fill.get(cluster.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
                .forEach((partition, offset) -> offsets.put(partition.toString(), offset.offset()));
        return offsets.toString();
    }
}
