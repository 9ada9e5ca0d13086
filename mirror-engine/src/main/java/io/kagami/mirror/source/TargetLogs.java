package io.kagami.mirror.source;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.loop.Batcher;
import io.kagami.mirror.loop.Pending;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.admin.AdminDriver;
import io.kagami.protocol.client.admin.AdminDriver.Batch;
import io.kagami.protocol.client.admin.AdminDriver.Job;
import io.kagami.protocol.client.admin.Limits;
import io.kagami.protocol.client.admin.LogCalls;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.client.admin.Result;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Reads the offsets and producers of the target's partitions. Lookups for the same leader share their requests. Used on the mirror's loop only. */
public final class TargetLogs {
    private static final long INTERVAL_MS = 50;
    private static final Limits<TopicPartition> LIMITS = Limits.keys(500);
    private static final int TIMEOUT_MS = 15_000;

    /** Sends the requests for some partitions of one leader. The function throws the error of a partition. */
    private interface Round<T> {
        CompletableFuture<Function<TopicPartition, T>> send(Batch<TopicPartition> batch);
    }

    private final TargetClient client;
    private final Batcher<Pending<PartitionName, TargetLog>> logs;
    private final Batcher<Pending<PartitionName, Long>> watermarks;

    public TargetLogs(TargetClient client) {
        this.client = client;
        this.logs = queue(this::readAll);
        this.watermarks = queue(batch -> offsets(batch, OffsetQuery.HIGH_WATERMARK));
    }

    /** From the leader in the last metadata. */
    public CompletableFuture<TargetLog> read(PartitionName partition) {
        return Pending.enqueue(partition, logs::add);
    }

    public CompletableFuture<Long> highWatermark(PartitionName partition) {
        return Pending.enqueue(partition, watermarks::add);
    }

    /** On the caller's connection, so that the broker serves it after the requests before it. The function throws the error of a partition. */
    public CompletableFuture<Function<PartitionName, Long>> highWatermarks(
            Connection connection, List<PartitionName> partitions) {
        return client.send(
                        connection::send,
                        client.cluster().listOffsets(topicPartitions(partitions), OffsetQuery.HIGH_WATERMARK))
                .thenApply(results -> offsets(results).compose(TargetLogs::topicPartition));
    }

    private <T> Batcher<Pending<PartitionName, T>> queue(Round<T> round) {
        return Batcher.paced(client.flow().loop(), () -> INTERVAL_MS, lookups -> send(round, lookups));
    }

    private <T> void send(Round<T> round, List<Pending<PartitionName, T>> lookups) {
        Map<TopicPartition, List<Pending<PartitionName, T>>> waiting = lookups.stream()
                .collect(Collectors.groupingBy(
                        each -> topicPartition(each.request()), LinkedHashMap::new, Collectors.toList()));
        AdminDriver.Exchange<TopicPartition, Function<TopicPartition, T>> exchange =
                batch -> round.send(batch).thenApply(values -> batch.keys().stream()
                        .collect(Collectors.toMap(key -> key, key -> Result.of(values))));
        client.cluster()
                .toLeaders(
                        waiting.keySet(),
                        new Job<>(
                                LIMITS,
                                exchange,
                                results -> results.forEach((partition, result) -> {
                                    CompletableFuture<T> value = CompletableFuture.completedFuture(result)
                                            .thenApply(read -> TargetClient.value(ApiKeys.LIST_OFFSETS, read)
                                                    .apply(partition));
                                    waiting.get(partition).forEach(each -> Stages.forward(value, each.result()));
                                })));
    }

    /** The log end is read last. If it equals the high watermark, nothing was appended between the requests. */
    private CompletableFuture<Function<TopicPartition, TargetLog>> readAll(Batch<TopicPartition> batch) {
        return offsets(batch, OffsetQuery.HIGH_WATERMARK).thenCompose(high -> {
            var start = offsets(batch, OffsetQuery.LOG_START);
            var stable = offsets(batch, OffsetQuery.LAST_STABLE);
            var producers = batch.send(LogCalls.producers(batch.keys()));
            return CompletableFuture.allOf(start, stable, producers)
                    .thenCompose(read -> offsets(batch, OffsetQuery.LOG_END))
                    .thenApply(end -> partition -> new TargetLog(
                            batch.broker(),
                            start.join().apply(partition),
                            stable.join().apply(partition),
                            high.apply(partition),
                            end.apply(partition),
                            producers(producers.join().get(partition), partition.topic())));
        });
    }

    private CompletableFuture<Function<TopicPartition, Long>> offsets(Batch<TopicPartition> batch, OffsetQuery query) {
        return batch.send(client.cluster().listOffsets(batch.keys(), query)).thenApply(TargetLogs::offsets);
    }

    private static Function<TopicPartition, Long> offsets(Map<TopicPartition, Result<Long>> results) {
        return partition -> TargetClient.value(
                ApiKeys.LIST_OFFSETS, results.get(partition), AclOperation.DESCRIBE, partition.topic());
    }

    private static List<TargetLog.Producer> producers(Result<List<ProducerState>> result, String topic) {
        return TargetClient.value(ApiKeys.DESCRIBE_PRODUCERS, result, AclOperation.READ, topic).stream()
                .map(each -> new TargetLog.Producer(
                        each.producerId(),
                        each.producerEpoch(),
                        each.lastSequence(),
                        each.lastTimestamp(),
                        each.currentTxnStartOffset() >= 0))
                .toList();
    }

    public CompletableFuture<Void> deleteRecords(int leader, PartitionName at, long beforeOffset) {
        return client.send(leader, LogCalls.deleteRecords(topicPartition(at), beforeOffset, TIMEOUT_MS))
                .thenApply(
                        result -> TargetClient.value(ApiKeys.DELETE_RECORDS, result, AclOperation.DELETE, at.topic()));
    }

    public static <T> T require(Map<PartitionName, T> response, PartitionName at) {
        T found = response.get(at);
        if (found == null) {
            throw new Refused(Errors.UNKNOWN_SERVER_ERROR.code(), "the target's response omits the partition");
        }
        return found;
    }

    static TopicPartition topicPartition(PartitionName at) {
        return new TopicPartition(at.topic(), at.partition());
    }

    static List<TopicPartition> topicPartitions(Collection<PartitionName> partitions) {
        return partitions.stream().map(TargetLogs::topicPartition).toList();
    }
}
