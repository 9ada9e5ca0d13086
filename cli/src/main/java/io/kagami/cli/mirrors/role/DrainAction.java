package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.OperationView;
import io.kagami.cli.option.TimeoutConverter;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.status.MirrorOperation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kagami mirrors drain}: a planned failover. */
@Command(
        name = "drain",
        customSynopsis = "kagami mirrors drain NAME --topics TOPICS [OPTIONS]",
        description = {
            "Wait for lag 0, then fail over without loss.",
            "First stop the clients that still use the source, or move them with 'kagami mirrors forward'. "
                    + "The drain waits for 5 s without direct writes to the source (30 s if forwarded), and syncs group offsets and configs. To cancel it, pause the topics."
        },
        footer = {"  kagami mirrors drain prod --topics orders --timeout 5m"})
public final class DrainAction extends StopAction {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = TimeoutConverter.class,
            description = "How long to wait, such as 90s, 5m or 2h (default: 30s).")
    private Duration timeout;

    public DrainAction(Screen screen, Clusters clusters) {
        super(screen, clusters, true);
    }

    @Override
    protected List<String> options() {
        return List.of("drain");
    }

    @Override
    protected Optional<String> consequence() {
        return Optional.of(
                "Once the topics have caught up, mirroring stops and they become writable. Later records on the source are not mirrored. Forwarded applications keep running.");
    }

    @Override
    protected MirrorTopicsRequest request(List<String> options) {
        return new MirrorTopicsRequest(
                mirror,
                selection.topics(),
                selection.exclude(),
                options,
                MirrorOperation.newId(),
                timeout().toMillis(),
                null);
    }

    @Override
    protected OperationView openView() {
        OperationView view =
                new OperationView(screen, json, mirror, screen.live() && !json ? selection.filter() : topic -> true);
        if (!dryRun) {
            view.announce("Waiting for lag 0 and the end of direct writes to the source; the timeout is "
                    + timeout().toSeconds()
                    + " s. Ctrl-C does not cancel the drain; 'kagami mirrors pause' does.");
        }
        return view;
    }

    private Duration timeout() {
        return timeout == null ? DEFAULT_TIMEOUT : timeout;
    }
}
