package io.kagami.mirror.source;

import io.kagami.mirror.Stages;
import io.kagami.mirror.Windows;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.client.Connection;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Reads the offsets and producers of the target's partitions. Lookups for the same leader share their requests. Used on the mirror's loop only. */
public final class TargetLogs {
    private static final long INTERVAL_MS = 50;
    private static final int PARTITIONS_PER_REQUEST = 500;
    private static final int TIMEOUT_MS = 15_000;

    /** The variants of ListOffsets. */
    public enum Bound {
        START(-2, -1, 0),
        LAST_STABLE(-1, -1, 1),
        HIGH_WATERMARK(-1, -1, 0),
        /** With the debugging replica id, which a follower serves too. */
        LOG_END(-1, -2, 0);

        private final long timestamp;
        private final int replicaId;
        private final int isolation;

        Bound(long timestamp, int replicaId, int isolation) {
            this.timestamp = timestamp;
            this.replicaId = replicaId;
            this.isolation = isolation;
        }
    }

    private record Lookup<T>(At at, CompletableFuture<T> result) {}

    /** Sends the requests for some partitions of one leader. The function throws the error of a partition. */
    private interface Round<T> {
        CompletableFuture<Function<At, T>> send(int leader, List<At> partitions);
    }

    private final TargetClient client;
    private final PacedQueue<Lookup<TargetLog>> logs;
    private final PacedQueue<Lookup<Long>> watermarks;

    public TargetLogs(TargetClient client) {
        this.client = client;
        this.logs = queue(this::readAll);
        this.watermarks = queue((leader, partitions) -> offsets(leader, partitions, Bound.HIGH_WATERMARK));
    }

    /** From the leader in the last metadata. */
    public CompletableFuture<TargetLog> read(At partition) {
        return Stages.of(result -> logs.add(new Lookup<>(partition, result)));
    }

    public CompletableFuture<Long> highWatermark(At partition) {
        return Stages.of(result -> watermarks.add(new Lookup<>(partition, result)));
    }

    private <T> PacedQueue<Lookup<T>> queue(Round<T> round) {
        return new PacedQueue<>(client.flow().loop(), () -> INTERVAL_MS, all -> {
            Map<Integer, List<Lookup<T>>> byLeader = all.stream().collect(Collectors.groupingBy(each -> client.cluster()
                    .leader(each.at().topic(), each.at().partition())
                    .node()));
            byLeader.forEach((leader, led) ->
                    Windows.split(led, PARTITIONS_PER_REQUEST).forEach(some -> send(round, leader, some)));
        });
    }

    private static <T> void send(Round<T> round, int leader, List<Lookup<T>> lookups) {
        CompletableFuture<Function<At, T>> found = leader < 0
                ? CompletableFuture.failedFuture(
                        new Refused(Errors.LEADER_NOT_AVAILABLE.code(), "the partition has no leader on the target"))
                : round.send(leader, lookups.stream().map(Lookup::at).distinct().toList());
        lookups.forEach(each -> Stages.forward(found.thenApply(values -> values.apply(each.at())), each.result()));
    }

    /** The log end is read last. If it equals the high watermark, nothing was appended between the requests. */
    private CompletableFuture<Function<At, TargetLog>> readAll(int leader, List<At> partitions) {
        return offsets(leader, partitions, Bound.HIGH_WATERMARK).thenCompose(high -> {
            CompletableFuture<Function<At, Long>> start = offsets(leader, partitions, Bound.START);
            CompletableFuture<Function<At, Long>> stable = offsets(leader, partitions, Bound.LAST_STABLE);
            CompletableFuture<Function<At, List<TargetLog.Producer>>> producers = producers(leader, partitions);
            return CompletableFuture.allOf(start, stable, producers)
                    .thenCompose(read -> offsets(leader, partitions, Bound.LOG_END))
                    .thenApply(end -> at -> new TargetLog(
                            leader,
                            start.join().apply(at),
                            stable.join().apply(at),
                            high.apply(at),
                            end.apply(at),
                            producers.join().apply(at)));
        });
    }

    private CompletableFuture<Function<At, Long>> offsets(int leader, List<At> partitions, Bound bound) {
        return client.send(leader, request(partitions, bound), ListOffsetsResponseData.class)
                .thenApply(TargetLogs::offsets);
    }

    public CompletableFuture<Function<At, Long>> highWatermarks(Connection connection, List<At> partitions) {
        return client.response(
                        connection.send(request(partitions, Bound.HIGH_WATERMARK)), ListOffsetsResponseData.class)
                .thenApply(TargetLogs::offsets);
    }

    private ListOffsetsRequestData request(List<At> partitions, Bound bound) {
        ListOffsetsRequestData request =
                new ListOffsetsRequestData().setReplicaId(bound.replicaId).setIsolationLevel((byte) bound.isolation);
        byTopic(partitions).forEach((topic, numbers) -> request.topics()
                .add(new ListOffsetsTopic()
                        .setName(topic)
                        .setPartitions(numbers.stream()
                                .map(number -> new ListOffsetsPartition()
                                        .setPartitionIndex(number)
                                        .setTimestamp(bound.timestamp)
                                        .setCurrentLeaderEpoch(client.cluster().fencingEpoch(topic, number)))
                                .toList())));
        return request;
    }

    /** The function throws the error of a partition. */
    public static Function<At, Long> offsets(ListOffsetsResponseData response) {
        Map<At, ListOffsetsPartitionResponse> found = new HashMap<>();
        response.topics().forEach(topic -> topic.partitions()
                .forEach(each -> found.put(new At(topic.name(), each.partitionIndex()), each)));
        return at -> {
            ListOffsetsPartitionResponse partition = require(found, at);
            TargetClient.check(ApiKeys.LIST_OFFSETS, partition.errorCode(), null, AclOperation.DESCRIBE, at.topic());
            return partition.offset();
        };
    }

    private CompletableFuture<Function<At, List<TargetLog.Producer>>> producers(int leader, List<At> partitions) {
        DescribeProducersRequestData request = new DescribeProducersRequestData();
        byTopic(partitions).forEach((topic, numbers) -> request.topics()
                .add(new DescribeProducersRequestData.TopicRequest()
                        .setName(topic)
                        .setPartitionIndexes(numbers)));
        return client.send(leader, request, DescribeProducersResponseData.class).thenApply(response -> {
            Map<At, DescribeProducersResponseData.PartitionResponse> found = new HashMap<>();
            response.topics().forEach(topic -> topic.partitions()
                    .forEach(each -> found.put(new At(topic.name(), each.partitionIndex()), each)));
            return at -> {
                DescribeProducersResponseData.PartitionResponse partition = require(found, at);
                TargetClient.check(
                        ApiKeys.DESCRIBE_PRODUCERS,
                        partition.errorCode(),
                        partition.errorMessage(),
                        AclOperation.READ,
                        at.topic());
                return partition.activeProducers().stream()
                        .map(each -> new TargetLog.Producer(
                                each.producerId(),
                                each.producerEpoch(),
                                each.lastSequence(),
                                each.lastTimestamp(),
                                each.currentTxnStartOffset() >= 0))
                        .toList();
            };
        });
    }

    public CompletableFuture<Void> deleteRecords(int leader, At at, long beforeOffset) {
        DeleteRecordsRequestData request = new DeleteRecordsRequestData().setTimeoutMs(TIMEOUT_MS);
        request.topics()
                .add(new DeleteRecordsTopic()
                        .setName(at.topic())
                        .setPartitions(List.of(new DeleteRecordsPartition()
                                .setPartitionIndex(at.partition())
                                .setOffset(beforeOffset))));
        return client.send(leader, request, DeleteRecordsResponseData.class)
                .thenAccept(response -> response.topics().forEach(topic -> topic.partitions()
                        .forEach(each -> TargetClient.check(
                                ApiKeys.DELETE_RECORDS, each.errorCode(), null, AclOperation.DELETE, at.topic()))));
    }

    public static <T> T require(Map<At, T> response, At at) {
        T found = response.get(at);
        if (found == null) {
            throw new Refused(Errors.UNKNOWN_SERVER_ERROR.code(), "the target's response omits the partition");
        }
        return found;
    }

    static Map<String, List<Integer>> byTopic(Collection<At> partitions) {
        return partitions.stream()
                .collect(Collectors.groupingBy(
                        At::topic, TreeMap::new, Collectors.mapping(At::partition, Collectors.toList())));
    }
}
