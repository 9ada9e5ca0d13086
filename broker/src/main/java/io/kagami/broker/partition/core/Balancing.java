package io.kagami.broker.partition.core;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicaPlacement;
import io.kagami.broker.metadata.core.ReplicationChange.LeadersElected;
import io.kagami.broker.metadata.core.ReplicationChange.PartitionsReassigned;
import io.kagami.broker.metadata.core.ReplicationChange.Reassignment;
import io.kagami.broker.metadata.core.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The changes that the controller makes by itself to spread load and risk. */
public final class Balancing {
    /** Partitions of an internal topic that gain replicas at the same time. */
    static final int GROWING_MAX = 25;

    private Balancing() {}

    public static Optional<LeadersElected> preferredLeaders(ClusterImage image) {
        List<PartitionId> displaced = new ArrayList<>();
        for (TopicImage topic : image.irregularTopics()) {
            for (int i = 0; i < topic.partitions(); i++) {
                PartitionImage partition = topic.partition(i);
                if (partition.replicas().size() > 1
                        && partition.leader() != partition.replicas().get(0)
                        && partition.isr().contains(partition.replicas().get(0))) {
                    displaced.add(new PartitionId(topic.id(), i));
                }
            }
        }
        return displaced.isEmpty()
                ? Optional.empty()
                : Optional.of(new LeadersElected(false, BrokerReports.limited(displaced)));
    }

    /**
     * Adds replicas to an internal topic that was created when the cluster was smaller. It waits until the wanted number of brokers is active:
     * with two replicas and a minimum ISR of two, the loss of either broker would stop the coordinators.
     */
    public static Optional<PartitionsReassigned> growReplicas(ClusterImage image, String name, int replicationFactor) {
        TopicImage topic = image.topics().get(name);
        if (topic == null || image.brokers().active().size() < replicationFactor) {
            return Optional.empty();
        }
        long room = GROWING_MAX
                - topic.partitionImages().stream()
                        .filter(PartitionImage::reassigning)
                        .count();
        List<Reassignment> grown = new ArrayList<>();
        for (int i = 0; i < topic.partitions() && grown.size() < room; i++) {
            PartitionImage partition = topic.partition(i);
            if (!partition.reassigning() && partition.replicas().size() < replicationFactor) {
                List<Integer> target = new ArrayList<>(ReplicaPlacement.extend(
                        image.brokers(), partition.replicas(), replicationFactor, i / replicationFactor));
                // Rotating the order spreads the preferred leaders.
                target.add(0, target.remove(i % target.size()));
                grown.add(new Reassignment(new PartitionId(topic.id(), i), target));
            }
        }
        return grown.isEmpty() ? Optional.empty() : Optional.of(new PartitionsReassigned(grown));
    }
}
