package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.file.MirrorFile;
import io.kagami.cli.mirrors.action.Change;
import io.kagami.cli.mirrors.action.ChangeScreen;
import io.kagami.cli.mirrors.action.MirrorResult;
import io.kagami.cli.mirrors.action.OperationAction;
import io.kagami.cli.mirrors.action.OperationView;
import io.kagami.cli.option.MarkerOption;
import io.kagami.cli.option.TimeoutConverter;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TerminalText;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.SourceConfig;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.StatusCode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** {@code kagami mirrors undo}: returns topics on the source to what they were before a mistake. */
@Command(
        name = "undo",
        customSynopsis = "kagami mirrors undo NAME --topics TOPICS [--to TIME] [OPTIONS]",
        description = {
            "Reverse a mistake on the source.",
            "Returns a deleted topic or removed records, with the same offsets, once their applications have stopped. To resume, repeat it without --to."
        },
        footer = {
            "  kagami mirrors undo prod --topics orders",
            "  kagami mirrors undo prod --topics orders --to '2h ago'"
        })
public final class UndoAction extends OperationAction {
    @Option(
            names = "--to",
            paramLabel = "TIME",
            description = "Return the topics and their groups to the backup of this time, such as 14:30 or '2h ago'.")
    private String to;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = TimeoutConverter.class,
            description = "Wait for applications or progress (default: 10m).")
    private Duration timeout = Duration.ofMinutes(10);

    @Option(
            names = "--force",
            description = "With --to, also tear transactions, or return records that an earlier undo has removed.")
    private boolean force;

    @Option(names = "--consumers-stopped", description = "Confirm that assign() consumers have stopped.")
    private boolean consumersStopped;

    @Mixin
    private MarkerOption markers;

    @Option(
            names = "--source-config",
            paramLabel = "FILE",
            description = "Client file with the source's login for this run.")
    private Path sourceConfig;

    /** Null without {@code --source-config}. It is read once, because it can be a pipe. */
    private MirrorFile sourceFile;

    private SourceConfig credentials;

    /** Whether the prompt has asked about the consumers that the undo cannot see. */
    private boolean asked;

    /** Null without {@code --to}. It is read once, so that the preview and the command mean the same time. */
    private Long toTimeMs;

    public UndoAction(Screen screen, Clusters clusters) {
        super(screen, clusters, PrivateApi.UNDO_MIRROR_TOPICS, Change.UNDO);
    }

    @Override
    protected int run() {
        require(!force || to != null, "--force needs --to");
        toTimeMs = to == null
                ? null
                : Times.parse(to, Platform.current().wallClock().millis(), ZoneId.systemDefault())
                        .orElseThrow(() -> new ParameterException(
                                spec.commandLine(),
                                "--to " + Printable.of(to) + " is not a time. Times look like " + Times.EXAMPLES
                                        + "."));
        if (sourceConfig != null) {
            sourceFile = MirrorFile.read(sourceConfig, Map.of(), false, screen);
            credentials = new SourceConfig(sourceFile.configs());
        }
        return super.run();
    }

    @Override
    protected List<String> options() {
        List<String> options = new ArrayList<>(markers.options());
        if (force) {
            options.add("force");
        }
        if (consumersStopped || asked) {
            options.add("consumers-stopped");
        }
        if (credentials != null) {
            options.add("source-config");
        }
        return options;
    }

    @Override
    protected MirrorResponse send(MirrorTopicsRequest request) {
        return checked(super.send(request));
    }

    @Override
    protected boolean isFutile(MirrorResponse preview) {
        return super.isFutile(checked(preview));
    }

    /** Reports an error in the client file with its line. */
    private MirrorResponse checked(MirrorResponse response) {
        if (sourceFile != null) {
            sourceFile.check(response.errorCode(), response.errorMessage());
        }
        return response;
    }

    @Override
    protected void onPreview(MirrorResponse preview) {
        asked = !consumersStopped
                && preview.topics().stream().anyMatch(topic -> ChangeScreen.has(topic, StatusCode.UNDO_PLACEHOLDERS));
    }

    @Override
    protected String question() {
        return asked ? "Are all consumers that use assign() stopped? Then proceed with the undo" : super.question();
    }

    @Override
    protected MirrorResult result() {
        return super.result().asPlan();
    }

    @Override
    protected Optional<String> consequence() {
        return Optional.of(
                "Kagami rewrites the source's topics from its copy. Keep their applications stopped until the command has succeeded.");
    }

    /** The mirror's description does not explain a refusal. */
    @Override
    protected Answer outcome(MirrorResponse response) {
        Answer answer = super.outcome(response);
        List<TopicResult> refused = new ChangeScreen(response).refused();
        if (refused.isEmpty()) {
            return answer;
        }
        return refused.stream()
                        .allMatch(topic -> ChangeScreen.has(
                                topic,
                                StatusCode.UNDO_NOT_BEGUN,
                                StatusCode.UNDO_DENIED,
                                StatusCode.PUSH_TOO_FEW_BROKERS,
                                StatusCode.TAIL_KEYS_UNPLACED,
                                StatusCode.UNDO_UNFINISHED,
                                StatusCode.UNDO_PLACEHOLDERS,
                                StatusCode.PUSH_NEEDS_CLEANER))
                ? answer.next("Once that is fixed", afterDryRun(response))
                : answer.next("To see what can be undone", suggest("kept", List.of(mirror), ""));
    }

    /** A relative time would mean a later point by then. */
    @Override
    protected String afterDryRun(MirrorResponse response) {
        return suggest(
                spec.name(),
                List.of(mirror),
                given(
                                "--topics",
                                "--exclude",
                                "--timeout",
                                "--force",
                                "--consumers-stopped",
                                "--accept-markers",
                                "--source-config")
                        + (toTimeMs == null ? "" : " --to " + Times.format(toTimeMs)));
    }

    @Override
    protected MirrorTopicsRequest request(List<String> options) {
        return new MirrorTopicsRequest(
                        mirror,
                        selection.topics(),
                        selection.exclude(),
                        options,
                        MirrorOperation.newId(),
                        timeout.toMillis(),
                        null)
                .withToTime(toTimeMs)
                .withSourceConfig(credentials);
    }

    @Override
    protected OperationView openView() {
        OperationView view = new OperationView(screen, json, mirror, topic -> false);
        if (!dryRun) {
            List<String> lines = new ArrayList<>(
                    screen.fit(
                            "Stop the topics' producers and consumers now. The undo continues after Ctrl-C. To cancel it during step 1, run:"));
            lines.add("  " + TerminalText.escape(suggest("pause", List.of(mirror), given("--topics", "--exclude"))));
            view.onceUndoBegins(lines);
        }
        return view;
    }
}
