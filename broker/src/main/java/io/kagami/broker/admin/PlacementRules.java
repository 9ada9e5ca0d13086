package io.kagami.broker.admin;

import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.Refusal;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;

/**
 * Checks the replication factors and manual assignments of requests, with Kafka's errors. An empty result means that the request is valid.
 *
 * @param nodeId the only broker, as long as none is registered
 */
record PlacementRules(Brokers brokers, int nodeId) {
    Optional<Refusal> checkFactor(int factor) {
        int registered = brokers.nodes().isEmpty() ? 1 : brokers.all().size();
        if (factor > registered) {
            return unreachable(
                    factor,
                    "The target replication factor of " + factor + " cannot be reached because only " + registered
                            + " broker(s) are registered or some brokers have all their log directories cordoned.");
        }
        // A single node leads its partitions even while it is fenced.
        return brokers.singleNode() || !brokers.active().isEmpty()
                ? Optional.empty()
                : unreachable(factor, "All brokers are currently fenced.");
    }

    private static Optional<Refusal> unreachable(int factor, String reason) {
        return Optional.of(Refusal.of(
                Errors.INVALID_REPLICATION_FACTOR,
                "Unable to replicate the partition " + factor + " time(s): " + reason));
    }

    /** Checks the replicas of a new partition, which needs a leader and as many replicas as the topic's other partitions. */
    Optional<Refusal> checkNew(int partition, List<Integer> replicas, int factor) {
        Optional<Refusal> refusal = checkReplicas(replicas);
        if (refusal.isPresent()) {
            return refusal;
        }
        if (replicas.size() != factor) {
            return includes("a partition with " + replicas.size()
                    + " replica(s), but this is not consistent with previous partitions, which have " + factor
                    + " replica(s).");
        }
        // As above, fencing does not matter on a single node.
        return brokers.singleNode() || replicas.stream().anyMatch(brokers::isActive)
                ? Optional.empty()
                : Optional.of(Refusal.of(
                        Errors.INVALID_REPLICA_ASSIGNMENT,
                        "All brokers specified in the manual partition assignment for partition " + partition
                                + " are fenced or in controlled shutdown."));
    }

    Optional<Refusal> checkReplicas(List<Integer> replicas) {
        Set<Integer> seen = new HashSet<>();
        for (int id : replicas.stream().sorted().toList()) {
            if (brokers.nodes().isEmpty() ? id != nodeId : !brokers.isBroker(id)) {
                return includes("broker " + id + ", but no such broker is registered.");
            }
            if (!seen.add(id)) {
                return includes("the broker " + id + " more than once.");
            }
        }
        return replicas.isEmpty() ? includes("an empty replica list.") : Optional.empty();
    }

    private static Optional<Refusal> includes(String fault) {
        return Optional.of(
                Refusal.of(Errors.INVALID_REPLICA_ASSIGNMENT, "The manual partition assignment includes " + fault));
    }
}
