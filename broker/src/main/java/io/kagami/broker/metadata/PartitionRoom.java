package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.node.HeapPlan;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/** Refuses replicas that would exhaust a broker's heap, after which it would not start again. Thread-safe. */
public final class PartitionRoom {
    private final int nodeId;
    private final int replicasMax;
    /** The replicas of this node's open proposals, by broker. Until their outcomes arrive, some may also be in the image. */
    private final Map<Integer, Long> proposed = new HashMap<>();

    PartitionRoom(int nodeId, int replicasMax) {
        this.nodeId = nodeId;
        this.replicasMax = replicasMax;
    }

    int replicasMax() {
        return replicasMax;
    }

    /** How many replicas of the new partitions this broker gets; an even share if the cluster chooses. */
    public static long share(ClusterImage image, int nodeId, long partitions, Placement placement) {
        if (!placement.replicas().isEmpty()) {
            return placement.replicas().stream()
                    .filter(replicas -> replicas.contains(nodeId))
                    .count();
        }
        int brokers = Math.max(1, image.brokers().active().size());
        int factor = Math.max(1, Math.min(brokers, placement.replicationFactor()));
        return (partitions * factor + brokers - 1) / brokers;
    }

    /** Why a client's request may not add so many replicas to this broker, all its topics together; empty when it may. */
    public static Optional<Refusal> forClient(ClusterImage image, int nodeId, long added, int replicasMax) {
        return refusal(image, nodeId, added, replicasMax);
    }

    /** Counts the replicas by broker. Partitions without an assignment belong to this node. */
    Map<Integer, Long> demand(int partitions, List<List<Integer>> replicas) {
        if (replicas.isEmpty()) {
            return Map.of(nodeId, (long) partitions);
        }
        Map<Integer, Long> demand = new TreeMap<>();
        replicas.forEach(brokers -> brokers.forEach(broker -> demand.merge(broker, 1L, Long::sum)));
        return demand;
    }

    /** Unless it refuses, the replicas count until they are {@link #release released}. */
    synchronized Optional<Refusal> reserve(Supplier<ClusterImage> current, Map<Integer, Long> demand) {
        // Read under the lock, so that released replicas are in the image.
        ClusterImage image = current.get();
        for (Map.Entry<Integer, Long> each : demand.entrySet()) {
            int broker = each.getKey();
            long added = each.getValue() + proposed.getOrDefault(broker, 0L);
            Optional<Refusal> refusal =
                    refusal(image, broker, added, broker == nodeId ? replicasMax : Integer.MAX_VALUE);
            if (refusal.isPresent()) {
                return refusal;
            }
        }
        demand.forEach((broker, count) -> proposed.merge(broker, count, Long::sum));
        return Optional.empty();
    }

    synchronized void release(Map<Integer, Long> demand) {
        demand.forEach((broker, count) ->
                proposed.computeIfPresent(broker, (id, open) -> open.equals(count) ? null : open - count));
    }

    /** @param unreported the limit of a broker that has none in the metadata */
    private static Optional<Refusal> refusal(ClusterImage image, int broker, long added, int unreported) {
        int limit = image.brokers()
                .node(broker)
                .map(BrokerImage::replicasMax)
                .filter(max -> max > 0)
                .orElse(unreported);
        long hosted = image.topicIndex().replicasOn(broker);
        if (added <= 0 || hosted + added <= limit) {
            return Optional.empty();
        }
        long neededMiB = (((hosted + added) * HeapPlan.HEAP_BYTES_PER_REPLICA) >> 20) + 1;
        return Optional.of(Refusal.of(
                Errors.POLICY_VIOLATION,
                "Broker " + broker + " has heap for " + limit + " replicas and hosts " + hosted + ", so it cannot take "
                        + added + " more. Raise its heap (-Xmx in KAGAMI_HEAP_OPTS) above " + neededMiB
                        + " MiB, or reassign replicas to other brokers."));
    }
}
