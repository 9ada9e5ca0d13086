package io.kagami.broker.monitoring.status;

import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.status.TopicSummary;
import java.util.List;

/** Gives the simulation the content of the status page without its threads. */
public final class PageAccess {
    private PageAccess() {}

    /** The names in the topic table, from top to bottom. */
    public static List<String> topics(MirrorDescription mirror) {
        return MirrorStatus.of(mirror, null).topics().stream()
                .map(TopicSummary::name)
                .toList();
    }
}
