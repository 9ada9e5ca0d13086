package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Change;
import io.kagami.cli.mirrors.action.OperationAction;
import io.kagami.cli.mirrors.action.TruncationOptions;
import io.kagami.cli.mirrors.action.WatchOption;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.PrivateApi;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code kagami mirrors start}: adds topics to a mirror. */
@Command(
        name = "start",
        customSynopsis = "kagami mirrors start NAME --topics TOPICS [OPTIONS]",
        description = {
            "Start mirroring topics.",
            "A pattern also selects the topics that the source gets later.",
            "After a drill or a false alarm, use 'kagami mirrors restore'."
        },
        footer = {
            "  kagami mirrors start prod --topics all --watch",
            "  kagami mirrors start prod --topics 'orders.*' --exclude orders-test"
        })
public final class StartAction extends OperationAction {
    @Mixin
    private TruncationOptions truncation;

    @Mixin
    private WatchOption watch;

    public StartAction(Screen screen, Clusters clusters) {
        super(screen, clusters, PrivateApi.START_MIRROR_TOPICS, Change.START);
    }

    @Override
    protected List<String> options() {
        return truncation.options();
    }

    @Override
    protected Optional<String> consequence() {
        return options().stream()
                .findAny()
                .map(option -> "--" + option + " allows the mirror to truncate these topics on the destination.");
    }

    @Override
    protected int run() {
        require(!dryRun || !watch.isSet(), "--dry-run and --watch cannot be used together");
        Runnable progress = watch.prepare(this, List.of(mirror), selection, false);
        int code = super.run();
        if (code == ExitCode.DONE) {
            progress.run();
        }
        return code;
    }
}
