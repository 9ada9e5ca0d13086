package io.kagami.cli;

import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.PrivateApi;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** A subcommand that changes the selected topics of a mirror. */
abstract class TopicsAction extends MirrorAction {
    @Parameters(index = "0", paramLabel = MIRROR_LABEL)
    String mirror;

    @Mixin
    TopicOptions selection;

    final PrivateApi api;
    private final String verb;

    /** @param verb begins the result, such as "Paused" */
    TopicsAction(Screen screen, Clusters clusters, PrivateApi api, String verb) {
        super(screen, clusters);
        this.api = api;
        this.verb = verb;
    }

    String verb() {
        return verb;
    }

    /** The options of the request. */
    List<String> options() {
        return List.of();
    }

    @Override
    int run() {
        selection.requireTopics();
        try (Wire wire = connect()) {
            return MirrorResult.ofTopics(this, mirror, false)
                    .print(change(wire, api, selection.request(mirror, options())), verb);
        }
    }
}
