package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.ReplicaPlacement;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/**
 * Where the replicas of new partitions go.
 *
 * @param replicas of each partition, or empty to let the cluster choose
 */
public record Placement(int replicationFactor, List<List<Integer>> replicas) {
    public static Placement automatic(int replicationFactor) {
        return new Placement(replicationFactor, List.of());
    }

    public static Placement manual(List<List<Integer>> replicas) {
        return new Placement(replicas.get(0).size(), List.copyOf(replicas));
    }

    /** Why the cluster cannot choose replicas; empty if it can, or need not. */
    public Optional<Refusal> check(Brokers brokers) {
        int registered = brokers.nodes().isEmpty() ? 1 : brokers.all().size();
        return !replicas.isEmpty() || replicationFactor <= registered
                ? Optional.empty()
                : Optional.of(Refusal.of(
                        Errors.INVALID_REPLICATION_FACTOR,
                        "Unable to replicate the partition " + replicationFactor
                                + " time(s): The target replication factor of " + replicationFactor
                                + " cannot be reached because only " + registered + " broker(s) are registered."));
    }

    /** Empty before any broker has registered. */
    List<List<Integer>> choose(Brokers brokers, int partitions, int start) {
        if (brokers.all().isEmpty()) {
            return List.of();
        }
        return replicas.isEmpty() ? ReplicaPlacement.place(brokers, partitions, replicationFactor, start) : replicas;
    }
}
