package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The forward command, and forwarded topics in the other commands. */
class ForwardCommandsTest {
    private static final Notice DIRECT =
            StatusCode.DIRECT_WRITERS.of("records", 1, "total", 1000, "producers", "producer 7");
    private static final Notice GROUPS = StatusCode.GROUPS_ON_SOURCE.of("groups", "a\nb");
    private static final Notice UNAVAILABLE = StatusCode.FORWARD_UNAVAILABLE.of("reason", "it is behind");

    private final ShellRun shell = new ShellRun();

    private int run(String command) {
        return shell.run(("mirrors " + command).split(" "));
    }

    private void respond(PrivateApi api, List<TopicResult> topics) {
        shell.cluster.answers.put(api, new MirrorResponse((short) 0, null, topics, List.of()));
    }

    private String json() {
        return JsonText.write(JsonText.read(shell.out())).replace('"', '\'');
    }

    @BeforeEach
    void describe() {
        List<ForwardedTopic> forwards = List.of(
                new ForwardedTopic("done", "SWITCHING", 5, 0, List.of(), List.of(), List.of(), List.of()),
                new ForwardedTopic(
                        "mixed", "FORWARDING", 999, 1, List.of(7L), List.of(8L), List.of("g"), List.of(DIRECT, GROUPS)),
                new ForwardedTopic("stuck", "FORWARDING", 0, 0, List.of(), List.of(), List.of(), List.of(UNAVAILABLE)));
        MirrorPartitionDescription partition = new MirrorPartitionDescription(
                0, "MIRRORING", 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, null, null, null, List.of());
        MirrorDescription mirror = Described.connected(
                        "m",
                        forwards.stream()
                                .map(each -> new MirrorTopicDescription(
                                        each.topic(), Uuid.ONE_UUID, "MIRRORING", List.of(), List.of(partition)))
                                .toList())
                .withForwards(forwards);
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse((short) 0, null, null, List.of(mirror), List.of(), List.of()));
    }

    @Test
    void theSelectionAndOptionsReachTheBroker() {
        respond(
                PrivateApi.FORWARD_MIRROR_TOPICS,
                List.of(TopicResult.of("t", Errors.NONE, StatusCode.FORWARD_OFF.of())));

        assertThat(run("forward m")).isEqualTo(2);
        assertThat(run("forward m --topics all --exclude x --off --dry-run --json"))
                .isZero();

        assertThat(shell.cluster.asked)
                .containsExactly(new MirrorTopicsRequest("m", List.of("all"), List.of("x"), List.of("off", "dry-run")));
        assertThat(json()).contains("'dryRun':true", "'code':'FORWARD_OFF'");
    }

    @Test
    void thePlanOfThousandsOfTopicsIsShortAndKeepsItsWarning() {
        Notice warning = StatusCode.FORWARD_IN_USE.of("records", 7);
        respond(
                PrivateApi.FORWARD_MIRROR_TOPICS,
                IntStream.range(0, 3000)
                        .mapToObj(i -> TopicResult.of(
                                "t" + i,
                                Errors.NONE,
                                StatusCode.FORWARD_PLAN.of("operation", "Write", "topic", "t" + i),
                                warning))
                        .toList());

        assertThat(run("forward m --topics all")).isZero();

        assertThat(shell.out().lines()).hasSizeLessThan(10);
        assertThat(shell.out()).containsOnlyOnce(warning.text());
    }

    @Test
    void describeShowsTheWorstFirstAndNeverRoundsAWriterAway() {
        assertThat(run("describe m")).isZero();

        assertThat(shell.out().lines().map(line -> line.replaceAll(" +", " ")))
                .endsWith(
                        "m stuck UNAVAILABLE ? ? ? ?", "m mixed FORWARDING 999 1 1% no", "m done SWITCHING 5 0 0% yes");
        assertThat(shell.err())
                .hasLineCount(3)
                .containsSubsequence(
                        UNAVAILABLE.text(CommandContext.NONE.withMirror("m").withTopic("stuck")), DIRECT.text());
    }

    @Test
    void theFiltersOfDescribeApply() {
        assertThat(run("describe m --topics done")).isZero();
        assertThat(shell.err()).isEmpty();

        assertThat(run("describe m --topics mixed --json")).isZero();
        assertThat(json())
                .contains(
                        "'moved':false,'forwardedRecords':999,'directRecords':1,'directProducers':[7],'transactionalProducers':[8],'sourceGroups':['g']")
                .doesNotContain("'stuck'");

        assertThat(run("describe m --failed --json")).isZero();
        assertThat(json())
                .contains("'moved':null,'forwardedRecords':null,'directRecords':null,'directProducers':null")
                .doesNotContain("'mixed'");
    }

    @Test
    void aFailedDrainNamesTheApplicationsAmongManyOtherErrors() {
        List<TopicResult> topics = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            topics.add(TopicResult.of(
                    "t" + i, Errors.REQUEST_TIMED_OUT, StatusCode.NOT_DRAINED.of("seconds", 30, "reason", "lag " + i)));
        }
        topics.add(TopicResult.of(
                "z",
                Errors.REQUEST_TIMED_OUT,
                StatusCode.NOT_DRAINED.of("seconds", 30, "reason", "in use"),
                DIRECT,
                GROUPS));
        respond(PrivateApi.STOP_MIRROR_TOPICS, topics);

        assertThat(run("drain m --topics all")).isOne();

        assertThat(shell.err().lines())
                .contains("kagami: topic z: " + DIRECT.text(), "kagami: topic z: " + Printable.text(GROUPS.text()));
    }

    @Test
    void thePreviewOfADrainLeadsWithTheBlockedTopics() {
        respond(
                PrivateApi.STOP_MIRROR_TOPICS,
                List.of(
                        TopicResult.of("free", Errors.NONE, StatusCode.FORWARD_ENDS.of()),
                        TopicResult.of("held", Errors.NONE, StatusCode.DRAIN_BLOCKED.of("reason", "in use"), GROUPS)));
        assertThat(run("drain m --topics all --dry-run")).isZero();
        assertThat(shell.out().lines().limit(2).map(line -> line.substring(line.indexOf(": ") + 2)))
                .containsExactly("held", "free");
        assertThat(run("drain m --topics all --dry-run --json")).isZero();
        assertThat(json()).contains("'ok':true", "'blocked':true");
    }
}
