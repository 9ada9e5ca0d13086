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
 * Consecutive metadata records that listeners see as one change. It grows until the publisher takes it, so that listeners that are busy with
 * hundreds of logs get few large changes. Thread-safe.
 */
final class Publication {
    /** Bounds what a replay of the whole log holds on to. */
    static final int RECORDS_MAX = 256;

    /** Only records of one kind are batched, so that a deletion never shares a change with the creation of a topic of the same name. */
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
    record Entry(long session, long number, ClusterState before, ClusterState.Applied applied) {}

    private final Kind kind;
    private final List<Entry> entries = new ArrayList<>();
    private boolean taken;

    Publication(Kind kind, Entry first) {
        this.kind = kind;
        entries.add(first);
    }

    /** Returns false if the record needs a new publication. */
    synchronized boolean add(Kind ofEntry, Entry entry) {
        return !taken && kind == ofEntry && kind != Kind.SINGLE && entries.size() < RECORDS_MAX && entries.add(entry);
    }

    synchronized List<Entry> take() {
        taken = true;
        return List.copyOf(entries);
    }
}
