package io.kagami.broker.metadata.core;

import org.apache.kafka.common.Uuid;

/** A partition, named by the id of its topic. */
public record PartitionId(Uuid topicId, int partition) implements Comparable<PartitionId> {
    /** A hash map needs the order to stay fast if a client chooses colliding keys. */
    @Override
    public int compareTo(PartitionId other) {
        int byTopic = topicId.compareTo(other.topicId);
        return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
    }
}
