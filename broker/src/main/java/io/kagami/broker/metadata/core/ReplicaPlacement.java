package io.kagami.broker.metadata.core;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Chooses brokers for replicas: active ones before fenced ones, spread over the racks, with leaders spread over the brokers. */
public final class ReplicaPlacement {
    private ReplicaPlacement() {}

    /**
     * @param replicationFactor at most the number of brokers
     * @param start any number; consecutive partitions continue from it
     */
    public static List<List<Integer>> place(Brokers brokers, int partitions, int replicationFactor, int start) {
        List<BrokerImage> ring = alternateRacks(brokers.active().isEmpty() ? brokers.all() : brokers.active());
        List<List<Integer>> placed = new ArrayList<>(partitions);
        for (int i = 0; i < partitions; i++) {
            int leader = ring.get(Math.floorMod((long) start + i, ring.size())).id();
            // The followers are spread evenly only if the shift stays the same until each broker has led once.
            long shift = (long) Math.floorDiv(start, ring.size()) + i / ring.size();
            placed.add(extend(brokers, List.of(leader), replicationFactor, shift));
        }
        return placed;
    }

    /**
     * Adds replicas up to the replication factor, each on the rack that has the fewest.
     *
     * @param shift varies the choice among equal brokers, so that a failed leader's partitions go to different brokers
     */
    public static List<Integer> extend(Brokers brokers, List<Integer> replicas, int replicationFactor, long shift) {
        List<BrokerImage> ring = alternateRacks(brokers.all());
        int first = ring.stream().map(BrokerImage::id).toList().indexOf(replicas.get(0));
        List<BrokerImage> candidates = new ArrayList<>();
        for (int i = 0; i < ring.size() - 1; i++) {
            candidates.add(ring.get((first + 1 + Math.floorMod(shift + i, ring.size() - 1)) % ring.size()));
        }
        List<Integer> chosen = new ArrayList<>(replicas);
        while (chosen.size() < replicationFactor) {
            chosen.add(candidates.stream()
                    .filter(broker -> !chosen.contains(broker.id()))
                    .min(Comparator.comparing(BrokerImage::fenced)
                            .thenComparingLong(broker -> onRack(brokers, chosen, rack(broker))))
                    .orElseThrow()
                    .id());
        }
        return List.copyOf(chosen);
    }

    private static long onRack(Brokers brokers, List<Integer> ids, String rack) {
        return ids.stream()
                .flatMap(id -> brokers.node(id).stream())
                .filter(broker -> rack(broker).equals(rack))
                .count();
    }

    private static List<BrokerImage> alternateRacks(List<BrokerImage> brokers) {
        Map<String, List<BrokerImage>> racks = new TreeMap<>();
        brokers.forEach(broker ->
                racks.computeIfAbsent(rack(broker), name -> new ArrayList<>()).add(broker));
        List<BrokerImage> ring = new ArrayList<>();
        for (int round = 0; ring.size() < brokers.size(); round++) {
            for (List<BrokerImage> rack : racks.values()) {
                if (round < rack.size()) {
                    ring.add(rack.get(round));
                }
            }
        }
        return ring;
    }

    private static String rack(BrokerImage broker) {
        return Objects.requireNonNullElse(broker.registration().rack(), "");
    }
}
