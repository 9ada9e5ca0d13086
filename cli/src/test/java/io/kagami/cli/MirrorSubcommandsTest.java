package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.mirrors.MirrorsCommand;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsResponse;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The syntax and the output of the subcommands of {@code kagami mirrors}. */
class MirrorSubcommandsTest {
    private final ShellRun shell = new ShellRun();

    private int run(String command) {
        return shell.run(("mirrors " + command).split(" "));
    }

    private void respond(PrivateApi api, Stream<TopicResult> topics) {
        shell.cluster.answers.put(api, new MirrorResponse((short) 0, null, topics.toList(), List.of()));
    }

    private static Stream<TopicResult> drained(int count) {
        return IntStream.range(0, count).mapToObj(i -> new TopicResult("t" + i, (short) 0, "lag 0, drained"));
    }

    private static MirrorTopicDescription topic(String name, String state, long lag) {
        return new MirrorTopicDescription(
                name,
                Uuid.ZERO_UUID,
                state,
                List.of(),
                List.of(Described.partition(0, state, 0, 100, 0, 100 - lag, lag, lag, lag * 100, 0, 0, 0, null)));
    }

    private void describe(MirrorDescription... mirrors) {
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse((short) 0, null, null, List.of(mirrors), List.of(), List.of()));
        shell.cluster.answers.put(
                PrivateApi.LIST_CLUSTER_MIRRORS,
                new ListClusterMirrorsResponse(
                        (short) 0,
                        null,
                        Stream.of(mirrors)
                                .map(each -> new MirrorListing(
                                        each.mirror(), each.topics().size(), "id", "k:9092", null, null))
                                .toList()));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "failover list --topics drain --force | --stop --mirror list --topics drain --force",
                "drain m --topics a,b --exclude c --timeout 2m | --topics a --topics b --drain --stop --mirror=m --exclude c --timeout 2m",
                "failover --topics t -- -x | --stop --mirror=-x --topics t --force=false"
            })
    void bothFormsSendTheSameRequest(String subcommand, String flags) {
        respond(PrivateApi.STOP_MIRROR_TOPICS, drained(1));
        assertThat(run(subcommand)).as(shell::err).isZero();
        assertThat(run(flags)).as(shell::err).isZero();
        assertThat(shell.cluster.asked).hasSize(2).containsOnly(shell.cluster.asked.get(0));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--failover --mirror m | Did you mean: kagami mirrors failover NAME",
                "stop m | Did you mean: kagami mirrors failover NAME",
                "--restore | Did you mean: kagami mirrors restore NAME",
                "failover m | --topics is missing",
                "failover --topics t | NAME",
                "--dry-run failover m --topics t | options must come after",
                "--bootstrap-server other:1 delete m | options must come after"
            })
    void wrongUsageNamesTheRightForm(String command, String hint) {
        assertThat(run(command)).isEqualTo(2);
        assertThat(shell.err()).contains(hint);
        assertThat(shell.cluster.asked).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"topics, 0", "mirrors --list, 0", "mirrors describe list, 1"})
    void onlyTheNamedSubcommandIsBuilt(String line, int built) {
        assertThat(MirrorsCommand.commandLine(Screen.plain(null, null), null, List.of(line.split(" ")))
                        .getSubcommands())
                .hasSize(built);
    }

    @Test
    void listTellsLiveMirrorsFromOthers() {
        MirrorHealth down = new MirrorHealth(StatusCode.CONNECTING.of(), List.of(), List.of());
        describe(
                Described.mirror("down", down, List.of(topic("a", "MIRRORING", -1)), List.of()),
                Described.connected(
                        "live",
                        List.of(topic("b", "MIRRORING", 5), topic("c", "MIRRORING", 40), topic("d", "STOPPED", -1))),
                Described.mirror("moved", down, List.of(topic("e", "STOPPED", -1)), List.of()),
                Described.connected("new", List.of()));
        assertThat(run("list")).isZero();
        assertThat(shell.out().lines())
                .containsExactly(
                        "MIRROR  STATE         TOPICS                  WORST-LAG   SOURCE",
                        "down    DISCONNECTED  1 mirroring             ?           k:9092",
                        "live    MIRRORING     2 mirroring, 1 stopped  40 (4.0 s)  k:9092",
                        "moved   FAILED_OVER   1 stopped               -           k:9092",
                        "new     EMPTY         none                    -           k:9092");
        assertThat(shell.err()).contains("Mirror down").doesNotContain("Mirror moved");
        assertThat(run("list --json")).isZero();
        assertThat(shell.out()).contains("\"state\": \"FAILED_OVER\"", "\"worstLag\": 40", "\"sourceClusterId\"");
    }

    @Test
    void describeInATerminalShowsTheTotalsAndTheWorstTopicsFirst() {
        describe(Described.connected(
                "m",
                IntStream.range(0, 50)
                        .mapToObj(i -> topic("t" + i, i == 7 ? "FAILED" : "MIRRORING", i))
                        .toList()));
        assertThat(run("describe m")).isZero();
        String partitions = shell.out();
        assertThat(partitions).hasLineCount(51);
        shell.live = true;
        assertThat(run("describe m")).isZero();
        assertThat(shell.out())
                .containsSubsequence("1 failed, 49 mirroring", "1,225", "t7 ", "t49", "t48", "more topics");
        assertThat(shell.out().lines()).hasSizeLessThan(24);
        assertThat(run("describe m --by-partition")).isZero();
        assertThat(shell.out()).isEqualTo(partitions);
    }

    @Test
    void createNamesTheNextStep(@TempDir Path dir) throws IOException {
        respond(PrivateApi.CREATE_CLUSTER_MIRROR, Stream.empty());
        assertThat(run("create m --source k:9092")).isZero();
        assertThat(shell.out()).contains("Nothing is mirrored yet", "kagami mirrors start m --topics all");
        Path file = Files.writeString(dir.resolve("m.properties"), "bootstrap.servers=k:9092\ntopics.include=.*\n");
        assertThat(shell.run("mirrors", "create", "m", "--mirror-config", file.toString()))
                .isZero();
        assertThat(shell.out()).contains("kagami mirrors describe m --watch").doesNotContain("Nothing");
    }

    @Test
    void theHintsOfCreateKeepTheConnectionOptions() {
        respond(PrivateApi.CREATE_CLUSTER_MIRROR, Stream.empty());
        describe(Described.mirror(
                "m", new MirrorHealth(StatusCode.CONNECTING.of(), List.of(), List.of()), List.of(), List.of()));
        assertThat(run("create m --source k:9092 --bootstrap-server dr:9093")).isZero();
        assertThat(shell.out()).contains("kagami mirrors start m --topics all --bootstrap-server dr:9093\n");
        assertThat(shell.err()).contains("--entity-name m --add-config-file FILE --bootstrap-server dr:9093\n");
    }

    @Test
    void thePromptOfDeleteNamesTheCluster() {
        describe(Described.mirror(
                "m", new MirrorHealth(StatusCode.CONNECTED.of(), List.of(), List.of()), List.of(), List.of()));
        StringBuilder prompts = new StringBuilder();
        shell.keyboard = prompt -> {
            prompts.append(prompt);
            return "n";
        };
        assertThat(run("delete m --bootstrap-server dr:9093")).isEqualTo(ExitCode.FAILED);
        assertThat(prompts).contains("Delete mirror m on dr:9093?");
    }

    @Test
    void aDrainPrintsASharedNoteOnce() {
        respond(PrivateApi.STOP_MIRROR_TOPICS, drained(14));
        assertThat(run("drain m --topics all")).isZero();
        assertThat(shell.out()).contains("14 topics").containsOnlyOnce("drained");
        assertThat(run("--stop --drain --mirror m --topics all")).isZero();
        assertThat(shell.out()).hasLineCount(15);
    }

    @Test
    void aLargeResultIsASummaryWithTheExceptions() {
        respond(
                PrivateApi.STOP_MIRROR_TOPICS,
                Stream.concat(
                        drained(500),
                        Stream.of(
                                new TopicResult("late", (short) 0, "lag 9"),
                                new TopicResult("stuck", Errors.REQUEST_TIMED_OUT.code(), null))));
        assertThat(run("failover m --topics all")).isOne();
        assertThat(shell.out())
                .hasLineCount(3)
                .contains("501 topics", "late: lag 9")
                .doesNotContain("t499");
        assertThat(shell.err()).contains("stuck", "REQUEST_TIMED_OUT");
        assertThat(run("failover m --topics all --json")).isOne();
        assertThat(shell.out()).contains("t499");
    }

    @Test
    void aLargeFailoverNamesTheLargestLosses() {
        respond(
                PrivateApi.STOP_MIRROR_TOPICS,
                IntStream.range(0, 500)
                        .mapToObj(i -> new TopicResult(
                                "t" + i,
                                (short) 0,
                                "lag " + i,
                                List.of(),
                                new FailoverLoss(60_000 + 100 * i, false, i, i != 7, 1500, 0))));
        assertThat(run("failover m --topics all")).isZero();
        assertThat(shell.out())
                .containsSubsequence("124750+", "t499", "t498", "490 more topics", "1970-01-01T00:00:58Z");
        assertThat(shell.out().lines()).hasSizeLessThan(20);
        assertThat(run("--stop --mirror m --topics all")).isZero();
        assertThat(shell.out()).hasLineCount(501);
    }

    @Test
    void aReceiptInATerminalFitsOneScreen() {
        String receipt = """
                {"topic":"t#","stoppedAtMs":0,"offsetsAgeMs":#000,"differences":["no ACLs"],
                 "partitions":[{"recordsBehind":#,"msBehind":#000,"sourceEndAgeMs":0,"sourceSilent":true}]}""";
        List<String> receipts = IntStream.rangeClosed(1, 50)
                .mapToObj(i -> receipt.replace("#", String.valueOf(i)))
                .toList();
        shell.cluster.answers.put(
                PrivateApi.READ_MIRROR_LEDGER, new ReadMirrorLedgerResponse((short) 0, null, receipts, -1, List.of()));
        shell.live = true;
        assertThat(run("receipt m --verbose")).as(shell::err).isZero();
        assertThat(shell.out())
                .containsSubsequence("1275+", "t50", "t49", "50.0 s")
                .containsOnlyOnce("no ACLs");
        assertThat(shell.out().lines()).hasSizeLessThan(24).allMatch(line -> line.length() <= 80);
        assertThat(run("receipt m --by-partition")).isZero();
        assertThat(shell.out().lines()).hasSizeGreaterThan(50);
    }

    @Test
    void theTotalOfAReceiptFollowsFromItsRows() {
        String receipt = """
                {"topic":"t#","stoppedAtMs":#000,
                 "partitions":[{"recordsBehind":2,"msBehind":1000,"sourceEndAgeMs":0}]}""";
        List<String> receipts = IntStream.of(10, 50, 103)
                .mapToObj(i -> receipt.replace("#", String.valueOf(i)))
                .toList();
        shell.cluster.answers.put(
                PrivateApi.READ_MIRROR_LEDGER, new ReadMirrorLedgerResponse((short) 0, null, receipts, -1, List.of()));
        shell.live = true;
        assertThat(run("receipt m --verbose")).as(shell::err).isZero();
        assertThat(shell.out()).containsPattern("(?m)^\\(.*\\) +6 +1 +0$").contains("1970-01-01T00:00:09Z");
    }

    @Test
    void aReceiptShowsAnUnknownLossAsUnknown() {
        String receipt = """
                {"topic":"t","stoppedAtMs":0,
                 "partitions":[{"recordsBehind":-1,"msBehind":-1}]}""";
        shell.cluster.answers.put(
                PrivateApi.READ_MIRROR_LEDGER,
                new ReadMirrorLedgerResponse((short) 0, null, List.of(receipt), -1, List.of()));
        shell.live = true;
        assertThat(run("receipt m --verbose")).as(shell::err).isZero();
        assertThat(shell.out()).containsPattern("(?m)^t +\\? +\\? +0$");
        assertThat(run("receipt m")).isZero();
        assertThat(shell.out()).containsPattern("Records lost +unknown\n");
    }

    @Test
    void waitingForAnUnknownOperationPrintsJson() {
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_MIRROR_OPERATIONS,
                new DescribeMirrorOperationsResponse((short) 0, null, List.of()));
        assertThat(run("wait m abc --json")).isOne();
        assertThat(shell.out()).contains("\"ok\": false", "\"error\": \"RESOURCE_NOT_FOUND\"");
    }
}
