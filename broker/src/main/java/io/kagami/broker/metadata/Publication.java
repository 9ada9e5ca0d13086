package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.ConfigRecord;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TopicRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Consecutive steps of the metadata that listeners see as one change. It grows until the publisher takes it, so that listeners that are busy
 * with hundreds of logs get few large changes. It holds only its first and last image, and those of outcomes that are awaited. Thread-safe.
 */
final class Publication {
    /** Bounds one change while the listeners keep up. */
    static final int RECORDS_MAX = 1024;

    /** While the listeners keep up, records that undo each other are published apart, so that they see every deletion, fencing and stop. */
    enum Kind {
        /** Published alone. These records are rare, or name many partitions. */
        SINGLE,
        /** Shares a publication with any of the kinds below. */
        UPDATE,
        START,
        RELEASE,
        DELETION;

        private static final Map<Class<? extends ClusterRecord>, Kind> BATCHED = Map.ofEntries(
                Map.entry(TopicRecord.TopicCreated.class, START),
                Map.entry(MirrorRecord.TopicAdopted.class, START),
                Map.entry(ReplicationChange.MirrorsReleased.class, RELEASE),
                Map.entry(TopicRecord.TopicDeleted.class, DELETION),
                Map.entry(TopicRecord.TopicGrown.class, UPDATE),
                Map.entry(ConfigRecord.TopicConfigChanged.class, UPDATE),
                Map.entry(ConfigRecord.GroupConfigChanged.class, UPDATE),
                Map.entry(TopicRecord.LeaderEpochRaised.class, UPDATE),
                Map.entry(TopicRecord.LeaderEpochsRaised.class, UPDATE),
                Map.entry(MirrorRecord.SourceIdsLearned.class, UPDATE),
                Map.entry(MirrorRecord.OperationStored.class, UPDATE),
                Map.entry(ClusterRecord.ProducerIdsRaised.class, UPDATE),
                Map.entry(ReplicationChange.IsrsChanged.class, UPDATE),
                Map.entry(ReplicationChange.LogsTruncated.class, UPDATE),
                Map.entry(ReplicationChange.TruncationsApplied.class, UPDATE),
                Map.entry(ReplicationChange.DirectoriesStamped.class, UPDATE));

        static Kind of(ClusterRecord record) {
            return BATCHED.getOrDefault(record.getClass(), SINGLE);
        }
    }

    /** An applied record, with the proposal that it came from. */
    record Outcome(long session, long number, ClusterState before, ClusterState.Applied applied) {}

    /**
     * A record or a snapshot, or several in a row.
     *
     * @param changed false if every record was refused
     * @param outcomes those that a proposer on this node awaits
     */
    record Step(ClusterState before, ClusterState after, boolean changed, List<Outcome> outcomes) {}

    private final ClusterState before;
    private final List<Outcome> outcomes = new ArrayList<>();
    private Kind kind;
    private ClusterState after;
    private boolean changed;
    private long steps;
    private boolean taken;

    Publication(Kind kind, Step first) {
        this.kind = kind;
        this.before = first.before();
        merge(first);
    }

    /** Adds a step of a compatible kind. Returns false if the step needs a new publication. */
    synchronized boolean batch(Kind ofStep, Step step) {
        if (kind == Kind.SINGLE || ofStep == Kind.SINGLE || steps >= RECORDS_MAX) {
            return false;
        }
        if (kind == Kind.UPDATE) {
            kind = ofStep;
        }
        return (ofStep == kind || ofStep == Kind.UPDATE) && merge(step);
    }

    /** Adds any step. Returns false if the publisher has taken this publication. */
    synchronized boolean merge(Step step) {
        if (taken) {
            return false;
        }
        after = step.after();
        changed |= step.changed();
        outcomes.addAll(step.outcomes());
        steps++;
        return true;
    }

    synchronized Step take() {
        taken = true;
        return new Step(before, after, changed, List.copyOf(outcomes));
    }
}
