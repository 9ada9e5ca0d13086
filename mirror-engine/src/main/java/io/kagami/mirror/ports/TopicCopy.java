package io.kagami.mirror.ports;

import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What this cluster has of a source topic, either as a topic or in kept ranges.
 *
 * @param logs by partition, the log that has its records; a partition without records may have none
 * @param keptGroups the groups whose offsets are kept with the ranges
 */
public record TopicCopy(
        LocalTopic topic, Map<String, String> overrides, Map<Integer, MirrorPartition> logs, Set<String> keptGroups) {
    public String name() {
        return topic.name();
    }

    public Optional<MirrorPartition> log(int partition) {
        return Optional.ofNullable(logs.get(partition));
    }
}
