package io.kagami.broker.monitoring.metrics;

import io.kagami.broker.network.check.CoordinatorLoad;
import io.kagami.broker.network.check.NodeCapacity;
import io.kagami.broker.network.check.Usage;
import io.kagami.broker.node.HeapPlan;

/** The figures from which a check derives its capacity findings. */
record CapacityMeters(int nodeId, NodeCapacity capacity) {
    void collect(Samples samples) {
        HeapPlan heap = capacity.heap();
        for (HeapPlan.Part part : HeapPlan.Part.values()) {
            samples.add("kagami_heap_share_bytes", (double) heap.bytes(part), "part", part.label());
        }
        for (Usage usage : capacity.usages()) {
            String resource = usage.resource().label();
            samples.add("kagami_capacity_used_ratio", usage.ratio(), "resource", resource);
        }
        CoordinatorLoad load = capacity.coordinators();
        samples.add(
                "kagami_coordinator_headroom_bytes", (double) load.headroomBytes(), "broker", String.valueOf(nodeId));
        load.takeoverBytes()
                .forEach((broker, bytes) -> samples.add(
                        "kagami_coordinator_takeover_bytes", bytes.doubleValue(), "broker", broker.toString()));
    }
}
