package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.view.MirrorProgress;
import io.kagami.cli.view.MirrorSummary;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Remedy;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The push and handover commands, and pushed topics in the other commands. */
class PushCommandsTest {
    private static final Notice FOREIGN =
            StatusCode.PUSH_FOREIGN_WRITE.of("offset", 40).with("producerId", 7);

    private final ShellRun shell = new ShellRun();

    private int run(String command) {
        return shell.run(("mirrors " + command).split(" "));
    }

    private void respond(List<TopicResult> topics) {
        MirrorResponse response = new MirrorResponse((short) 0, null, topics, List.of());
        shell.cluster.answers.put(PrivateApi.PUSH_MIRROR_TOPICS, response);
        shell.cluster.answers.put(PrivateApi.HAND_OVER_MIRROR_TOPICS, response);
    }

    private static MirrorTopicDescription topic(String name, String desired, String state, Notice error) {
        return new MirrorTopicDescription(
                name,
                Uuid.ONE_UUID,
                desired,
                List.of(),
                List.of(new MirrorPartitionDescription(
                        0, state, 0, 40, 0, 100, 60, -1, 0, 0, 5, 0, null, null, error, List.of())));
    }

    private MirrorDescription describe(List<MirrorTopicDescription> topics, MirrorTopicDescription... pushes) {
        MirrorDescription mirror = Described.connected("m", topics).withPushes(List.of(pushes));
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse((short) 0, null, null, List.of(mirror), List.of(), List.of()));
        return mirror;
    }

    private List<String> rows() {
        return shell.out().lines().map(line -> line.replaceAll(" +", " ")).toList();
    }

    @ParameterizedTest
    @CsvSource({
        "push m --recreate --dry-run, recreate dry-run,",
        "push m --off --force, off force,",
        "handover m, '', 60000",
        "handover m --force --timeout 5m, force, 300000"
    })
    void optionsReachTheBroker(String command, String options, Long timeoutMs) {
        respond(List.of(new TopicResult("t", (short) 0, null)));

        assertThat(run(command + " --topics t")).isZero();
        assertThat(String.join(" ", shell.cluster.lastCommand.options())).isEqualTo(options);
        assertThat(shell.cluster.lastCommand.timeoutMs()).isEqualTo(timeoutMs);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "push m",
                "handover m",
                "push m --topics t --force",
                "push m --topics t --off --recreate",
                "handover m --topics t --timeout soon"
            })
    void aUsageErrorSendsNothing(String command) {
        assertThat(run(command)).isEqualTo(2);
        assertThat(shell.cluster.asked).isEmpty();
    }

    @Test
    void thePlanOfThousandsOfTopicsIsShortAndNamesEveryDeletion() {
        List<TopicResult> topics = new ArrayList<>();
        for (int i = 1; i <= 3005; i++) {
            topics.add(
                    TopicResult.of("t" + i, Errors.NONE, StatusCode.PUSH_BACKLOG.of("offsets", i, "megabytes", "0.1")));
        }
        Notice recreates = StatusCode.PUSH_RECREATES.of("reason", "it has a tail");
        topics.add(TopicResult.of("last", Errors.NONE, recreates));
        respond(topics);

        assertThat(run("push m --topics all --recreate --dry-run")).isZero();
        assertThat(rows()).hasSizeLessThan(10);
        assertThat(shell.out())
                .containsSubsequence(
                        "t3005: "
                                + StatusCode.PUSH_BACKLOG
                                        .of("offsets", 3005, "megabytes", "0.1")
                                        .text(),
                        StatusCode.PUSH_BACKLOG
                                .of("offsets", 3000 * 3001 / 2, "megabytes", "300.0")
                                .text(),
                        "last: " + recreates.text());
    }

    @Test
    void eachReasonOfARefusalHasOneEscapedLine() {
        respond(List.of(TopicResult.of(
                "t",
                Errors.INVALID_REQUEST,
                StatusCode.PUSH_TAIL.of("partitions", 0),
                StatusCode.PUSH_DENIED.of("operations", "Read", "resource", "group a\nb"))));

        assertThat(run("push m --topics t")).isOne();
        assertThat(shell.err().lines()).hasSize(2).allMatch(line -> line.startsWith("kagami: topic t: "));
    }

    @ParameterizedTest
    @CsvSource({"false, handover --yes", "false, push --off --yes", "true, push --off --yes"})
    void topicsWithTheSameRefusalShareOneCompleteCommand(boolean terminal, String command) {
        Notice running = StatusCode.HANDOVER_RUNNING.of();
        respond(Stream.of("a", "pay.eu")
                .map(topic -> TopicResult.of(topic, Errors.INVALID_REQUEST, running))
                .toList());
        shell.live = terminal;

        assertThat(run(command + " m --topics all --bootstrap-server dr:1")).isOne();
        assertThat(shell.out() + shell.err())
                .containsOnlyOnce(
                        "`kagami mirrors push m --topics 'a,pay\\.eu' --off --force --bootstrap-server dr:1`");
    }

    @Test
    void aFailureSuggestsTheCommandForItsMirrorAndTopic() {
        describe(List.of(), topic("a", "PUSHING", "PUSHING", null), topic("b", "PUSHING", "FAILED", FOREIGN));
        shell.live = true;

        assertThat(run("describe --bootstrap-server dr:1")).isZero();
        assertThat(shell.out()).contains("`kagami mirrors push m --topics b --recreate --bootstrap-server dr:1`");
    }

    @Test
    void aMirrorThatOnlyPushesIsDescribedAndFiltered() {
        describe(List.of(), topic("a", "HANDING_OVER", "PUSHING", null), topic("b", "PUSHING", "FAILED", FOREIGN));

        assertThat(run("describe m")).isZero();
        assertThat(rows()).hasSize(3).endsWith("m a 0 100 40 60 HANDING_OVER", "m b 0 100 40 60 FAILED");
        assertThat(run("describe m --failed")).isZero();
        assertThat(rows())
                .hasSize(2)
                .endsWith("m b 0 FAILED "
                        + FOREIGN.text(CommandContext.NONE.withMirror("m").withTopic("b")));
        assertThat(shell.err()).contains(Remedy.RECREATE_TARGET.command("m", "b"));
        assertThat(run("describe m --topics b --json")).isZero();
        assertThat(JsonText.write(JsonText.read(shell.out())).replace('"', '\''))
                .contains(
                        "'highWatermark':100,'targetOffset':40,'lag':60,'lagBytes':null", "'code':'PUSH_FOREIGN_WRITE'")
                .doesNotContain("'topic':'a'");
    }

    @Test
    void aStoppedTopicThatIsPushedCountsOnceAndKeepsItsMirror() {
        MirrorDescription mirror =
                describe(List.of(topic("a", "STOPPED", "STOPPED", null)), topic("a", "PUSHING", "PUSHING", null));
        MirrorSummary.SummaryJson summary = new MirrorSummary(mirror).json();
        MirrorProgress progress = new MirrorProgress(false);
        progress.onDescribed(List.of(mirror), 0);

        assertThat(summary.state()).isEqualTo("PUSHING");
        assertThat(summary.topicsByState()).isEqualTo(Map.of("PUSHING", 1L));
        assertThat(summary.worstLag()).isEqualTo(60L);
        assertThat(progress.partitions()).isOne();
        assertThat(progress.panel().get(1)).containsPattern("40 ?%");
        assertThat(run("delete m --dry-run --json")).isOne();
        assertThat(shell.out()).contains(MirrorError.CLUSTER_MIRROR_NOT_EMPTY.name());
    }

    @Test
    void aHandoverIsNotListedAsAFailover() {
        String receipt =
                "{'version':1,'mirror':'m','topic':'t','stoppedAtMs':0,'handover':true,'partitions':[{'partition':0,'endOffset':12}]}";
        shell.cluster.answers.put(
                PrivateApi.READ_MIRROR_LEDGER,
                new ReadMirrorLedgerResponse((short) 0, null, List.of(receipt.replace('\'', '"')), -1));

        assertThat(run("receipt m")).isZero();
        assertThat(rows())
                .containsExactly("HANDED-OVER MIRROR TOPIC PARTITION END-OFFSET", "1970-01-01T00:00:00Z m t 0 12");
    }

    @Test
    void theDemoNeverPushesToTheUsersCluster() {
        assertThat(shell.run("demo", "--undo", "--source", "127.0.0.1:1")).isEqualTo(2);
        assertThat(shell.run("demo", "--round-trip", "--source", "127.0.0.1:1")).isEqualTo(2);
    }
}
