package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Change;
import io.kagami.cli.mirrors.action.MirrorResult;
import io.kagami.cli.mirrors.action.OperationAction;
import io.kagami.cli.mirrors.action.OperationView;
import io.kagami.cli.option.TimeoutConverter;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.MirrorOperation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kagami mirrors handover}: a drain in reverse. */
@Command(
        name = "handover",
        customSynopsis = "kagami mirrors handover NAME --topics TOPICS [OPTIONS]",
        description = {
            "Move pushed topics to Kafka, and mirror them again.",
            "Stop the topics' clients first. Makes the topics read-only, pushes the rest, compares the records and commits the group offsets. To cancel it, pause the topics."
        },
        footer = {"  kagami mirrors handover prod --topics orders --timeout 5m"})
public final class HandoverAction extends OperationAction {
    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = TimeoutConverter.class,
            description = "How long to wait, such as 5m (default: 60s).")
    private Duration timeout = Duration.ofSeconds(60);

    @Option(names = "--force", description = "Do not wait for group members, and skip groups that cannot be committed.")
    private boolean force;

    @Option(
            names = "--accept-config",
            description = "Hand over although the target's retention may remove records. May delete data.")
    private boolean acceptConfig;

    public HandoverAction(Screen screen, Clusters clusters) {
        super(screen, clusters, PrivateApi.HAND_OVER_MIRROR_TOPICS, Change.HANDOVER);
    }

    @Override
    protected List<String> options() {
        List<String> options = new ArrayList<>(force ? List.of("force") : List.of());
        if (acceptConfig) {
            options.add("accept-config");
        }
        return options;
    }

    @Override
    protected MirrorResult result() {
        return super.result().asPlan();
    }

    @Override
    protected Optional<String> consequence() {
        return Optional.of(
                "The topics become read-only on Kagami and are mirrored from the target. Restart their clients on the target after the handover has succeeded.");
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
                null);
    }

    @Override
    protected OperationView openView() {
        OperationView view =
                new OperationView(screen, json, mirror, screen.live() && !json ? selection.filter() : topic -> true);
        if (!dryRun) {
            view.announce("Comparing the pushed records and handing over; the timeout is " + timeout.toSeconds()
                    + " s. Ctrl-C does not cancel the handover; 'kagami mirrors pause' does.");
        }
        return view;
    }
}
