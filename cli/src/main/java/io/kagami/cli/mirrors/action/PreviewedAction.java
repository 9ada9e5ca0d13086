package io.kagami.cli.mirrors.action;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A subcommand whose dry run is the preview of the confirmation. */
public abstract class PreviewedAction extends TopicsAction {
    /** Enough for a dry run that waits in vain for the source. */
    private static final Duration FAILOVER_PREVIEW_TIME = Duration.ofSeconds(10);

    /** The question, and the empty line above it. */
    private static final int PROMPT_ROWS = 2;

    @Option(names = "--dry-run", description = "Preview the result and change nothing.")
    public boolean dryRun;

    @Mixin
    private Confirmation confirmation;

    /** The preview on the screen, whose notes the result does not repeat. */
    private Optional<MirrorResponse> confirmed = Optional.empty();

    protected PreviewedAction(Screen screen, Clusters clusters, PrivateApi api, Change kind) {
        super(screen, clusters, api, kind);
    }

    /** What the operator must agree to; empty if the command is harmless. */
    protected abstract Optional<String> consequence();

    /** The prompt, without the cluster and the question mark. */
    protected String question() {
        return "Proceed with the " + spec.name();
    }

    /** Receives the preview before the prompt is worded. */
    protected void onPreview(MirrorResponse preview) {}

    /** The screen for a dry run, without the next command. */
    protected Answer forecast(MirrorResponse response) {
        ChangeScreen change = new ChangeScreen(response);
        Answer answer = change.forecast(screen, kind());
        consequence().filter(text -> !change.changed().isEmpty()).ifPresent(text -> answer.fact("Effect", text));
        return answer;
    }

    /** Whether {@link #forecast} makes the {@link #consequence} redundant. */
    protected boolean statesConsequence(MirrorResponse response) {
        return true;
    }

    /** The command that follows a dry run. */
    protected String afterDryRun(MirrorResponse response) {
        return repetition();
    }

    @Override
    protected Answer outcome(MirrorResponse response) {
        Answer answer = super.outcome(response);
        confirmed
                .filter(preview -> new ChangeScreen(response).refused().isEmpty())
                .ifPresent(
                        preview -> answer.findings().removeAll(forecast(preview).findings()));
        return answer;
    }

    /** This command, without {@code --dry-run}, and with its prompt. */
    protected final String repetition() {
        return suggest(
                spec.name(),
                List.of(mirror),
                given(
                        "--topics",
                        "--exclude",
                        "--timeout",
                        "--off",
                        "--force",
                        "--covered-offsets",
                        "--latest-offsets",
                        "--consistent",
                        "--offset-gap",
                        "--recreate",
                        "--accept-config",
                        "--accept-markers",
                        "--truncate-local",
                        "--from-scratch",
                        "--recopy"));
    }

    protected MirrorResult result() {
        return MirrorResult.ofTopics(this, mirror, dryRun);
    }

    protected MirrorResponse send(MirrorTopicsRequest request) {
        try (Wire wire = connect()) {
            return change(wire, api, request);
        }
    }

    @Override
    protected int run() {
        selection.requireTopics();
        MirrorResult result = result();
        if (!dryRun && consequence().isPresent() && confirmation.isNeeded(this)) {
            MirrorTopicsRequest trial = request(dryRunOptions());
            Optional<MirrorResponse> preview = Confirmation.preview(
                    this,
                    failsOver() ? FAILOVER_PREVIEW_TIME : Confirmation.PREVIEW_TIME,
                    wire -> wire.mirrors(api, trial, MirrorResponse.class));
            if (preview.filter(this::isFutile).isPresent()) {
                return report(result, preview.get());
            }
            preview.ifPresent(this::onPreview);
            confirm(result, preview);
            confirmed = preview.filter(this::hasScreen);
        }
        return report(result, send(request(dryRun ? dryRunOptions() : options())));
    }

    private void confirm(MirrorResult result, Optional<MirrorResponse> preview) {
        String consequence = consequence().orElseThrow();
        if (preview.filter(this::hasScreen).isEmpty()) {
            preview.ifPresent(result::printPreview);
        } else if (statesConsequence(preview.get())) {
            print(forecast(preview.get()).lines(PROMPT_ROWS));
            print(List.of(""));
            Confirmation.ask(screen, onCluster(question()));
            return;
        } else {
            print(forecast(preview.get())
                    .lines(PROMPT_ROWS + screen.fit(consequence).size()));
        }
        Confirmation.ask(screen, consequence, onCluster(question()));
    }

    @Override
    final Answer answer(MirrorResponse response) {
        if (!dryRun) {
            return outcome(response);
        }
        Answer answer = forecast(response).verdict("This was a dry run; nothing was changed.");
        ChangeScreen change = new ChangeScreen(response);
        if (!change.refused().isEmpty()) {
            return answer;
        }
        String next = afterDryRun(response);
        boolean blocked = !change.having(StatusCode.DRAIN_BLOCKED, StatusCode.STOP_BLOCKED)
                        .isEmpty()
                && next.equals(repetition());
        return blocked ? answer.next("Once that is fixed", next) : answer.next(next);
    }

    private List<String> dryRunOptions() {
        return Stream.concat(options().stream(), Stream.of("dry-run")).toList();
    }

    private boolean failsOver() {
        return api == PrivateApi.STOP_MIRROR_TOPICS;
    }

    /** Whether there is nothing to confirm. On a damaged cluster, a failover may succeed although its dry run has failed. */
    protected boolean isFutile(MirrorResponse preview) {
        return failsOver()
                ? preview.errorCode() == MirrorError.UNKNOWN_CLUSTER_MIRROR.code()
                : preview.topics().stream().allMatch(topic -> topic.errorCode() != 0);
    }
}
