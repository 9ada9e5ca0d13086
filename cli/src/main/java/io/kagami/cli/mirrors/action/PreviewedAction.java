package io.kagami.cli.mirrors.action;

import io.kagami.cli.connection.Clusters;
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

    @Option(names = "--dry-run", description = "Preview the result and change nothing.")
    public boolean dryRun;

    @Mixin
    private Confirmation confirmation;

    protected PreviewedAction(Screen screen, Clusters clusters, PrivateApi api, String verb) {
        super(screen, clusters, api, verb);
    }

    /** What the operator must agree to; empty if the command is harmless. */
    protected abstract Optional<String> consequence();

    protected String question() {
        return "Proceed with the " + spec.name() + "?";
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
                return result.print(preview.get(), verb());
            }
            preview.ifPresent(result::printPreview);
            Confirmation.ask(screen, consequence().get(), question());
        }
        return result.print(send(request(dryRun ? dryRunOptions() : options())), verb());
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
