package io.kagami.broker.monitoring.metrics;

import io.kagami.broker.metadata.QuorumHealth;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.raft.Quorum;
import java.util.ArrayList;
import java.util.List;

/** Tells whether a node has caught up with its cluster, so that another node may be stopped. */
public final class CatchUp {
    private CatchUp() {}

    /** What the node lacks now; empty if it has caught up. */
    public static List<String> missing(int nodeId, ClusterImage image, Quorum quorum) {
        // The metadata of a node that is cut off still shows it in every ISR.
        if (!quorum.problem().isEmpty()) {
            return List.of("this node has no contact with a controller; see /health/ready");
        }
        List<String> behind = new ArrayList<>();
        for (TopicImage topic : image.irregularTopics()) {
            for (int number = 0; number < topic.partitions(); number++) {
                if (isBehind(nodeId, topic.partition(number))) {
                    behind.add(topic.name() + "-" + number);
                }
            }
        }
        List<String> missing = new ArrayList<>();
        ClusterHealth.add(missing, "replicas of this node are not in sync", behind);
        if (QuorumHealth.of(quorum, image.brokers()).replacing().contains(nodeId)) {
            missing.add("this node has not replaced its former voter yet");
        }
        if (image.brokers().node(nodeId).filter(BrokerImage::fenced).isPresent()) {
            missing.add("this node is fenced");
        }
        return missing;
    }

    /** A partition without a leader may be waiting for the restart of another node, and a reassignment can take hours. */
    private static boolean isBehind(int nodeId, PartitionImage partition) {
        return partition.leader() != PartitionImage.NO_LEADER
                && partition.replicas().contains(nodeId)
                && !partition.adding().contains(nodeId)
                && !partition.isr().contains(nodeId);
    }
}
