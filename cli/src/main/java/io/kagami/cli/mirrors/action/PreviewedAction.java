package io.kagami.cli.mirrors.action;

import io.kagami.cli.Shell;
import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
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

    /** A drain and a handover announce their wait above the result. */
    private static final int WAIT_ROWS = 2;

    @Option(names = "--dry-run", description = "Preview the result and change nothing.")
    public boolean dryRun;

    @Mixin
    private Confirmation confirmation;

    /** The preview on the screen, whose notes the result does not repeat. */
    private Optional<MirrorResponse> confirmed = Optional.empty();

    protected PreviewedAction(Screen screen, Clusters clusters, PrivateApi api, String verb) {
        super(screen, clusters, api, verb);
    }

    /** What the operator must agree to; empty if the command is harmless. */
    protected abstract Optional<String> consequence();

    /** The prompt, without the cluster and the question mark. */
    protected String question() {
        return "Proceed with the " + spec.name();
    }

    /** The screen for a dry run, without the next command. */
    protected Answer forecast(MirrorResponse response) {
        return new ChangeScreen(response).forecast(screen, mirror);
    }

    /** Whether {@link #forecast} makes the {@link #consequence} redundant. */
    protected boolean statesConsequence(MirrorResponse response) {
        return false;
    }

    /** The command that follows a dry run. */
    protected String afterDryRun(MirrorResponse response) {
        return repetition();
    }

    /** The screen for the result. */
    protected Answer outcome(MirrorResponse response) {
        ChangeScreen change = new ChangeScreen(response);
        Answer answer = change.outcome(screen, mirror, verb());
        confirmed.filter(preview -> change.refused().isEmpty()).ifPresent(preview -> answer.findings()
                .removeAll(forecast(preview).findings()));
        return answer.next(suggest("describe", List.of(mirror), ""));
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
                        "--recreate",
                        "--accept-config",
                        "--truncate-local",
                        "--from-scratch",
                        "--recopy"));
    }

    protected MirrorResult result() {
        return MirrorResult.ofTopics(this, mirror, dryRun);
    }

    protected MirrorTopicsRequest request(List<String> options) {
        return selection.request(mirror, options);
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
            print(forecast(preview.get()).lines(1));
            print(List.of(""));
            Confirmation.ask(screen, onCluster(question()));
            return;
        } else {
            print(forecast(preview.get()).lines(1 + screen.fit(consequence).size()));
        }
        Confirmation.ask(screen, consequence, onCluster(question()));
    }

    private boolean hasScreen(MirrorResponse response) {
        return isConcise() && response.errorCode() == 0 && !response.topics().isEmpty();
    }

    /** Returns the exit code. */
    private int report(MirrorResult result, MirrorResponse response) {
        if (!hasScreen(response)) {
            return result.print(response, verb());
        }
        boolean ok = new ChangeScreen(response).refused().isEmpty();
        if (dryRun) {
            Answer answer = forecast(response).verdict("This was a dry run; nothing was changed.");
            print((ok ? answer.next(afterDryRun(response)) : answer).lines(0));
        } else {
            print(outcome(response).lines(WAIT_ROWS));
        }
        return ok ? Shell.DONE : Shell.FAILED;
    }

    private List<String> dryRunOptions() {
        return Stream.concat(options().stream(), Stream.of("dry-run")).toList();
    }

    private boolean failsOver() {
        return api == PrivateApi.STOP_MIRROR_TOPICS;
    }

    /** Whether there is nothing to confirm. On a damaged cluster, a failover may succeed although its dry run has failed. */
    private boolean isFutile(MirrorResponse preview) {
        return failsOver()
                ? preview.errorCode() == MirrorError.UNKNOWN_CLUSTER_MIRROR.code()
                : preview.topics().stream().allMatch(topic -> topic.errorCode() != 0);
    }
}
