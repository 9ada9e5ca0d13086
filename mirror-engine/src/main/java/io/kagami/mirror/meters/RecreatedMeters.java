package io.kagami.mirror.meters;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Names the topics that the source has recreated, so that an alert can give the command for each. A topic beyond the limit of labels gets its gauge
 * when another has been decided. Changed on the mirror's loop only.
 */
final class RecreatedMeters {
    private final MeterRegistry registry;
    private final Tags tags;
    private final Map<String, Integer> partitions = new ConcurrentHashMap<>();
    private final Map<String, Meter> meters = new HashMap<>();

    RecreatedMeters(MeterRegistry registry, Tags tags) {
        this.registry = registry;
        this.tags = tags;
    }

    void count(String topic, int change) {
        if (partitions.compute(topic, (same, old) -> positiveOrNull(change + (old == null ? 0 : old))) != null) {
            register(topic);
        } else if (meters.containsKey(topic)) {
            registry.remove(meters.remove(topic));
            partitions.keySet().stream()
                    .filter(other -> !meters.containsKey(other))
                    .findAny()
                    .ifPresent(this::register);
        }
    }

    private static Integer positiveOrNull(int count) {
        return count > 0 ? count : null;
    }

    private void register(String topic) {
        if (meters.size() < MirrorMeters.TOPIC_TAGS_MAX) {
            meters.computeIfAbsent(topic, name -> Gauge.builder(
                            "kagami.mirror.recreated.partitions", () -> partitions.getOrDefault(name, 0))
                    .tags(tags.and("topic", name))
                    .register(registry));
        }
    }

    void close() {
        meters.values().forEach(registry::remove);
        meters.clear();
        partitions.clear();
    }
}
