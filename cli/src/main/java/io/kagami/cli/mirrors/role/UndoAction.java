package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Change;
import io.kagami.cli.mirrors.action.OperationAction;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.PrivateApi;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kagami mirrors undo}. */
@Command(
        name = "undo",
        customSynopsis = "kagami mirrors undo NAME --topics TOPICS [--to TIME] [OPTIONS]",
        description = {"Reverse a mistake on the source."},
        footer = {"  kagami mirrors undo prod --topics orders"})
public final class UndoAction extends OperationAction {
    @Option(names = "--to", paramLabel = "TIME", description = "Return to the backup's last point before this time.")
    private String to;

    @Option(names = "--force", description = "Undo topics without those that share their transactions.")
    private boolean force;

    public UndoAction(Screen screen, Clusters clusters) {
        super(screen, clusters, PrivateApi.UNDO_MIRROR_TOPICS, Change.UNDO);
    }

    @Override
    protected Optional<String> consequence() {
        return Optional.empty();
    }
}
