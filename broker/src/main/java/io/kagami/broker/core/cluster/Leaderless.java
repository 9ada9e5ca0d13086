package io.kagami.broker.core.cluster;

import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Tells an operator what partitions without a leader are waiting for. */
public final class Leaderless {
    private Leaderless() {}

    /** Names the nodes that are down and may have committed records of these partitions, with the remedy. Empty if there is none. */
    public static String remedy(Collection<PartitionImage> partitions, Brokers brokers) {
        List<Integer> awaited = partitions.stream()
                .flatMap(partition -> Stream.concat(partition.elr().stream(), partition.lastKnownElr().stream()))
                .filter(id -> !brokers.isActive(id))
                .distinct()
                .sorted()
                .toList();
        if (awaited.isEmpty()) {
            return "";
        }
        return "Start " + (awaited.size() == 1 ? "node " : "nodes ")
                + awaited.stream().map(String::valueOf).collect(Collectors.joining(", "))
                + ", which may have records that the running replicas lack. If that is impossible,"
                + " kafka-leader-election.sh --election-type unclean elects a running replica and loses those records";
    }
}
