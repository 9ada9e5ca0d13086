package io.kagami.mirror.coordinator.cut.core;

import java.util.ArrayList;
import java.util.List;

/** One topic of a tracker. Its partitions enter and leave the cut together. */
final class TrackedTopic {
    enum Phase {
        INSIDE,
        /** The rules apply to it, but what precedes its scans is not proven yet. */
        ENTERING,
        /** The rules ignore it. */
        OUTSIDE
    }

    final String name;
    /** By partition. They are replaced when the topic leaves, and when it begins to enter. */
    final List<TrackedLog> logs = new ArrayList<>(1);

    Phase phase;
    Copying copying = Copying.ACTIVE;
    boolean transactional;
    /** See {@link TrackedTopics#onPrepared}. */
    boolean prepared;
    /** The first barrier after it has stranded a commit, or null. */
    Barrier strandedAt;

    TrackedTopic(String name, Phase phase) {
        this.name = name;
        this.phase = phase;
    }

    boolean isInside() {
        return phase == Phase.INSIDE;
    }

    boolean isOutside() {
        return phase == Phase.OUTSIDE;
    }
}
