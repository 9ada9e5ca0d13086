package io.kagami.broker.cluster;

import io.kagami.broker.core.cluster.ClusterRecord;
import io.kagami.broker.core.cluster.ClusterRecord.LeaderEpochRaised;
import io.kagami.broker.core.cluster.ClusterRecord.TopicConfigChanged;
import io.kagami.broker.core.cluster.ClusterRecord.TopicCreated;
import io.kagami.broker.core.cluster.ClusterRecord.TopicDeleted;
import io.kagami.broker.core.cluster.ClusterRecord.TopicGrown;
import io.kagami.broker.core.cluster.ClusterState;
import java.util.ArrayList;
import java.util.List;

/**
 * Consecutive steps of the metadata that listeners see as one change. It grows until the publisher takes it, so that listeners that are busy
 * with hundreds of logs get few large changes. It holds only its first and last image, and those of outcomes that are awaited. Thread-safe.
 */
final class Publication {
    /** Bounds one change while the listeners keep up. */
    static final int RECORDS_MAX = 256;

    /** While the listeners keep up, only records of one kind are batched, so that they see every deletion, election and stop. */
    enum Kind {
        SINGLE,
        TOPIC_UPDATES,
        TOPIC_DELETIONS;

        static Kind of(ClusterRecord record) {
            if (record instanceof TopicDeleted) {
                return TOPIC_DELETIONS;
            }
            return record instanceof TopicCreated
                            || record instanceof TopicGrown
                            || record instanceof TopicConfigChanged
                            || record instanceof LeaderEpochRaised
                    ? TOPIC_UPDATES
                    : SINGLE;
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

    private final Kind kind;
    private final ClusterState before;
    private final List<Outcome> outcomes = new ArrayList<>();
    private ClusterState after;
    private boolean changed;
    private long steps;
    private boolean taken;

    Publication(Kind kind, Step first) {
        this.kind = kind;
        this.before = first.before();
        merge(first);
    }

    /** Adds a step of the same kind. Returns false if the step needs a new publication. */
    synchronized boolean batch(Kind ofStep, Step step) {
        return kind == ofStep && kind != Kind.SINGLE && steps < RECORDS_MAX && merge(step);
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
