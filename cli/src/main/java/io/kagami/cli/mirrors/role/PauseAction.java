package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Change;
import io.kagami.cli.mirrors.action.TopicsAction;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.PrivateApi;
import picocli.CommandLine.Command;

/** {@code kagami mirrors pause}: stops fetching without a failover. */
@Command(
        name = "pause",
        customSynopsis = "kagami mirrors pause NAME --topics TOPICS [OPTIONS]",
        description = {
            "Pause mirroring or pushing.",
            "Mirrored topics stay read-only, and pushed topics stay writable. A pause also cancels a drain or handover of these topics. Forwarded topics are not paused, and keep forwarding."
        },
        footer = {"  kagami mirrors pause prod --topics orders,payments"})
public final class PauseAction extends TopicsAction {

    public PauseAction(Screen screen, Clusters clusters) {
        super(screen, clusters, PrivateApi.PAUSE_MIRROR_TOPICS, Change.PAUSE);
    }
}
