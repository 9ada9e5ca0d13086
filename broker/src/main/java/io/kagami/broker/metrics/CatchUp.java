package io.kagami.broker.metrics;

import io.kagami.broker.cluster.QuorumHealth;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.TopicImage;
import java.util.ArrayList;
import java.util.List;

/**
 * Tells whether a node has caught up since its start, so that the next node may be stopped. A replica that falls behind later does not
 * change the result: under heavy load, every node would otherwise leave its load balancer at once. Used by one thread.
 */
public final class CatchUp {
    private final int nodeId;
    private boolean done;

    public CatchUp(int nodeId) {
        this.nodeId = nodeId;
    }

    /** What the node still lacks; empty from the first time that it lacked nothing. Call it only when the node is unfenced. */
    public List<String> missing(ClusterImage image, QuorumHealth quorum) {
        if (done) {
            return List.of();
        }
        List<String> behind = new ArrayList<>();
        for (TopicImage topic : image.topics().values()) {
            for (int number = 0; number < topic.partitions(); number++) {
                if (isBehind(topic.partition(number))) {
                    behind.add(topic.name() + "-" + number);
                }
            }
        }
        List<String> missing = new ArrayList<>();
        ClusterHealth.add(missing, "replicas of this node are not in sync yet", behind);
        if (quorum.replacing().contains(nodeId)) {
            missing.add("this node has not replaced its former voter yet");
        }
        done = missing.isEmpty();
        return missing;
    }

    /** A partition without a leader may be waiting for the restart of another node, and a reassignment can take hours. */
    private boolean isBehind(PartitionImage partition) {
        return partition.leader() != PartitionImage.NO_LEADER
                && partition.replicas().contains(nodeId)
                && !partition.adding().contains(nodeId)
                && !partition.isr().contains(nodeId);
    }
}
