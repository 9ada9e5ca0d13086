package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsResponse;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.MirrorMessages.MirrorLoss;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MirrorsCommandTest {
    private static final MirrorResponse DONE = new MirrorResponse((short) 0, null, List.of(), List.of());

    private final ShellRun shell = new ShellRun();

    @TempDir
    Path dir;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mirrors",
                "mirrors --create --list",
                "mirrors --create --mirror m",
                "mirrors --create --source a:1",
                "mirrors --start --mirror m",
                "mirrors --start --topics all",
                "mirrors --stop --mirror m",
                "mirrors --list --failed",
                "mirrors --list --topics t",
                "mirrors --describe --source a:1",
                "mirrors --pause --mirror m --topics t --watch",
                "mirrors --describe --watch 0",
                "mirrors --describe --watch x",
                "mirrors --describe --watch --json",
                "mirrors --nonsense",
                "mirrors --describe --topics [",
                "mirrors --describe --watch --topics [",
                "demo --nodes 2",
                "demo --source nonsense",
                "demo --source host:99999",
                "topics --list --describe",
                "groups --nonsense",
                "server",
                "nonsense",
                ""
            })
    void wrongUsageEndsWithTwoAndAHint(String line) {
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse((short) 0, null, null, List.of(), List.of(), List.of()));
        int code = shell.run(line.isEmpty() ? new String[0] : line.split(" "));
        assertThat(code).as(line).isEqualTo(2);
        assertThat(shell.err()).contains("--help");
        assertThat(shell.out()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "server", "mirrors", "configs", "topics", "groups", "demo"})
    void everyCommandHasHelp(String command) {
        assertThat(shell.run((command + " --help").strip().split(" "))).isZero();
        assertThat(shell.out()).contains("Usage: kagami");
        assertThat(shell.err()).isEmpty();
    }

    @Test
    void createSendsTheSourceAndTheFile() throws Exception {
        shell.cluster.answers.put(PrivateApi.CREATE_CLUSTER_MIRROR, DONE);
        shell.cluster.answers.put(PrivateApi.DESCRIBE_CLUSTER_MIRRORS, source(StatusCode.CONNECTED.of()));
        Path file = Files.writeString(dir.resolve("m.properties"), "topics.include=a.*\nsasl.jaas.config=hunter2\n");
        int code = shell.run(
                "mirrors", "--create", "--mirror", "a-to-b", "--source", "k:9092", "--mirror-config", file.toString());
        assertThat(code).isZero();
        assertThat(shell.out()).isEqualTo("Created mirror a-to-b.\n").doesNotContain("hunter2");
        assertThat(shell.err()).isEmpty();
        assertThat(shell.cluster.asked)
                .startsWith(new CreateClusterMirrorRequest(
                        "a-to-b",
                        Map.of("bootstrap.servers", "k:9092", "topics.include", "a.*", "sasl.jaas.config", "hunter2")));
        assertThat(shell.cluster.closed).isTrue();
    }

    @Test
    void aPartitionWithASilentLeaderIsUnknownAndHasNoNumbers() {
        String reason = "node 2 does not respond";
        MirrorTopicDescription topic = new MirrorTopicDescription(
                "orders",
                Uuid.ZERO_UUID,
                "MIRRORING",
                List.of(),
                List.of(Described.partition(0, "UNKNOWN", -1, -1, -1, -1, -1, -1, -1, -1, -1, 0, reason)));
        String status = "connected; the state of orders-0 is unknown: " + reason;
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(
                        (short) 0,
                        null,
                        null,
                        List.of(Described.withoutCodes("m", (short) 0, null, null, "k:9092", status, List.of(topic))),
                        List.of(),
                        List.of()));

        assertThat(shell.run("mirrors", "--describe")).isZero();
        assertThat(shell.out()).containsPattern("orders +0 +[?] +[?] +[?] +UNKNOWN");
        assertThat(shell.err()).contains(reason);

        assertThat(shell.run("mirrors", "--describe", "--json")).isZero();
        assertThat(shell.out())
                .contains("\"state\": \"UNKNOWN\"", "\"destinationOffset\": null", "\"lag\": null", reason)
                .doesNotContain("-1");

        assertThat(shell.run("mirrors", "--describe", "--failed")).isZero();
        assertThat(shell.err()).contains("some are UNKNOWN", reason);
    }

    private static DescribeClusterMirrorsResponse source(Notice state) {
        MirrorHealth health = new MirrorHealth(state, List.of(), List.of());
        return new DescribeClusterMirrorsResponse(
                (short) 0,
                null,
                null,
                List.of(Described.mirror("m", health, List.of(), List.of())),
                List.of(),
                List.of());
    }

    @Test
    void aMirrorWhoseSourceDoesNotAnswerIsCreatedWithAWarning() {
        shell.cluster.answers.put(PrivateApi.CREATE_CLUSTER_MIRROR, DONE);
        Notice state = StatusCode.SOURCE_UNREACHABLE.of("since", "T", "reason", "no such host");
        shell.cluster.answers.put(PrivateApi.DESCRIBE_CLUSTER_MIRRORS, source(state));
        assertThat(shell.run("mirrors", "--create", "--mirror", "m", "--source", "k:9092"))
                .isZero();
        assertThat(shell.out()).isEqualTo("Created mirror m.\n");
        assertThat(shell.err()).contains("Warning: " + state.text());
    }

    @Test
    void aMirrorIsCreatedEvenWhenItCannotBeAskedForItsSource() {
        shell.cluster.answers.put(PrivateApi.CREATE_CLUSTER_MIRROR, DONE);
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(
                        (short) 31, "not for this user", null, List.of(), List.of(), List.of()));
        assertThat(shell.run("mirrors", "--create", "--mirror", "m", "--source", "k:9092"))
                .isZero();
        assertThat(shell.out()).isEqualTo("Created mirror m.\n");
        assertThat(shell.err()).contains("Warning: Cannot describe the mirrors", "not for this user");
    }

    @Test
    void aConfigFileThatIsMissingOrNamesNoSourceIsRefused() throws Exception {
        assertThat(shell.run("mirrors", "--create", "--mirror", "m", "--mirror-config", "/nowhere/x.properties"))
                .isEqualTo(1);
        assertThat(shell.err()).contains("/nowhere/x.properties", "no such file");
        Path file = Files.writeString(dir.resolve("m.properties"), "sasl.password=hunter2\n");
        assertThat(shell.run("mirrors", "--create", "--mirror", "m", "--mirror-config", file.toString()))
                .isEqualTo(1);
        assertThat(shell.err()).contains("bootstrap.servers").doesNotContain("hunter2");
    }

    @Test
    void aDryRunAndATimeoutAreSentAsOptions() {
        shell.cluster.answers.put(
                PrivateApi.STOP_MIRROR_TOPICS,
                new MirrorResponse(
                        (short) 0, null, List.of(new TopicResult("s1", (short) 0, "its lag is 3")), List.of()));
        assertThat(shell.run(
                        "mirrors --stop --mirror m --topics s[0-9]{1,2},t --drain --timeout 2m --dry-run".split(" ")))
                .isZero();
        assertThat(shell.cluster.asked)
                .containsExactly(new MirrorTopicsRequest(
                        "m", List.of("s[0-9]{1,2}", "t"), List.of(), List.of("drain", "dry-run")));
        assertThat(shell.cluster.lastCommand.timeoutMs()).isEqualTo(120_000);
        assertThat(shell.out()).startsWith("Dry run, nothing was changed.").contains("s1: its lag is 3");
        assertThat(shell.run("mirrors --stop --mirror m --topics t --drain --timeout 25h".split(" ")))
                .isEqualTo(2);
        assertThat(shell.run("mirrors --pause --mirror m --topics t --dry-run".split(" ")))
                .isEqualTo(2);
    }

    @Test
    void aDryRunOfDeleteOnlyDescribes() {
        shell.cluster.answers.put(PrivateApi.DESCRIBE_CLUSTER_MIRRORS, source(StatusCode.CONNECTED.of()));
        assertThat(shell.run("mirrors --delete --mirror m --dry-run".split(" ")))
                .isZero();
        assertThat(shell.cluster.asked).singleElement().isInstanceOf(DescribeClusterMirrorsRequest.class);
    }

    @Test
    void aUsageErrorDoesNotEchoAPassword() {
        assertThat(shell.run("configs --alter --topic t --add-config sasl.jaas.config=M required password=hunter2"
                        .split(" ")))
                .isEqualTo(2);
        assertThat(shell.err()).contains("Quote values").doesNotContain("hunter2");
    }

    @Test
    void startNamesWhatItStarted() {
        shell.cluster.answers.put(
                PrivateApi.START_MIRROR_TOPICS,
                new MirrorResponse(
                        (short) 0,
                        null,
                        List.of(new TopicResult("a", (short) 0, null), new TopicResult("b", (short) 0, null)),
                        List.of("the source has no topic c")));
        assertThat(shell.run("mirrors", "--start", "--mirror", "m", "--topics", "a,b,c", "--exclude", "z.*"))
                .isZero();
        assertThat(shell.out()).isEqualTo("Started 2 topics in mirror m: a, b\n");
        assertThat(shell.err()).isEqualTo("Warning: the source has no topic c\n");
        assertThat(shell.cluster.asked)
                .containsExactly(new MirrorTopicsRequest("m", List.of("a", "b", "c"), List.of("z.*"), List.of()));
    }

    @Test
    void oneRefusedTopicMakesTheCommandFailAndTheOthersAreNamed() {
        shell.cluster.answers.put(
                PrivateApi.STOP_MIRROR_TOPICS,
                new MirrorResponse(
                        (short) 0,
                        null,
                        List.of(
                                new TopicResult("a", (short) 0, null),
                                new TopicResult("b", MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR.code(), null)),
                        List.of()));
        assertThat(shell.run("mirrors", "--stop", "--mirror", "m", "--topics", "a,b"))
                .isEqualTo(1);
        assertThat(shell.out()).isEqualTo("Stopped 1 topic in mirror m: a\n");
        assertThat(shell.err()).contains("topic b", "TOPIC_NOT_IN_CLUSTER_MIRROR", "does not belong");
    }

    @Test
    void aRefusalOfTheWholeCallEndsWithOne() {
        shell.cluster.answers.put(
                PrivateApi.DELETE_CLUSTER_MIRROR,
                new MirrorResponse(
                        MirrorError.CLUSTER_MIRROR_NOT_EMPTY.code(), "2 topics are not stopped", List.of(), List.of()));
        assertThat(shell.run("mirrors", "--delete", "--mirror", "m")).isEqualTo(1);
        assertThat(shell.err()).isEqualTo("kagami: Mirror m: 2 topics are not stopped (CLUSTER_MIRROR_NOT_EMPTY)\n");
        assertThat(shell.run("mirrors", "--delete", "--mirror", "m", "--json")).isEqualTo(1);
        assertThat(shell.out()).contains("\"ok\": false", "\"error\": \"CLUSTER_MIRROR_NOT_EMPTY\"");
    }

    @Test
    void recoverSendsWhatTheOperatorAllows() {
        shell.cluster.answers.put(
                PrivateApi.RECOVER_MIRROR_TOPICS,
                new MirrorResponse((short) 0, null, List.of(new TopicResult("t", (short) 0, null)), List.of()));
        assertThat(shell.run("mirrors", "--recover", "--mirror", "m", "--topics", "t", "--truncate-local"))
                .isZero();
        assertThat(shell.out()).isEqualTo("Recovering 1 topic in mirror m: t\n");
        assertThat(shell.cluster.asked)
                .containsExactly(new MirrorTopicsRequest("m", List.of("t"), List.of(), List.of("truncate-local")));
    }

    @Test
    void optionsThatDoNotFitTheActionAreUsageErrors() {
        for (String option : List.of("--truncate-local", "--from-scratch", "--recopy")) {
            assertThat(shell.run("mirrors", "--stop", "--mirror", "m", "--topics", "t", option))
                    .isEqualTo(2);
        }
        for (String option : List.of("--drain", "--force")) {
            assertThat(shell.run("mirrors", "--start", "--mirror", "m", "--topics", "t", option))
                    .isEqualTo(2);
        }
        assertThat(shell.run("mirrors", "--stop", "--mirror", "m", "--topics", "t", "--drain", "--force"))
                .isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDrainSaysWhatItWaitsForAndShowsTheMirrorOnATerminal(boolean terminal) {
        describe();
        shell.live = terminal;
        shell.cluster.pollsBeforeResponse.set(2);
        MirrorOperation draining = new MirrorOperation(
                "a",
                MirrorOperation.Kind.DRAIN,
                0,
                MirrorOperation.State.DRAINING,
                1,
                4,
                0,
                null,
                StatusCode.WAITING.of("reason", "9 s left, waiting for the source's confirmation"));
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_MIRROR_OPERATIONS,
                new DescribeMirrorOperationsResponse((short) 0, null, List.of(draining)));
        shell.cluster.answers.put(
                PrivateApi.STOP_MIRROR_TOPICS,
                new MirrorResponse((short) 0, null, List.of(new TopicResult("orders", (short) 0, "equal")), List.of()));
        assertThat(shell.run("mirrors", "--stop", "--mirror", "a-to-b", "--topics", "orders", "--drain", "--verbose"))
                .isZero();
        assertThat(terminal ? shell.out() : shell.err())
                .contains("Waiting for lag 0 and the end of direct writes to the source");
        if (!terminal) {
            assertThat(shell.patience)
                    .as("a coordinator, partition leaders, the drain, a sync and the stop")
                    .isGreaterThan(Duration.ofSeconds(20 + 12 + 30 + 30 + 30));
        }
        assertThat(shell.out()).endsWith("Stopped 1 topic in mirror a-to-b: orders\n  orders: equal\n");
        assertThat(shell.out().contains("2 partitions")).isEqualTo(terminal);
        assertThat(shell.out().contains("25%  1 of 4")).isEqualTo(terminal);
        assertThat(shell.cluster.lastCommand.timeoutMs()).isEqualTo(30_000);
    }

    @Test
    void anEmptyNameOfATopicIsNoSuccess() {
        for (String action : List.of("--stop", "--start", "--pause", "--describe")) {
            assertThat(shell.run("mirrors", action, "--mirror", "m", "--topics", ""))
                    .as(action)
                    .isEqualTo(2);
            assertThat(shell.err()).contains("must not contain an empty name");
        }
        assertThat(shell.cluster.asked).isEmpty();
    }

    @Test
    void anEmptyLedgerDoesNotSayThatNothingWasLostNorKnowsItMirrorsThatNeverWere() {
        shell.cluster.answers.put(
                PrivateApi.READ_MIRROR_LEDGER, new ReadMirrorLedgerResponse((short) 0, null, List.of(), -1));
        shell.cluster.answers.put(
                PrivateApi.LIST_CLUSTER_MIRRORS,
                new ListClusterMirrorsResponse(
                        (short) 0, null, List.of(new MirrorListing("m", 1, "x", "k1:9092", null, null))));
        assertThat(shell.run("ledger")).isZero();
        assertThat(shell.err()).contains("No entries", "mirrors receipt").doesNotContain("Nothing was lost");
        assertThat(shell.run("ledger", "--mirror", "m")).isZero();
        assertThat(shell.run("ledger", "--mirror", "typo")).isEqualTo(1);
        assertThat(shell.err()).contains("There is no mirror typo");
        assertThat(shell.run("mirrors", "--receipt", "--mirror", "typo")).isEqualTo(1);
        assertThat(shell.run("mirrors", "--receipt", "--mirror", "m")).isZero();
    }

    @Test
    void whatIsNoPatternIsToldInOneLine() {
        for (List<String> command : List.of(List.of("ledger"), List.of("mirrors", "--describe"))) {
            List<String> words = new ArrayList<>(command);
            words.addAll(List.of("--topics", "a[b"));
            assertThat(shell.run(words.toArray(String[]::new))).isEqualTo(2);
            assertThat(shell.err().lines().filter(line -> line.contains("\"a[b\" is not a valid regex: ")))
                    .hasSize(1);
        }
    }

    @Test
    void aServerThatIsNotThereIsNamed() {
        assertThat(shell.run("mirrors", "--list", "--bootstrap-server", "k:9093"))
                .isEqualTo(1);
        assertThat(shell.err()).contains("k:9093", "connection refused");
    }

    @Test
    void aServerThatEndsWithACommandInItsHandsMayHaveTakenIt() {
        shell.cluster.dies = true;
        assertThat(shell.run("mirrors", "--stop", "--mirror", "m", "--topics", "all"))
                .isEqualTo(1);
        assertThat(shell.err()).contains("closed by the peer.", "may or may not have been applied", "again");
        assertThat(shell.run("mirrors", "--list")).isEqualTo(1);
        assertThat(shell.err()).doesNotContain("may or may not");
    }

    @Test
    void commandConfigRefusesWhatItDoesNotKnow() throws Exception {
        Path file = Files.writeString(dir.resolve("c.properties"), "sasl.password=hunter2\n");
        assertThat(shell.run("mirrors", "--list", "--command-config", file.toString()))
                .isEqualTo(1);
        assertThat(shell.err()).contains("sasl.password", "c.properties").doesNotContain("hunter2");
    }

    @Test
    void listPrintsTheColumnsAndTheJson() {
        shell.cluster.answers.put(
                PrivateApi.LIST_CLUSTER_MIRRORS,
                new ListClusterMirrorsResponse(
                        (short) 0,
                        null,
                        List.of(
                                new MirrorListing("a-to-b", 12, "gx7qT1", "k1:9092,k2:9092", null, null),
                                new MirrorListing("c", 0, null, "k3:9092", null, null))));
        assertThat(shell.run("mirrors", "--list")).isZero();
        assertThat(shell.out()).isEqualTo("""
                        MIRROR  TOPICS  SOURCE-CLUSTER-ID  SOURCE-BOOTSTRAP-SERVER
                        a-to-b      12  gx7qT1             k1:9092,k2:9092
                        c            0  ?                  k3:9092
                        """);
        assertThat(shell.run("mirrors", "--list", "--json")).isZero();
        assertThat(shell.out()).isEqualTo("""
                        [
                          {
                            "mirror": "a-to-b",
                            "topics": 12,
                            "sourceClusterId": "gx7qT1",
                            "sourceBootstrapServer": "k1:9092,k2:9092"
                          },
                          {
                            "mirror": "c",
                            "topics": 0,
                            "sourceClusterId": null,
                            "sourceBootstrapServer": "k3:9092"
                          }
                        ]
                        """);
    }

    @Test
    void listShowsTheNamedMirrorAlone() {
        shell.cluster.answers.put(
                PrivateApi.LIST_CLUSTER_MIRRORS,
                new ListClusterMirrorsResponse(
                        (short) 0,
                        null,
                        List.of(
                                new MirrorListing("a", 1, "x", "k1:9092", null, null),
                                new MirrorListing("b", 2, "y", "k2:9092", null, null))));
        assertThat(shell.run("mirrors", "--list", "--mirror", "b")).isZero();
        assertThat(shell.out()).contains("k2:9092").doesNotContain("k1:9092");
        assertThat(shell.run("mirrors", "--list", "--mirror", "c")).isEqualTo(1);
        assertThat(shell.out()).isEmpty();
        assertThat(shell.err()).contains("mirror c", "UNKNOWN_CLUSTER_MIRROR");
    }

    @Test
    void theSourceIsNamedOnce() throws Exception {
        Path file = Files.writeString(dir.resolve("m.properties"), "bootstrap.servers=k:9092\n");
        assertThat(shell.run(
                        "mirrors",
                        "--create",
                        "--mirror",
                        "m",
                        "--source",
                        "k:9092",
                        "--mirror-config",
                        file.toString()))
                .isEqualTo(2);
        assertThat(shell.err()).contains("--source", "bootstrap.servers", "m.properties");
        assertThat(shell.cluster.asked).isEmpty();
    }

    @Test
    void whenNothingMatchesNothingIsClaimed() {
        shell.cluster.answers.put(
                PrivateApi.PAUSE_MIRROR_TOPICS,
                new MirrorResponse(
                        (short) 0,
                        null,
                        List.of(new TopicResult("z", MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR.code(), null)),
                        List.of()));
        assertThat(shell.run("mirrors", "--pause", "--mirror", "m", "--topics", "z"))
                .isEqualTo(1);
        assertThat(shell.out()).isEmpty();
        assertThat(shell.err()).contains("topic z");
    }

    /** An interrupted thread ends the watch after its first round. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    --topics ord.*                  | 1 topic, 2 partitions
                    --topics other                  | 0 topics, 0 partitions
                    --topics all --exclude orders   | 0 topics, 0 partitions
                    --failed                        | 1 topic, 1 partition, lag ?
                    """)
    void watchShowsOnlyWhatIsWanted(String options, String begin) {
        describe();
        Thread.currentThread().interrupt();
        int code;
        boolean interrupted;
        try {
            code = shell.run(("mirrors --describe --watch 1 " + options).split(" "));
        } finally {
            interrupted = Thread.interrupted();
        }
        assertThat(interrupted).isTrue();
        assertThat(code).isZero();
        assertThat(shell.out()).startsWith(begin);
    }

    @Test
    void describePrintsTheColumnsWithUnknownsAsUnknown() {
        describe();
        assertThat(shell.run("mirrors", "--describe", "--mirror", "a-to-b")).isZero();
        assertThat(shell.out()).isEqualTo("""
                        MIRROR  TOPIC   PARTITION  SOURCE-OFFSET  DESTINATION-OFFSET  LAG  STATE
                        a-to-b  orders          0            100                  90   10  MIRRORING
                        a-to-b  orders          1              ?                  50    ?  FAILED
                        """);
        assertThat(shell.err()).isEqualTo("Mirror a-to-b: source unreachable since 12:00: refused\n");
        assertThat(shell.cluster.asked).containsExactly(new DescribeClusterMirrorsRequest(List.of("a-to-b")));
    }

    @Test
    void failedShowsAttemptsAndReason() {
        describe();
        assertThat(shell.run("mirrors", "--describe", "--failed", "--topics", "ord.*"))
                .isZero();
        assertThat(shell.out()).isEqualTo("""
                        MIRROR  TOPIC   PARTITION  STATE   RETRY         ERROR
                        a-to-b  orders          1  FAILED  NonRetryable  the topic was deleted at the source
                        """);
        assertThat(shell.run("mirrors", "--describe", "--failed", "--topics", "other"))
                .isZero();
        assertThat(shell.out()).isEmpty();
    }

    @Test
    void describeJsonHasNullForWhatIsUnknown() {
        describe();
        assertThat(shell.run("mirrors", "--describe", "--json")).isZero();
        assertThat(shell.out()).startsWith("""
                        [
                          {
                            "mirror": "a-to-b",
                            "sourceClusterId": "gx7qT1",
                            "sourceBootstrapServer": "k1:9092",
                            "sourceStatus": "source unreachable since 12:00: refused",
                            "partitions": [
                              {
                                "mirror": "a-to-b",
                                "topic": "orders",
                                "partition": 0,
                                "sourceOffset": 100,
                                "destinationOffset": 90,
                                "lag": 10,
                                "state": "MIRRORING",
                                "retryAttempt": 0,
                                "errorMessage": null,
                        """).contains("""
                                "partition": 1,
                                "sourceOffset": null,
                                "destinationOffset": 50,
                                "lag": null,
                                "state": "FAILED",
                                "retryAttempt": -1,
                                "errorMessage": "the topic was deleted\\nat the source",
                                "lagBytes": null,
                                "lagMs": null,
                                "measuredAgoMs": null,
                        """);
    }

    @Test
    void anUnknownMirrorIsAReasonNotAnEmptyTable() {
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(
                        (short) 0,
                        null,
                        null,
                        List.of(Described.withoutCodes(
                                "x", MirrorError.UNKNOWN_CLUSTER_MIRROR.code(), null, null, null, null, List.of())),
                        List.of(),
                        List.of()));
        assertThat(shell.run("mirrors", "--describe", "--mirror", "x")).isEqualTo(1);
        assertThat(shell.err()).contains("mirror x", "UNKNOWN_CLUSTER_MIRROR");
        assertThat(shell.out()).isEmpty();
    }

    @Test
    void describeShowsAttemptsAndEveryNoteOfABrokerWithoutCodes() {
        MirrorPartitionDescription failing =
                Described.partition(0, "FAILED", 0, 9, 0, 5, -1, -1, -1, 7, 0, 3, "the disk is full");
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(
                        (short) 0,
                        null,
                        null,
                        List.of(new MirrorDescription(
                                "m",
                                (short) 0,
                                null,
                                "id",
                                "k1:9092",
                                "connected",
                                List.of(new MirrorTopicDescription(
                                        "t", Uuid.ZERO_UUID, "MIRRORING", List.of("id"), List.of(failing))),
                                List.of(
                                        new MirrorSync(
                                                "groups", "FAILED", "no coordinator", -1, List.of("2 groups"), null),
                                        new MirrorSync(
                                                "configs", "CONFIG_HELD", null, 5, List.of("t: retention.ms"), null)),
                                20,
                                List.of(new MirrorLoss("RETENTION_GAP", 2, 0), new MirrorLoss("TRUNCATED", 1, 0)),
                                null,
                                null,
                                List.of(),
                                List.of())),
                        List.of(),
                        List.of()));
        assertThat(shell.run("mirrors", "--describe", "--failed")).isZero();
        assertThat(shell.out()).isEqualTo("""
                        MIRROR  TOPIC  PARTITION  STATE   RETRY  ERROR
                        m       t              0  FAILED  3/20   the disk is full
                        """);
        assertThat(shell.err()).isEqualTo("""
                        Mirror m: connected
                        Mirror m: sync of groups: no coordinator
                        Mirror m: sync of groups: 2 groups
                        Mirror m: sync of configs: t: retention.ms
                        Mirror m: the loss ledger has entries (2 RETENTION_GAP, 1 TRUNCATED); run `kagami ledger --mirror m`
                        """);
        assertThat(shell.run("mirrors", "--describe", "--json")).isZero();
        assertThat(shell.out()).contains("\"losses\"", "\"RETENTION_GAP\": 2");
    }

    @Test
    void theFailoverReportExplainsColumnsByTheirNames() {
        String receipt = "{\"topic\":\"t\",\"partitions\":[{\"partition\":0}]}";
        shell.cluster.answers.put(
                PrivateApi.READ_MIRROR_LEDGER, new ReadMirrorLedgerResponse((short) 0, null, List.of(receipt), -1));
        assertThat(shell.run("mirrors", "--receipt", "--mirror", "m")).isZero();
        assertThat(shell.out()).contains("MIRRORED-TO", "END-OFFSET");
        assertThat(shell.err()).contains("MIRRORED-TO", "END-OFFSET");
    }

    @Test
    void controlCharactersInABrokerErrorAreEscaped() {
        shell.cluster.answers.put(
                PrivateApi.LIST_CLUSTER_MIRRORS,
                new ListClusterMirrorsResponse((short) 31, "red\u001b[31m", List.of()));
        assertThat(shell.run("mirrors", "--list")).isEqualTo(1);
        assertThat(shell.err()).contains("red\\u001b[31m").doesNotContain("\u001b");
    }

    private void describe() {
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(
                        (short) 0,
                        null,
                        null,
                        List.of(Described.withoutCodes(
                                "a-to-b",
                                (short) 0,
                                null,
                                "gx7qT1",
                                "k1:9092",
                                "source unreachable since 12:00: refused",
                                List.of(new MirrorTopicDescription(
                                        "orders",
                                        Uuid.ZERO_UUID,
                                        "MIRRORING",
                                        List.of("gx7qT1"),
                                        List.of(
                                                Described.partition(
                                                        1,
                                                        "FAILED",
                                                        -1,
                                                        -1,
                                                        0,
                                                        50,
                                                        -1,
                                                        -1,
                                                        -1,
                                                        -1,
                                                        500,
                                                        -1,
                                                        "the topic was deleted\nat the source"),
                                                Described.partition(
                                                        0,
                                                        "MIRRORING",
                                                        0,
                                                        100,
                                                        0,
                                                        90,
                                                        10,
                                                        1000,
                                                        20,
                                                        5,
                                                        9000,
                                                        0,
                                                        null)))))),
                        List.of(),
                        List.of()));
    }
}
