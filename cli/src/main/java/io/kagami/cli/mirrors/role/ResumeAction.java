package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Change;
import io.kagami.cli.mirrors.action.TopicsAction;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.PrivateApi;
import picocli.CommandLine.Command;

/** {@code kagami mirrors resume}: undoes a pause. */
@Command(
        name = "resume",
        customSynopsis = "kagami mirrors resume NAME --topics TOPICS [OPTIONS]",
        description = {"Resume paused topics."},
        footer = {"  kagami mirrors resume prod --topics all"})
public final class ResumeAction extends TopicsAction {

    public ResumeAction(Screen screen, Clusters clusters) {
        super(screen, clusters, PrivateApi.RESUME_MIRROR_TOPICS, Change.RESUME);
    }
}
