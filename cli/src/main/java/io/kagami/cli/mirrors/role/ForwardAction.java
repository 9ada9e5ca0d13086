package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Change;
import io.kagami.cli.mirrors.action.MirrorResult;
import io.kagami.cli.mirrors.action.PreviewedAction;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.PrivateApi;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kagami mirrors forward}: turns the forwarding of writes to the source on or off. */
@Command(
        name = "forward",
        customSynopsis = "kagami mirrors forward NAME --topics TOPICS [OPTIONS]",
        description = {
            "Accept writes and forward them to the source.",
            "Applications can then move to Kagami one at a time, and keep running through 'kagami mirrors drain'. The source must grant the mirror Write on the topics. Transactions are not forwarded."
        },
        footer = {
            "  kagami mirrors forward prod --topics orders --dry-run",
            "  kagami mirrors forward prod --topics orders"
        })
public final class ForwardAction extends PreviewedAction {
    @Option(
            names = "--off",
            description =
                    "End forwarding. Move the producers back to the source first, because the topics refuse writes again.")
    private boolean off;

    public ForwardAction(Screen screen, Clusters clusters) {
        super(screen, clusters, PrivateApi.FORWARD_MIRROR_TOPICS, Change.FORWARD);
    }

    @Override
    protected List<String> options() {
        return off ? List.of("off") : List.of();
    }

    @Override
    protected Change kind() {
        return off ? Change.FORWARD_OFF : super.kind();
    }

    @Override
    protected MirrorResult result() {
        return super.result().asPlan();
    }

    @Override
    protected String question() {
        return off ? "End forwarding" : "Start forwarding";
    }

    @Override
    protected Optional<String> consequence() {
        return Optional.of(
                off
                        ? "Producers that use Kagami for these topics will fail. Move them back to the source first."
                        : "Every client that may write to these topics on Kagami will write to the source, with the mirror's credentials.");
    }
}
