package io.kagami.broker.monitoring.metrics;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Leaderless;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationPolicy;
import io.kagami.broker.metadata.core.TopicImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Describes for the health route what is wrong in the whole cluster. */
public final class ClusterHealth {
    private static final int NAMES_MAX = 5;

    private ClusterHealth() {}

    /**
     * Returns one line for each kind of problem.
     *
     * @param quorumProblem empty while the metadata quorum has a leader
     */
    public static List<String> troubles(ClusterImage image, String quorumProblem) {
        List<String> troubles = new ArrayList<>();
        if (!quorumProblem.isEmpty()) {
            troubles.add("metadata cannot change: " + quorumProblem);
        }
        List<String> offline = new ArrayList<>();
        List<PartitionImage> leaderless = new ArrayList<>();
        List<String> underMinIsr = new ArrayList<>();
        for (TopicImage topic : image.irregularTopics()) {
            ReplicationPolicy policy = image.policy(topic);
            for (int number = 0; number < topic.partitions(); number++) {
                PartitionImage partition = topic.partition(number);
                if (PartitionCounts.isOffline(partition)) {
                    offline.add(topic.name() + "-" + number);
                    leaderless.add(partition);
                } else if (PartitionCounts.isUnderMinIsr(partition, policy)) {
                    underMinIsr.add(topic.name() + "-" + number);
                }
            }
        }
        add(troubles, "partitions without a leader", offline);
        String remedy = Leaderless.remedy(leaderless, image.brokers());
        if (!remedy.isEmpty()) {
            troubles.add("these partitions are waiting for a node. " + remedy);
        }
        add(troubles, "partitions below min.insync.replicas", underMinIsr);
        if (image.brokers().all().size() > 1) {
            add(troubles, "topics with only one replica", image.topicIndex().unreplicated());
        }
        return troubles;
    }

    static void add(List<String> troubles, String kind, Collection<String> names) {
        if (!names.isEmpty()) {
            List<String> shown = names.stream().sorted().limit(NAMES_MAX).toList();
            int others = names.size() - shown.size();
            troubles.add(kind + ": " + String.join(", ", shown) + (others == 0 ? "" : " and " + others + " more"));
        }
    }
}
