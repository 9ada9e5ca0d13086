package io.kagami.cli.mirrors.action;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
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
    private final Change kind;

    protected TopicsAction(Screen screen, Clusters clusters, PrivateApi api, Change kind) {
        super(screen, clusters);
        this.api = api;
        this.kind = kind;
    }

    protected Change kind() {
        return kind;
    }

    /** The options of the request. */
    protected List<String> options() {
        return List.of();
    }

    protected MirrorTopicsRequest request(List<String> options) {
        return selection.request(mirror, options);
    }

    @Override
    protected int run() {
        selection.requireTopics();
        MirrorResponse response;
        try (Wire wire = connect()) {
            response = change(wire, api, request(options()));
        }
        return report(MirrorResult.ofTopics(this, mirror, false), response);
    }

    /** The screen for the result. */
    protected Answer outcome(MirrorResponse response) {
        return new ChangeScreen(response).outcome(this, mirror, kind());
    }

    final boolean hasScreen(MirrorResponse response) {
        return isConcise() && new ChangeScreen(response).hasTopics();
    }

    /** The screen for a response, which may be that of a dry run. */
    Answer answer(MirrorResponse response) {
        return outcome(response);
    }

    /** Returns the exit code. */
    final int report(MirrorResult result, MirrorResponse response) {
        if (!hasScreen(response)) {
            return result.print(response, kind().verb());
        }
        print(answer(response).lines(0));
        return new ChangeScreen(response).exitCode();
    }
}
