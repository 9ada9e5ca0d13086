package io.kagami.mirror.runtime.leader;

import io.kagami.mirror.ports.MirrorPartition;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The partitions that this broker leads for one mirror, by id and by topic. */
final class PartitionRegistry {
    private final Map<MirrorPartition, PartitionLifecycle> byId = new HashMap<>();
    private final Map<String, SortedMap<Integer, PartitionLifecycle>> byTopic = new HashMap<>();

    void add(PartitionLifecycle part) {
        byId.put(part.id(), part);
        byTopic.computeIfAbsent(part.id().topic(), topic -> new TreeMap<>())
                .put(part.id().partition(), part);
    }

    /** Keeps the partition of a recreated topic that has taken its name and number. */
    void remove(PartitionLifecycle part) {
        byId.remove(part.id());
        byTopic.computeIfPresent(part.id().topic(), (topic, parts) -> {
            parts.remove(part.id().partition(), part);
            return parts.isEmpty() ? null : parts;
        });
    }

    Optional<PartitionLifecycle> find(MirrorPartition id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** A view. */
    Collection<PartitionLifecycle> all() {
        return byId.values();
    }

    /** A view, ordered by partition number. */
    Collection<PartitionLifecycle> of(String topic) {
        return byTopic.getOrDefault(topic, Collections.emptySortedMap()).values();
    }
}
