package io.kagami.mirror.runtime;

import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * The metadata of the simulated cluster at one index. Each node receives it with its own delay.
 *
 * @param pinned the source's cluster id, or null
 * @param brokerEpochs of the nodes that are not fenced; a restart changes the epoch
 */
record SimImage(
        long index,
        Map<String, LocalTopic> topics,
        Map<MirrorPartition, Partition> partitions,
        Role coordinator,
        String pinned,
        Map<Integer, Integer> brokerEpochs) {
    /** @param node {@link Leadership#NONE} while the role is vacant */
    record Role(int node, int tenure) {
        int tenureOf(int asking) {
            return node == asking ? tenure : Leadership.NONE;
        }
    }

    record Partition(Role leader, int leaderEpoch, boolean settled, boolean released) {}

    private static final Partition UNKNOWN =
            new Partition(new Role(Leadership.NONE, Leadership.NONE), -1, false, false);

    Partition partition(MirrorPartition id) {
        return partitions.getOrDefault(id, UNKNOWN);
    }

    Role leader(MirrorPartition id) {
        return partition(id).leader();
    }

    /** Requires that the topic exists. */
    MirrorPartition id(String topic, int partition) {
        return new MirrorPartition("m", topic, topics.get(topic).topicId(), partition);
    }

    MirrorPartition id(Uuid topicId, int partition) {
        for (LocalTopic topic : topics.values()) {
            if (topic.topicId().equals(topicId)) {
                return id(topic.name(), partition);
            }
        }
        throw new AssertionError("the node does not know the topic " + topicId);
    }

    SimImage newer(SimImage other) {
        return other.index > index ? other : this;
    }
}
