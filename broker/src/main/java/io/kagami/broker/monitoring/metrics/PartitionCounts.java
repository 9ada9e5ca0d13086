package io.kagami.broker.monitoring.metrics;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationPolicy;
import io.kagami.broker.metadata.core.TopicImage;

/**
 * The partitions of one image, counted for one node. As in Kafka, a partition's leader reports its ISR, so those counts add up over the nodes.
 *
 * @param index of the image
 * @param offline in the whole cluster
 */
public record PartitionCounts(
        long index, int replicas, int leaders, int underReplicated, int underMinIsr, int reassigning, int offline) {

    public static PartitionCounts of(ClusterImage image, int nodeId) {
        int replicas = image.topicIndex().replicasOn(nodeId);
        int leaders = image.topicIndex().preferredOn(nodeId);
        int underReplicated = 0;
        int underMinIsr = 0;
        int reassigning = 0;
        int offline = 0;
        for (TopicImage topic : image.irregularTopics()) {
            ReplicationPolicy policy = image.policy(topic);
            for (PartitionImage partition : topic.partitionImages()) {
                // The actual leader counts in place of the preferred one.
                leaders -=
                        partition.replicas().isEmpty() || partition.replicas().get(0) == nodeId ? 1 : 0;
                offline += isOffline(partition) ? 1 : 0;
                if (partition.ledBy(nodeId)) {
                    leaders++;
                    underReplicated += partition.isr().size() < partition.replicationFactor() ? 1 : 0;
                    underMinIsr += isUnderMinIsr(partition, policy) ? 1 : 0;
                    reassigning += partition.reassigning() ? 1 : 0;
                }
            }
        }
        return new PartitionCounts(
                image.index(), replicas, leaders, underReplicated, underMinIsr, reassigning, offline);
    }

    static boolean isOffline(PartitionImage partition) {
        return !partition.replicas().isEmpty() && partition.leader() == PartitionImage.NO_LEADER;
    }

    static boolean isUnderMinIsr(PartitionImage partition, ReplicationPolicy policy) {
        return partition.leader() != PartitionImage.NO_LEADER && partition.isr().size() < policy.minIsr(partition);
    }
}
