package io.kagami.cli.mirrors.action;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.Described;
import io.kagami.cli.ShellRun;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.AnswerLost;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which commands ask first, and what each reply does. */
class ConfirmationTest {
    private static final MirrorResponse DONE =
            new MirrorResponse((short) 0, null, List.of(new TopicResult("t", (short) 0, "its lag is 3")), List.of());

    private final ShellRun shell = new ShellRun();
    /** What had been printed at each prompt. */
    private final List<String> previews = new ArrayList<>();

    @BeforeEach
    void respond() {
        Stream.of(PrivateApi.values())
                .filter(api -> api.name().matches(".*_MIRROR_TOPICS|DELETE_CLUSTER_MIRROR"))
                .forEach(api -> shell.cluster.answers.put(api, DONE));
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(
                        (short) 0, null, null, List.of(Described.connected("m", List.of())), List.of(), List.of()));
    }

    private int run(String command, String reply) {
        shell.keyboard = prompt -> {
            previews.add(shell.err());
            return reply;
        };
        return shell.run(("mirrors " + command).split(" "));
    }

    private long changes() {
        return shell.cluster.asked.stream()
                .filter(request -> request instanceof DeleteClusterMirrorRequest
                        || (request instanceof MirrorTopicsRequest command
                                && !command.options().contains("dry-run")))
                .count();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "failover m --topics t",
                "drain m --topics t",
                "restore m --topics t",
                "push m --topics t",
                "push m --topics t --off",
                "handover m --topics t",
                "forward m --topics t",
                "forward m --topics t --off",
                "delete m",
                "start m --topics t --truncate-local",
                "start m --topics t --recopy",
                "recover m --topics t --from-scratch"
            })
    void aDestructiveCommandRunsOnlyAfterAYes(String command) {
        assertThat(run(command, "n")).isOne();
        assertThat(changes()).isZero();
        assertThat(run(command, " Yes")).isZero();
        assertThat(changes()).isOne();
        assertThat(run(command + " --yes", "n")).isZero();
        assertThat(changes()).isEqualTo(2);
        assertThat(previews).hasSize(2).allMatch(preview -> preview.startsWith("Preview for"));
    }

    @Test
    void theEndOfInputAndAnyOtherReplyMeanNo() {
        assertThat(Stream.of(null, "", "yesterday").map(reply -> run("failover m --topics t", reply)))
                .containsOnly(1);
        assertThat(changes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--stop --mirror m --topics t",
                "--delete --mirror m",
                "--recover --mirror m --topics t --recopy",
                "start m --topics t",
                "recover m --topics t",
                "failover m --topics t --dry-run"
            })
    void theFlagFormAndHarmlessCommandsNeverAsk(String command) {
        assertThat(run(command, "n")).isZero();
        assertThat(previews).isEmpty();
        assertThat(shell.cluster.asked).hasSize(1);
    }

    @Test
    void thePreviewStaysOutOfRedirectedOutput() {
        assertThat(run("failover m --topics t --json", "y")).isZero();
        assertThat(previews).singleElement().asString().contains("t: its lag is 3");
        assertThat(shell.out()).startsWith("{").containsOnlyOnce("its lag is 3");
    }

    @Test
    void aFailedPreviewDoesNotBlockAFailover() {
        shell.cluster.dryRun = CompletableFuture.failedFuture(new AnswerLost("closed", null));
        assertThat(run("failover m --topics t", "y")).isZero();
        refuseDryRuns(Errors.COORDINATOR_NOT_AVAILABLE.code());
        assertThat(run("failover m --topics t", "y")).isZero();
        assertThat(changes()).isEqualTo(2);
        assertThat(previews).hasSize(2).allMatch(preview -> preview.startsWith("No preview"));
    }

    @Test
    void thereIsNothingToConfirmForAnUnknownMirror() {
        refuseDryRuns(MirrorError.UNKNOWN_CLUSTER_MIRROR.code());
        assertThat(run("failover typo --topics t", "y")).isOne();
        assertThat(previews).isEmpty();
        assertThat(changes()).isZero();
    }

    private void refuseDryRuns(short errorCode) {
        shell.cluster.dryRun =
                CompletableFuture.completedFuture(new MirrorResponse(errorCode, null, List.of(), List.of()));
    }

    @Test
    void thereIsNothingToConfirmIfTheBrokerLacksTheCommand() {
        shell.cluster.dryRun = CompletableFuture.failedFuture(new UnsupportedApi("unknown API"));
        assertThat(run("push m --topics t", "y")).isOne();
        assertThat(shell.err()).contains(PrivateApi.PUSH_MIRROR_TOPICS.name());
        assertThat(previews).isEmpty();
        assertThat(changes()).isZero();
    }

    @Test
    void aRecopyShowsItsCountFirst() {
        shell.cluster.answers.put(
                PrivateApi.RECOVER_MIRROR_TOPICS,
                new MirrorResponse(
                        (short) 0,
                        null,
                        List.of(TopicResult.of(
                                "t", Errors.NONE, StatusCode.RECOPY_TRUNCATES.of("offsets", 958, "missing", 937))),
                        List.of()));
        assertThat(run("recover m --topics t --recopy", "n")).isOne();
        assertThat(run("recover m --topics t --recopy --dry-run", "y")).isZero();
        assertThat(shell.out()).contains("958", "937");
        assertThat(previews).singleElement().asString().contains("958", "937");
        assertThat(changes()).isZero();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            failover m --force --offset-gap auto           | force offset-gap
            failover m --consistent --offset-gap none      | consistent no-offset-gap
            failover m --covered-offsets                   | covered-offsets
            failover m --latest-offsets                    | latest-offsets
            restore m                                      | ''
            restore m --force                              | force
            push m --accept-config                         | accept-config
            handover m --accept-config                     | accept-config
            recover m --truncate-local                     | truncate-local
            recover m --from-scratch                       | from-scratch
            undo m                                         | ''
            undo m --to 14:30 --force --consumers-stopped  | force consumers-stopped
            salvage m --append                             | append
            salvage m --append --transactions skip --force | append skip-transactions force
            """)
    void aRequestHasExactlyThePermissionsOfItsFlags(String command, String options) {
        assertThat(run(command + " --topics t", "n")).isOne();
        assertThat(changes()).isZero();
        assertThat(run(command + " --topics t", "y")).isZero();
        assertThat(changes()).isOne();
        assertThat(String.join(" ", shell.cluster.lastCommand.options())).isEqualTo(options);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "undo m --force",
                "salvage m --force",
                "salvage m --dry-run",
                "salvage m --transactions skip",
                "push m --off --accept-config",
                "failover m --consistent --latest-offsets",
                "recover m --dry-run --truncate-local"
            })
    void aFlagThatWouldBeIgnoredIsRefused(String command) {
        assertThat(run(command + " --topics t", "y")).isEqualTo(2);
        assertThat(shell.cluster.asked).isEmpty();
    }
}
