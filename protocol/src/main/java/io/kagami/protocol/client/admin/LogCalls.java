package io.kagami.protocol.client.admin;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Requests about a broker's logs and their producers. */
public final class LogCalls {
    private LogCalls() {}

    /** The bytes are -1 before Kafka 3.3. */
    public record Directory(long totalBytes, long usableBytes, List<Replica> replicas) {}

    /** @param future whether this is the unfinished copy of a move between directories */
    public record Replica(TopicPartition partition, long bytes, boolean future) {}

    public record ProducerId(long id, short epoch) {}

    /** @param transactionalId null for an idempotent producer, which any broker serves */
    public static Call<Result<ProducerId>> initProducerId(String transactionalId, int transactionTimeoutMs) {
        InitProducerIdRequestData request = new InitProducerIdRequestData()
                .setTransactionalId(transactionalId)
                .setTransactionTimeoutMs(transactionTimeoutMs);
        return Call.of(
                request,
                InitProducerIdResponseData.class,
                response -> Result.of(
                        response.errorCode(),
                        null,
                        () -> new ProducerId(response.producerId(), response.producerEpoch())));
    }

    /** Sends a marker for a partition that cannot exist, because the ACL that markers need depends on the release. */
    public static Call<Boolean> mayWriteMarkers(String topic) {
        WritableTxnMarker marker = new WritableTxnMarker()
                .setTopics(List.of(
                        new WritableTxnMarkerTopic().setName(topic).setPartitionIndexes(List.of(Integer.MAX_VALUE))));
        return Call.of(
                new WriteTxnMarkersRequestData().setMarkers(List.of(marker)),
                WriteTxnMarkersResponseData.class,
                response -> response.markers().stream()
                        .flatMap(each -> each.topics().stream())
                        .flatMap(each -> each.partitions().stream())
                        .noneMatch(each -> each.errorCode() == Errors.CLUSTER_AUTHORIZATION_FAILED.code()));
    }

    public static Call<Map<TopicPartition, Result<List<ProducerState>>>> producers(
            Collection<TopicPartition> partitions) {
        DescribeProducersRequestData request = new DescribeProducersRequestData();
        request.topics()
                .addAll(Batches.byTopic(
                        partitions,
                        TopicPartition::partition,
                        (name, numbers) -> new DescribeProducersRequestData.TopicRequest()
                                .setName(name)
                                .setPartitionIndexes(numbers)));
        return Call.of(request, DescribeProducersResponseData.class, response -> {
            Results<TopicPartition, List<ProducerState>> results = new Results<>(partitions);
            response.topics()
                    .forEach(topic -> topic.partitions()
                            .forEach(row -> results.add(
                                    new TopicPartition(topic.name(), row.partitionIndex()),
                                    row.errorCode(),
                                    row.errorMessage(),
                                    row::activeProducers)));
            return results.toMap();
        });
    }

    /** Must go to the coordinator of the transactional ID. */
    public static Call<Result<TransactionState>> transaction(String transactionalId) {
        return Call.of(
                new DescribeTransactionsRequestData().setTransactionalIds(List.of(transactionalId)),
                DescribeTransactionsResponseData.class,
                response -> Results.single(
                        response.transactionStates(), state -> Result.of(state.errorCode(), null, () -> state)));
    }

    /** Describes all log directories, with the replicas of these partitions. */
    public static Call<Result<List<Directory>>> directories(Collection<TopicPartition> partitions) {
        DescribeLogDirsRequestData request = new DescribeLogDirsRequestData();
        request.topics()
                .addAll(Batches.byTopic(
                        partitions,
                        TopicPartition::partition,
                        (name, numbers) ->
                                new DescribableLogDirTopic().setTopic(name).setPartitions(numbers)));
        return Call.of(request, DescribeLogDirsResponseData.class, response -> {
            // Before version 3, a broker reports the missing ACL with an empty list.
            boolean denied = response.errorCode() == 0 && response.results().isEmpty();
            return Result.of(
                    denied ? Errors.CLUSTER_AUTHORIZATION_FAILED.code() : response.errorCode(),
                    null,
                    () -> response.results().stream().map(LogCalls::directory).toList());
        });
    }

    private static Directory directory(DescribeLogDirsResult result) {
        List<Replica> replicas = new ArrayList<>();
        result.topics()
                .forEach(topic -> topic.partitions()
                        .forEach(row -> replicas.add(new Replica(
                                new TopicPartition(topic.name(), row.partitionIndex()),
                                row.partitionSize(),
                                row.isFutureKey()))));
        return new Directory(result.totalBytes(), result.usableBytes(), replicas);
    }

    public static Call<Result<Void>> deleteRecords(TopicPartition partition, long beforeOffset, int timeoutMs) {
        DeleteRecordsRequestData request = new DeleteRecordsRequestData()
                .setTimeoutMs(timeoutMs)
                .setTopics(List.of(new DeleteRecordsTopic()
                        .setName(partition.topic())
                        .setPartitions(List.of(new DeleteRecordsPartition()
                                .setPartitionIndex(partition.partition())
                                .setOffset(beforeOffset)))));
        return Call.of(
                request,
                DeleteRecordsResponseData.class,
                response -> Results.single(
                        response.topics(),
                        topic -> Results.single(topic.partitions(), row -> Result.status(row.errorCode(), null))));
    }

    /** The transactional IDs of one coordinator that the principal may describe, by producer ID. Needs Kafka 3.0. */
    public static Call<Map<Long, String>> transactionalIds() {
        return Call.of(new ListTransactionsRequestData(), ListTransactionsResponseData.class, response -> {
            Map<Long, String> ids = new HashMap<>();
            response.transactionStates().forEach(row -> ids.put(row.producerId(), row.transactionalId()));
            return ids;
        });
    }
}
