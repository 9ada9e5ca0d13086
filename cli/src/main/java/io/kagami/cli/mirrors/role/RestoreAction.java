package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Change;
import io.kagami.cli.mirrors.action.OperationAction;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.PrivateApi;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kagami mirrors restore}: makes stopped topics copies of the source again. */
@Command(
        name = "restore",
        customSynopsis = "kagami mirrors restore NAME --topics TOPICS [OPTIONS]",
        description = {
            "Return to mirroring after a drill or a false alarm.",
            "Saves and truncates what was written to the destination, resets group offsets and configs to the source's, and mirrors again.",
            "'all' and patterns leave out a topic that failed over more than a day ago and has taken writes."
        },
        footer = {
            "  kagami mirrors restore prod --topics all --dry-run",
            "  kagami mirrors restore prod --topics orders"
        })
public final class RestoreAction extends OperationAction {
    @Option(names = "--force", description = "Also restore topics that a group still consumes on the destination.")
    private boolean force;

    public RestoreAction(Screen screen, Clusters clusters) {
        super(screen, clusters, PrivateApi.RESTORE_MIRROR_TOPICS, Change.RESTORE);
    }

    @Override
    protected List<String> options() {
        return force ? List.of("force") : List.of();
    }

    @Override
    protected Optional<String> consequence() {
        return Optional.of(
                "The topics become read-only. Records written to the destination are truncated, and group offsets and configs are reset to the source's.");
    }
}
