package io.kagami.broker.metadata.core;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What partitions without a leader are waiting for.
 *
 * @param down the nodes that are not running and may have committed records
 * @param offline the running nodes on which such a replica is offline
 */
public record Leaderless(SortedSet<Integer> down, SortedSet<Integer> offline) {
    public static Leaderless of(Collection<PartitionImage> partitions, Brokers brokers) {
        Leaderless awaited = new Leaderless(new TreeSet<>(), new TreeSet<>());
        for (PartitionImage partition : partitions) {
            for (int id : candidates(partition, brokers)) {
                if (!brokers.isActive(id)) {
                    awaited.down.add(id);
                } else if (partition.offline().contains(id)) {
                    awaited.offline.add(id);
                }
            }
        }
        return awaited;
    }

    private static List<Integer> candidates(PartitionImage partition, Brokers brokers) {
        if (brokers.supports(PastFeature.REPLICA_LOSS) && partition.elr().isEmpty()) {
            return LogComparison.of(partition)
                    .required(id ->
                            brokers.hasReturned(id) && !partition.offline().contains(id));
        }
        return Stream.concat(partition.elr().stream(), partition.lastKnownElr().stream())
                .toList();
    }

    /** Names the awaited nodes, with the remedy. Empty if there is none. */
    public static String remedy(Collection<PartitionImage> partitions, Brokers brokers) {
        Leaderless awaited = of(partitions, brokers);
        List<String> steps = new ArrayList<>();
        if (!awaited.down.isEmpty()) {
            steps.add("Start " + nodes(awaited.down) + ", which may have records that the running replicas lack.");
        }
        if (!awaited.offline.isEmpty()) {
            steps.add(
                    "Repair or replace the log directory of " + nodes(awaited.offline)
                            + ", where a replica that may have further records is offline; /health/ready names the fault there.");
        }
        if (steps.isEmpty()) {
            return "";
        }
        return String.join(" ", steps) + " If that is impossible,"
                + " `kagami topics elect --type unclean` elects a running replica and loses those records";
    }

    public static String nodes(Collection<Integer> ids) {
        return (ids.size() == 1 ? "node " : "nodes ")
                + ids.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
}
