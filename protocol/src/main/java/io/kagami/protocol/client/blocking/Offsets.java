package io.kagami.protocol.client.blocking;

import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.LogCalls;
import io.kagami.protocol.client.admin.OffsetCalls;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.client.admin.Result;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;

/** Where partitions begin and end, and how many bytes they take; asked of every partition's leader, all partitions at once. */
public final class Offsets {

    private final Wire wire;

    public Offsets(Wire wire) {
        this.wire = wire;
    }

    public Map<TopicPartition, Long> starts(ClusterMetadata metadata) {
        return list(metadata, OffsetQuery.LOG_START);
    }

    /** The end as a reader of uncommitted records sees it: the high watermark. */
    public Map<TopicPartition, Long> ends(ClusterMetadata metadata) {
        return list(metadata, OffsetQuery.HIGH_WATERMARK);
    }

    /** The end as a reader of committed records sees it: the last stable offset. */
    public Map<TopicPartition, Long> stableEnds(ClusterMetadata metadata) {
        return list(metadata, OffsetQuery.LAST_STABLE);
    }

    /** Partitions without a leader, or whose leader refuses, are absent. */
    public Map<TopicPartition, Long> list(ClusterMetadata metadata, OffsetQuery query) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        wire.callLeaders(leaders(metadata), partitions -> OffsetCalls.list(partitions, query, partition -> -1))
                .forEach((partition, result) -> {
                    if (result.ok()) {
                        offsets.put(partition, result.value());
                    }
                });
        return offsets;
    }

    /** Looks up every partition on its leader, and throws if one returns an error. */
    public Map<TopicPartition, Long> require(Map<TopicPartition, Integer> leaders, OffsetQuery query) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        wire.callLeaders(leaders, partitions -> OffsetCalls.list(partitions, query, partition -> -1))
                .forEach((partition, result) -> offsets.put(
                        partition, wire.value(result, "Cannot read the offsets of partition " + partition)));
        return offsets;
    }

    /** Bytes of the leaders' log files; absent where the broker does not tell. */
    public Map<TopicPartition, Long> bytes(ClusterMetadata metadata) {
        Map<TopicPartition, Integer> leaders = leaders(metadata);
        Map<TopicPartition, Long> bytes = new HashMap<>();
        leaders.keySet().stream().collect(Collectors.groupingBy(leaders::get)).forEach((leader, partitions) -> {
            if (leader < 0 || wire.version(leader, ApiKeys.DESCRIBE_LOG_DIRS.id).isEmpty()) {
                return;
            }
            Result<List<LogCalls.Directory>> directories = wire.call(leader, LogCalls.directories(partitions));
            if (directories.ok()) {
                directories.value().stream()
                        .flatMap(directory -> directory.replicas().stream())
                        .filter(replica -> !replica.future())
                        .forEach(replica -> bytes.put(replica.partition(), replica.bytes()));
            }
        });
        return bytes;
    }

    public static Map<TopicPartition, Integer> leaders(ClusterMetadata metadata) {
        Map<TopicPartition, Integer> leaders = new LinkedHashMap<>();
        metadata.topics()
                .values()
                .forEach(topic -> topic.partitions()
                        .forEach(info ->
                                leaders.put(new TopicPartition(topic.name(), info.partition()), info.leader())));
        return leaders;
    }
}
