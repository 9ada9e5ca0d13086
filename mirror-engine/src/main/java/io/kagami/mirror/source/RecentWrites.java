package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.use.LogTail;
import io.kagami.protocol.use.WriteHistory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Reads the {@link WriteHistory} of some topics on the other cluster. It reads the batches, because DescribeProducers omits producers without idempotence,
 * and has only the last write of the others. Used once, on the mirror's loop only.
 */
public final class RecentWrites {
    private static final int PARTITIONS_AT_ONCE = 32;

    private final MirrorContext mirror;
    private final SourceCluster cluster;
    private final RangeReader reader;
    private final Map<String, WriteHistory> histories = new HashMap<>();
    private final Map<String, Throwable> failures = new HashMap<>();

    /** @param failures of the topics that have no history */
    public record Result(Map<String, WriteHistory> histories, Map<String, Throwable> failures) {}

    /** @param reader is closed at the end */
    public RecentWrites(MirrorContext mirror, SourceCluster cluster, RangeReader reader) {
        this.mirror = mirror;
        this.cluster = cluster;
        this.reader = reader;
    }

    /** @param ends of all partitions of the topics, of which there is at least one */
    public CompletableFuture<Result> read(Map<SourceKey, Long> ends) {
        long wallMs = mirror.executor().nowMs();
        ends.keySet().forEach(key -> histories.computeIfAbsent(key.topic(), any -> new WriteHistory(wallMs)));
        List<SourceKey> written =
                ends.keySet().stream().filter(key -> ends.get(key) > 0).toList();
        return EndOffsets.readCommitted(cluster, written, WriteHistory.horizonMs(wallMs))
                .thenCompose(starts -> {
                    // A cluster that cannot search by time is read from its end.
                    List<SourceKey> recent = written.stream()
                            .filter(key -> starts.get(key).offset() >= 0
                                    || starts.get(key).error() != null)
                            .toList();
                    return describeProducers(recent).thenCompose(described -> mirror.flow()
                            .each(
                                    recent,
                                    PARTITIONS_AT_ONCE,
                                    key -> read(
                                            key,
                                            new LogTail(
                                                    histories.get(key.topic()),
                                                    key.partition(),
                                                    Math.max(0, starts.get(key).offset()),
                                                    ends.get(key),
                                                    recent.size()))));
                })
                .whenComplete((done, failure) -> reader.close())
                .thenApply(done -> new Result(
                        histories.entrySet().stream()
                                .filter(each -> !failures.containsKey(each.getKey()))
                                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)),
                        failures));
    }

    /** Kafka describes producers from 2.8 on. The batches must do without. */
    private CompletableFuture<?> describeProducers(List<SourceKey> keys) {
        return SourceTransactions.producers(
                cluster,
                keys.stream().map(SourceKey::topicPartition).toList(),
                results -> results.forEach((partition, result) -> {
                    if (result.ok()) {
                        histories.get(partition.topic()).onProducers(partition.partition(), result.value());
                    }
                }));
    }

    private CompletableFuture<LogTail> read(SourceKey key, LogTail first) {
        return mirror.flow()
                .iterate(first, LogTail::isComplete, tail -> reader.read(key, tail.next(), tail.fetchBytes())
                        .thenApply(fetched -> {
                            try (fetched) {
                                if (fetched.startOffset() > tail.next()) {
                                    tail.onLogStart(fetched.startOffset());
                                } else {
                                    tail.add(RecordBatches.of(fetched.batches()));
                                }
                                return tail;
                            }
                        }))
                .exceptionally(failure -> {
                    failures.put(key.topic(), failure);
                    return first;
                });
    }
}
