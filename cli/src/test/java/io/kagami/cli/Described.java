package io.kagami.cli;

import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.StatusCode;
import java.util.List;

/** Descriptions as a broker with status codes sends them. */
public final class Described {
    private Described() {}

    public static MirrorDescription connected(String name, List<MirrorTopicDescription> topics) {
        return mirror(name, new MirrorHealth(StatusCode.CONNECTED.of(), List.of(), List.of()), topics, List.of());
    }

    static MirrorDescription mirror(
            String name, MirrorHealth health, List<MirrorTopicDescription> topics, List<MirrorSync> syncs) {
        return new MirrorDescription(
                name, (short) 0, null, "id", "k:9092", health.text(), topics, syncs, 0, List.of(), null, health);
    }
}
