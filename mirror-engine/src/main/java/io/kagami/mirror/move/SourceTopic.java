package io.kagami.mirror.move;

import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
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
        return hasPolicy("delete") ? number(key) : -1;
    }

    /** -1 if the source does not know the key. */
    long number(String key) {
        return Long.parseLong(configs.getOrDefault(key, "-1"));
    }

    /** Whether the fetched partitions have all that the plan has seen. */
    boolean isWithin(List<MirrorPartitionDescription> fetched) {
        return fetched.stream()
                        .filter(part -> part.partition() < partitions.size()
                                && partitions.get(part.partition()).endsBy(part.destinationOffset()))
                        .count()
                == partitions.size();
    }
}
