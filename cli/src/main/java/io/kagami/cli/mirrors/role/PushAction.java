package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Change;
import io.kagami.cli.mirrors.action.MirrorResult;
import io.kagami.cli.mirrors.action.OperationAction;
import io.kagami.cli.option.MarkerOption;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.PrivateApi;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kagami mirrors push}: begins or ends the continuous copy of writable topics to the mirror's cluster. */
@Command(
        name = "push",
        customSynopsis = "kagami mirrors push NAME --topics TOPICS [OPTIONS]",
        description = {
            "Copy topics to Kafka at identical offsets.",
            "The target is the mirror's cluster. The push continues in the background, and clients stay on Kagami until 'kagami mirrors handover'."
        },
        footer = {"  kagami mirrors push prod --topics orders --dry-run", "  kagami mirrors push prod --topics orders"})
public final class PushAction extends OperationAction {
    @Option(names = "--recreate", description = "Salvage, delete and recreate a target topic that cannot be continued.")
    private boolean recreate;

    @Option(names = "--off", description = "End the push and restore the target's configs. A later push continues.")
    private boolean off;

    @Option(names = "--force", description = "With --off: do not wait for the target.")
    private boolean force;

    @Option(
            names = "--accept-config",
            description = "Push although the topic would exceed retention.bytes on the target. May delete data.")
    private boolean acceptConfig;

    @Mixin
    private MarkerOption markers;

    public PushAction(Screen screen, Clusters clusters) {
        super(screen, clusters, PrivateApi.PUSH_MIRROR_TOPICS, Change.PUSH);
    }

    @Override
    protected int run() {
        require(!(off && recreate), "--off and --recreate cannot be used together");
        require(!(off && acceptConfig), "--off and --accept-config cannot be used together");
        require(off || !force, "--force requires --off");
        return super.run();
    }

    @Override
    protected List<String> options() {
        if (off) {
            return force ? List.of("off", "force") : List.of("off");
        }
        List<String> options = new ArrayList<>(recreate ? List.of("recreate") : List.of());
        if (acceptConfig) {
            options.add("accept-config");
        }
        options.addAll(markers.options());
        return options;
    }

    @Override
    protected Change kind() {
        return off ? Change.PUSH_OFF : super.kind();
    }

    @Override
    protected MirrorResult result() {
        return super.result().asPlan();
    }

    @Override
    protected String question() {
        return off ? "End the push" : super.question();
    }

    @Override
    protected Optional<String> consequence() {
        if (off) {
            return Optional.of(
                    force
                            ? "The push ends, and the topics are writable on Kagami. The target may keep the configs of the push, which disable retention and compaction."
                            : "The push ends without a handover. The target keeps its records, and its configs are restored.");
        }
        return Optional.of(
                (recreate
                                ? "A target topic that cannot be continued is DELETED after its own records are salvaged. "
                                : "")
                        + "Kafka cannot undo the writes of a push. Nothing else may write to the target's topics until the handover.");
    }
}
