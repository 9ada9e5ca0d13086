package io.kagami.cli;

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
final class PauseAction extends TopicsAction {

    PauseAction(Screen screen, Clusters clusters) {
        super(screen, clusters, PrivateApi.PAUSE_MIRROR_TOPICS, "Paused");
    }
}
