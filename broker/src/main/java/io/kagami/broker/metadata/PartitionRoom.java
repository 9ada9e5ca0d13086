package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.node.HeapPlan;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/**
 * Refuses partitions that would exhaust a broker's heap, after which it would not start again. It judges a record before it is proposed, so
 * whatever is stored still loads. Thread-safe.
 */
public final class PartitionRoom {
    private static final long MIB = 1 << 20;

    private final Supplier<ClusterImage> current;
    private final int nodeId;
    private final int heapUnits;
    /** The bytes of this node's open proposals, by broker. Until their outcomes arrive, some may also be in the image. */
    private final Map<Integer, Long> proposed = new HashMap<>();

    private record Heap(int broker, long bytes, long usedBytes) {
        long limitBytes(PartitionDemand demand) {
            return demand.extended() ? HeapPlan.extendedPartitionBytesMax(bytes) : HeapPlan.partitionBytesMax(bytes);
        }

        /** The advised heap has a quarter to spare, which keeps it below the check's warning. */
        Notice shortage(long moreBytes) {
            long needed = HeapPlan.heapBytesFor((usedBytes + moreBytes) * 5 / 4);
            return StatusCode.NO_HEAP_FOR_PARTITIONS.of(
                    "broker",
                    broker,
                    "limit",
                    HeapPlan.partitionBytesMax(bytes) / MIB,
                    "heap",
                    bytes / MIB,
                    "needed",
                    Math.ceilDiv(needed, MIB));
        }
    }

    /** @param heapUnits of this node, which is also assumed for a broker that has never reported its own */
    PartitionRoom(Supplier<ClusterImage> current, int nodeId, int heapUnits) {
        this.current = current;
        this.nodeId = nodeId;
        this.heapUnits = heapUnits;
    }

    int heapUnits() {
        return heapUnits;
    }

    /** Starts the proposal of the record, or fails with {@link Refused}. */
    <T> CompletionStage<T> admit(ClusterRecord record, Supplier<CompletionStage<T>> proposal) {
        PartitionDemand demand = PartitionDemand.of(current.get(), record);
        if (demand.equals(PartitionDemand.NONE)) {
            return proposal.get();
        }
        Forecast forecast = reserve(demand);
        Optional<Refusal> refusal = forecast.refusal();
        if (refusal.isPresent()) {
            return CompletableFuture.failedFuture(
                    new Refused(refusal.get().errorCode(), refusal.get().message()));
        }
        try {
            return proposal.get().whenComplete((result, failure) -> release(forecast));
        } catch (RuntimeException e) {
            release(forecast);
            throw e;
        }
    }

    private synchronized Forecast reserve(PartitionDemand demand) {
        // The image is read under the lock, so that it has the released partitions.
        Forecast forecast = new Forecast(current.get(), proposed);
        forecast.add(demand);
        forecast.admitted.forEach((broker, bytes) -> proposed.merge(broker, bytes, Long::sum));
        return forecast;
    }

    private synchronized void release(Forecast forecast) {
        forecast.admitted.forEach((broker, bytes) -> proposed.merge(broker, -bytes, Long::sum));
    }

    /** It leaves out the open proposals, because they may be for the same topics. */
    Forecast forecast() {
        return new Forecast(current.get(), Map.of());
    }

    /** Tells which of several additions would find room, without reserving any. Not thread-safe. */
    public final class Forecast {
        private final ClusterImage image;
        private final List<Heap> heaps = new ArrayList<>();
        private final Map<Integer, Long> admitted = new HashMap<>();
        /** Includes what has found no room. */
        private final Map<Integer, Long> wanted = new HashMap<>();

        /** The broker that has last lacked room, or null. */
        private Heap full;

        private int placed;

        private Forecast(ClusterImage image, Map<Integer, Long> open) {
            this.image = image;
            List<BrokerImage> brokers = image.brokers().all();
            brokers.forEach(broker -> heaps.add(heap(broker.id(), broker.heapUnits(), open)));
            if (brokers.isEmpty()) {
                heaps.add(heap(nodeId, heapUnits, open));
            }
        }

        private Heap heap(int broker, int reportedUnits, Map<Integer, Long> open) {
            return new Heap(
                    broker,
                    HeapPlan.UNIT_BYTES * (reportedUnits > 0 ? reportedUnits : heapUnits),
                    image.topicIndex().heapOn(broker).bytes() + open.getOrDefault(broker, 0L));
        }

        /** Returns whether new partitions fit beside those that have fitted before. A placement that is impossible has its own refusal. */
        public boolean fits(int partitions, Placement placement, boolean mirrored) {
            if (placement.check(image.brokers()).isPresent()) {
                return true;
            }
            List<List<Integer>> replicas = placement.choose(image.brokers(), partitions, placed);
            placed += partitions;
            return add(PartitionDemand.ofPartitions(partitions, replicas, mirrored, false));
        }

        /** As {@link #fits}, for a client's partitions. */
        public Optional<Refusal> check(int partitions, Placement placement) {
            return fits(partitions, placement, false) ? Optional.empty() : refusal();
        }

        private boolean add(PartitionDemand demand) {
            count(demand, wanted);
            for (Heap heap : heaps) {
                long bytes = demand.bytesOn(heap.broker());
                long taken = heap.usedBytes() + admitted.getOrDefault(heap.broker(), 0L);
                if (bytes > 0 && taken + bytes > heap.limitBytes(demand)) {
                    full = heap;
                    return false;
                }
            }
            count(demand, admitted);
            return true;
        }

        private void count(PartitionDemand demand, Map<Integer, Long> bytes) {
            heaps.forEach(heap -> bytes.merge(heap.broker(), demand.bytesOn(heap.broker()), Long::sum));
        }

        /** Names a broker that lacks room, and a heap in which all additions would fit. Empty if they all do. */
        public Optional<Notice> shortage() {
            return Optional.ofNullable(full).map(heap -> heap.shortage(wanted.get(heap.broker())));
        }

        private Optional<Refusal> refusal() {
            return shortage().map(cause -> Refusal.of(Errors.POLICY_VIOLATION, cause.text()));
        }
    }
}
