package io.kagami.mirror.status;

import io.kagami.mirror.core.PartitionName;
import io.kagami.protocol.status.Notice;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The statuses of some topics' partitions, ordered by partition number.
 *
 * @param notes what other nodes report about their own connection to the source
 */
public record StatusSnapshot(Map<String, List<PartitionStatus>> byTopic, List<Notice> notes) {

    public StatusSnapshot {
        byTopic = Collections.unmodifiableMap(new TreeMap<>(byTopic));
    }

    public List<PartitionStatus> of(String topic) {
        return byTopic.getOrDefault(topic, List.of());
    }

    /** Whether discovery has confirmed the topic's deletion. A partition that had failed before keeps its own error. */
    public boolean isDeletedOnSource(String topic) {
        return of(topic).stream().anyMatch(PartitionStatus::isDeletedOnSource);
    }

    public Stream<PartitionStatus> all() {
        return byTopic.values().stream().flatMap(List::stream);
    }

    /** Converts the times from a clock that is ahead by so much, or behind if it is negative. */
    public StatusSnapshot earlierBy(long ms) {
        if (ms == 0) {
            return this;
        }
        Map<String, List<PartitionStatus>> converted = new TreeMap<>();
        byTopic.forEach((topic, statuses) -> converted.put(
                topic, statuses.stream().map(status -> status.earlierBy(ms)).toList()));
        return new StatusSnapshot(converted, notes);
    }

    /** Builds an index for lookups by partition. */
    public Map<PartitionName, PartitionStatus> byPartition() {
        return all().collect(Collectors.toMap(status -> status.id().at(), Function.identity()));
    }
}
