package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.protocol.client.admin.AdminDriver.Job;
import io.kagami.protocol.client.admin.Limits;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.client.admin.Result;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Reads high watermarks, or the offsets at a timestamp, from the source's leaders with ListOffsets, which a byte quota does not empty. Used on the mirror's loop only. */
public final class EndOffsets {
    private static final Limits<TopicPartition> LIMITS = Limits.keys(2_000);

    /** @param error why the offset is -1; null if it is known, or if no record is as new as the requested timestamp */
    public record End(long offset, String error) {
        public static End unknown(String error) {
            return new End(-1, error);
        }
    }

    private EndOffsets() {}

    /** Completes with an entry for each partition, and never fails. The leaders are those of the last metadata. */
    public static CompletableFuture<Map<SourceKey, End>> read(SourceCluster source, Collection<SourceKey> keys) {
        return read(source, keys, OffsetQuery.HIGH_WATERMARK);
    }

    /** As {@link #read}, for partitions of local topics. It omits those whose end offset is not known. */
    public static CompletableFuture<Map<PartitionName, Long>> known(
            MirrorContext mirror, SourceCluster source, Stream<PartitionName> partitions) {
        List<SourceKey> keys = partitions
                .distinct()
                .flatMap(at ->
                        mirror.cluster().topic(at.topic()).map(topic -> SourceKey.of(topic, at.partition())).stream())
                .toList();
        if (keys.isEmpty()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        return read(source, keys).thenApply(ends -> keys.stream()
                .filter(key -> ends.get(key).offset() >= 0)
                .collect(Collectors.toMap(key -> new PartitionName(key.topic(), key.partition()), key -> ends.get(key)
                        .offset())));
    }

    /** As {@link #read}, for the log start offsets. */
    public static CompletableFuture<Map<SourceKey, End>> readStarts(SourceCluster source, Collection<SourceKey> keys) {
        return read(source, keys, OffsetQuery.LOG_START);
    }

    /** As {@link #read}, for any ListOffsets timestamp and as a read_committed consumer: the latest offset is the last stable offset. */
    public static CompletableFuture<Map<SourceKey, End>> readCommitted(
            SourceCluster source, Collection<SourceKey> keys, long timestamp) {
        return read(source, keys, OffsetQuery.committed(timestamp));
    }

    static CompletableFuture<Map<SourceKey, End>> read(
            SourceCluster source, Collection<SourceKey> keys, OffsetQuery query) {
        Map<SourceKey, End> ends = new LinkedHashMap<>();
        keys.forEach(key -> ends.put(key, End.unknown("the topic was recreated on the source")));
        List<SourceKey> current = keys.stream().filter(source::same).toList();
        Map<TopicPartition, Result<Long>> results = new HashMap<>();
        return source.toLeaders(
                        current.stream().map(SourceKey::topicPartition).toList(),
                        new Job<>(
                                LIMITS, batch -> batch.send(source.listOffsets(batch.keys(), query)), results::putAll))
                .thenApply(read -> {
                    current.forEach(key -> ends.put(key, end(results.get(key.topicPartition()), query)));
                    return ends;
                });
    }

    private static End end(Result<Long> result, OffsetQuery query) {
        if (result.failure() != null) {
            return End.unknown(SourceFaults.reason(result));
        }
        return result.ok() && (result.value() >= 0 || query.timestamp() >= 0)
                ? new End(result.value(), null)
                : End.unknown("ListOffsets returned no offset (" + result.error() + ")");
    }
}
