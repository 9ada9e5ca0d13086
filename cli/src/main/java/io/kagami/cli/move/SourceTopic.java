package io.kagami.cli.move;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A topic as the plan has found it on the source.
 *
 * @param configs those in effect
 * @param overrides the keys that it does not inherit
 */
record SourceTopic(
        String name, int replicas, Map<String, String> configs, Set<String> overrides, List<LogSample> partitions) {
    long bytes() {
        return partitions.stream().mapToLong(LogSample::bytes).sum();
    }

    long offsets() {
        return partitions.stream().mapToLong(LogSample::offsets).sum();
    }

    boolean hasPolicy(String policy) {
        return List.of(configs.getOrDefault("cleanup.policy", "delete").split("\\s*,\\s*"))
                .contains(policy);
    }

    /** -1 if there is no limit. */
    long limit(String key) {
        return hasPolicy("delete") ? Long.parseLong(configs.getOrDefault(key, "-1")) : -1;
    }
}
