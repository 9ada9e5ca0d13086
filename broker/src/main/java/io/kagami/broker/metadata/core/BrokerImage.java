package io.kagami.broker.metadata.core;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * A registered node.
 *
 * @param epoch the metadata index of its registration
 * @param fenced whether it is starting, stopped or unreachable; a fenced broker leads nothing and is in no ISR
 * @param starting whether it has registered and has not been unfenced since; false before metadata version 5
 * @param stamps the last stamp of each of its log directories, by directory id. A directory with a lower stamp is an older copy.
 * @param heapUnits its heap in {@link io.kagami.broker.node.HeapPlan#UNIT_BYTES}, as it has last reported it; 0 if that is not known
 */
public record BrokerImage(
        Registration registration,
        long epoch,
        boolean fenced,
        boolean starting,
        Map<Uuid, Long> stamps,
        int heapUnits) {
    public BrokerImage {
        stamps = Map.copyOf(stamps);
    }

    public BrokerImage(Registration registration, long epoch, boolean fenced) {
        this(registration, epoch, fenced, false, Map.of(), 0);
    }

    public int id() {
        return registration.id();
    }

    BrokerImage withFenced(boolean value) {
        return new BrokerImage(registration, epoch, value, false, stamps, heapUnits);
    }

    /** A record that is applied late must not lower a stamp. */
    BrokerImage withStamps(Map<Uuid, Long> reported) {
        Map<Uuid, Long> raised = new HashMap<>(reported);
        raised.replaceAll((directory, stamp) -> Math.max(stamp, stamps.getOrDefault(directory, stamp)));
        return new BrokerImage(registration, epoch, fenced, starting, raised, heapUnits);
    }

    BrokerImage withHeapUnits(int max) {
        return new BrokerImage(registration, epoch, fenced, starting, stamps, max);
    }
}
