package io.kagami.mirror.cut.coordinator.core;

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

    private Phase phase;
    private Copying copying = Copying.ACTIVE;
    private boolean transactional;
    private boolean prepared;
    private boolean recreated;
    private Barrier droppedAt;

    TrackedTopic(String name, Phase phase) {
        this.name = name;
        this.phase = phase;
    }

    Phase phase() {
        return phase;
    }

    void moveTo(Phase next) {
        phase = next;
        prepared = false;
    }

    Copying copying() {
        return copying;
    }

    /** Barriers wait for its logs only once they have caught up again. */
    void onCopying(Copying next) {
        copying = next;
        logs.forEach(TrackedLog::onResumed);
    }

    boolean isRecreated() {
        return recreated;
    }

    void onCompared(boolean hasOtherId) {
        recreated = hasOtherId;
    }

    boolean isTransactional() {
        return transactional;
    }

    void onTransaction() {
        transactional = true;
    }

    /** See {@link TrackedTopics#onPrepared}. */
    boolean isPrepared() {
        return prepared;
    }

    void onPrepared() {
        prepared = true;
    }

    /** The first barrier after it has dropped a commit, or null. */
    Barrier droppedAt() {
        return droppedAt;
    }

    void onDropped(Barrier since) {
        droppedAt = since;
    }

    boolean isInside() {
        return phase == Phase.INSIDE;
    }

    boolean isOutside() {
        return phase == Phase.OUTSIDE;
    }
}
