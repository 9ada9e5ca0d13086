package io.kagami.broker.metadata.core;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Why replicas are outside the ISR, as the ids of their nodes.
 *
 * @param down the node is fenced
 * @param offline the node runs, but the replica's storage has failed
 * @param behind the replica is catching up
 */
public record MissingReplicas(SortedSet<Integer> down, SortedSet<Integer> offline, SortedSet<Integer> behind) {
    static MissingReplicas of(Collection<PartitionImage> partitions, Brokers brokers) {
        MissingReplicas missing = new MissingReplicas(new TreeSet<>(), new TreeSet<>(), new TreeSet<>());
        for (PartitionImage partition : partitions) {
            for (int id : partition.replicas()) {
                if (!brokers.isActive(id)) {
                    missing.down.add(id);
                } else if (partition.offline().contains(id)) {
                    missing.offline.add(id);
                } else if (!partition.isr().contains(id)) {
                    missing.behind.add(id);
                }
            }
        }
        return missing;
    }

    /** For partitions below their minimum ISR. Those without a leader come first, because no replica catches up without one. */
    public static String remedy(Collection<PartitionImage> partitions, Brokers brokers) {
        String leaderless = Leaderless.remedy(
                partitions.stream()
                        .filter(partition -> partition.leader() == PartitionImage.NO_LEADER)
                        .toList(),
                brokers);
        if (!leaderless.isEmpty()) {
            return leaderless;
        }
        MissingReplicas missing = of(partitions, brokers);
        List<String> steps = new ArrayList<>();
        if (!missing.down.isEmpty()) {
            steps.add("Start " + Leaderless.nodes(missing.down)
                    + "; if it runs, its /health/ready says why it is fenced");
        }
        if (!missing.offline.isEmpty()) {
            steps.add("Repair or replace the log directory of " + Leaderless.nodes(missing.offline)
                    + ", where replicas are offline");
        }
        if (!missing.behind.isEmpty()) {
            steps.add("Wait until the replicas on " + Leaderless.nodes(missing.behind) + " have caught up");
        }
        return String.join(". ", steps);
    }
}
