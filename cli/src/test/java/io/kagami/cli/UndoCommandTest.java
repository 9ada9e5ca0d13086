package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UndoCommandTest {
    private final ShellRun shell = new ShellRun();

    private void respond(Errors error, Notice cause) {
        MirrorResponse response =
                new MirrorResponse((short) 0, null, List.of(TopicResult.of("orders", error, cause)), List.of());
        shell.cluster.answers.put(PrivateApi.UNDO_MIRROR_TOPICS, response);
        shell.cluster.dryRun = CompletableFuture.completedFuture(response);
    }

    private int undo(String options) {
        return shell.run(("mirrors undo prod --topics orders " + options).split(" "));
    }

    @Test
    void aDryRunSaysWhatItWouldHaveDone() {
        respond(Errors.NONE, StatusCode.UNDO_RECREATES.of());
        assertThat(undo("--dry-run")).isZero();
        assertThat(shell.out()).containsIgnoringWhitespaces("would have undone the mistake in 1 topic");
    }

    @Test
    void onlyThePromptOrItsOwnOptionConfirmsThatTheConsumersHaveStopped() {
        respond(Errors.NONE, StatusCode.UNDO_PLACEHOLDERS.of());
        assertThat(undo("--yes")).isZero();
        assertThat(shell.cluster.lastCommand.options()).isEmpty();

        assertThat(undo("--consumers-stopped --accept-markers")).isZero();
        assertThat(shell.cluster.lastCommand.options()).containsExactly("accept-markers", "consumers-stopped");

        shell.live = true;
        shell.keyboard = prompt -> "y";
        assertThat(undo("--timeout 1m")).isZero();
        assertThat(shell.cluster.lastCommand.options()).containsExactly("consumers-stopped");

        respond(Errors.NONE, StatusCode.UNDO_RECREATES.of());
        assertThat(undo("--timeout 1m")).isZero();
        assertThat(shell.cluster.lastCommand.options()).isEmpty();
    }

    @Test
    void aClientFileIsSentButNeverPrinted(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("admin.properties"), """
                security.protocol=SASL_PLAINTEXT
                sasl.mechanism=PLAIN
                sasl.username=admin
                sasl.password=hunter2
                """);
        respond(Errors.INVALID_REQUEST, StatusCode.UNDO_UNFINISHED.of());
        shell.live = true;

        assertThat(undo("--yes --source-config " + file)).isOne();

        assertThat(shell.cluster.lastCommand.options()).containsExactly("source-config");
        assertThat(shell.cluster.lastCommand.sourceConfig().values().get("sasl.jaas.config"))
                .contains("hunter2");
        assertThat(shell.out()).containsIgnoringWhitespaces("--source-config");
        assertThat(shell.out() + shell.err() + shell.cluster.lastCommand).doesNotContain("hunter2");
    }

    private void showBeforeResponse(Notice step) {
        shell.cluster.pollsBeforeResponse.set(2);
        MirrorOperation running = new MirrorOperation(
                "a", MirrorOperation.Kind.UNDO, 0, MirrorOperation.State.UNDOING, 0, 1, 0, null, step);
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_MIRROR_OPERATIONS,
                new DescribeMirrorOperationsResponse((short) 0, null, List.of(running)));
    }

    @Test
    void aRefusedUndoDoesNotTellTheOperatorToStopTheApplications() {
        respond(Errors.INVALID_REQUEST, StatusCode.UNDO_NOT_BEGUN.of("reason", "no"));
        showBeforeResponse(StatusCode.UNDO_STEP
                .of("number", 1, "steps", 5, "step", "waiting")
                .with("detail", null));
        assertThat(undo("--yes")).isOne();
        assertThat(shell.out() + shell.err()).doesNotContain("mirrors pause");
    }

    @Test
    void anUndoThatWaitsShowsTheCommandThatCancelsIt() {
        respond(Errors.NONE, StatusCode.UNDONE.of());
        showBeforeResponse(StatusCode.UNDO_STEP
                .of("number", 1, "steps", 5, "step", "waiting")
                .with("detail", "a group has members"));
        assertThat(undo("--yes")).isZero();
        assertThat(shell.err()).containsOnlyOnce("kagami mirrors pause prod --topics orders");
    }

    @Test
    void aTerminalShowsTheStepInsteadOfABarAndTheLag() {
        respond(Errors.NONE, StatusCode.UNDONE.of());
        shell.live = true;
        showBeforeResponse(StatusCode.UNDO_STEP.of("number", 4, "steps", 5, "step", "writing"));
        assertThat(undo("--yes")).isZero();
        assertThat(shell.out()).contains("Step 4 of 5: writing").doesNotContain("0%", "LAG");
    }

    @Test
    void anUnfinishedUndoSuggestsTheSameTimeAgain() {
        respond(Errors.INVALID_REQUEST, StatusCode.UNDO_UNFINISHED.of());
        shell.live = true;
        assertThat(undo("--yes --to 2025-01-31T08:00:00Z")).isOne();
        assertThat(shell.out()).contains("mirrors undo prod --topics orders --to 2025-01-31T08:00:00");
    }
}
