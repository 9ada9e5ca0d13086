package io.kagami.cli.mirrors.action;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.PrivateApi;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** A subcommand that changes the selected topics of a mirror. */
public abstract class TopicsAction extends MirrorAction {
    @Parameters(index = "0", paramLabel = MIRROR_LABEL)
    public String mirror;

    @Mixin
    public TopicOptions selection;

    final PrivateApi api;
    private final String verb;

    /** @param verb begins the result, such as "Paused" */
    protected TopicsAction(Screen screen, Clusters clusters, PrivateApi api, String verb) {
        super(screen, clusters);
        this.api = api;
        this.verb = verb;
    }

    protected String verb() {
        return verb;
    }

    /** The options of the request. */
    protected List<String> options() {
        return List.of();
    }

    @Override
    protected int run() {
        selection.requireTopics();
        try (Wire wire = connect()) {
            return MirrorResult.ofTopics(this, mirror, false)
                    .print(change(wire, api, selection.request(mirror, options())), verb);
        }
    }
}
