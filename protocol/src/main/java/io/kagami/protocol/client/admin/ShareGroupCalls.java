package io.kagami.protocol.client.admin;

import io.kagami.protocol.Causes;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.UnsupportedApi;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData.ReadStateData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.WriteStateData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Reads and sets the offsets of share groups on their coordinator, and their delivery state on the share coordinator. */
public final class ShareGroupCalls {
    /** The key type with which FindCoordinator finds a share coordinator. */
    public static final byte SHARE_KEY = 2;

    private ShareGroupCalls() {}

    /**
     * @param offset -1 if no start offset is stored. Kafka also reports that while its share coordinator is unavailable.
     * @param leaderEpoch with which the state was last written
     * @param lag the records that are not processed yet, or -1
     */
    public record Start(long offset, int leaderEpoch, long lag) {}

    public record Described(TopicIdPartition partition, Result<Start> result) {}

    /** @param state Kafka's code of a delivery state */
    public record Batch(long first, long last, byte state, int deliveries) {}

    public record State(int stateEpoch, int leaderEpoch, long startOffset, List<Batch> batches) {}

    public static String coordinatorKey(String group, TopicIdPartition partition) {
        return group + ":" + partition.topicId() + ":" + partition.partition();
    }

    /** A group that does not exist or has another type has no rows, and neither has any group of a cluster without share groups. */
    public static CompletableFuture<Map<String, Result<List<Described>>>> offsets(
            Endpoint coordinator, List<String> groups) {
        DescribeShareGroupOffsetsRequestData request = new DescribeShareGroupOffsetsRequestData();
        groups.forEach(group -> request.groups()
                .add(new DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(group)
                        .setTopics(null)));
        return Call.of(request, DescribeShareGroupOffsetsResponseData.class, response -> {
                    Results<String, List<Described>> results = new Results<>(groups);
                    response.groups()
                            .forEach(group -> results.add(
                                    group.groupId(),
                                    meansNone(group.errorCode()) ? 0 : group.errorCode(),
                                    group.errorMessage(),
                                    () -> group.topics().stream()
                                            .flatMap(topic -> topic.partitions().stream()
                                                    .map(row -> new Described(
                                                            new TopicIdPartition(
                                                                    topic.topicId(),
                                                                    row.partitionIndex(),
                                                                    topic.topicName()),
                                                            Result.of(
                                                                    row.errorCode(),
                                                                    row.errorMessage(),
                                                                    () -> new Start(
                                                                            row.startOffset(),
                                                                            row.leaderEpoch(),
                                                                            row.lag())))))
                                            .toList()));
                    return results.toMap();
                })
                .sendTo(coordinator)
                .exceptionallyCompose(failure -> Causes.of(failure) instanceof UnsupportedApi
                        ? CompletableFuture.completedFuture(groups.stream()
                                .distinct()
                                .collect(Collectors.toMap(
                                        group -> group, group -> Result.<List<Described>>of(List.of()))))
                        : CompletableFuture.failedFuture(failure));
    }

    private static boolean meansNone(short errorCode) {
        return Set.of(Errors.GROUP_ID_NOT_FOUND, Errors.UNSUPPORTED_VERSION, Errors.INVALID_GROUP_ID)
                .contains(Errors.forCode(errorCode));
    }

    /** Drops the delivery state of these partitions. A group that has members responds with NON_EMPTY_GROUP. */
    public static Call<Map<TopicPartition, Result<Void>>> alter(String group, Map<TopicPartition, Long> starts) {
        AlterShareGroupOffsetsRequestData request = new AlterShareGroupOffsetsRequestData().setGroupId(group);
        request.topics()
                .addAll(Batches.byTopic(
                        starts.keySet(),
                        partition -> new AlterShareGroupOffsetsRequestPartition()
                                .setPartitionIndex(partition.partition())
                                .setStartOffset(starts.get(partition)),
                        (name, rows) -> new AlterShareGroupOffsetsRequestTopic()
                                .setTopicName(name)
                                .setPartitions(rows)));
        return Call.of(request, AlterShareGroupOffsetsResponseData.class, response -> {
            Results<TopicPartition, Void> results = new Results<>(starts.keySet());
            if (response.errorCode() != 0) {
                starts.keySet()
                        .forEach(partition ->
                                results.add(partition, response.errorCode(), response.errorMessage(), () -> null));
            }
            response.responses()
                    .forEach(topic -> topic.partitions()
                            .forEach(row -> results.add(
                                    new TopicPartition(topic.topicName(), row.partitionIndex()),
                                    row.errorCode(),
                                    row.errorMessage(),
                                    () -> null)));
            return results.toMap();
        });
    }

    /** Whether the cluster keeps its share coordinators from this principal, or from all clients. A retry does not help. */
    public static boolean isRefusal(Result<?> result) {
        return isDenial(result) || isUnsupported(result);
    }

    public static boolean isUnsupported(Result<?> result) {
        return result.failure() instanceof UnsupportedApi || result.error() == Errors.UNSUPPORTED_VERSION;
    }

    public static boolean isDenial(Result<?> result) {
        return result.error() == Errors.CLUSTER_AUTHORIZATION_FAILED;
    }

    /** 0 unless the metadata has the partition. */
    public static int leaderEpoch(ClusterMetadata metadata, TopicIdPartition partition) {
        return Stream.ofNullable(metadata.topics().get(partition.topic()))
                .filter(topic -> topic.topicId().equals(partition.topicId()))
                .flatMap(topic -> topic.partitions().stream())
                .filter(info -> info.partition() == partition.partition())
                .mapToInt(ClusterMetadata.PartitionInfo::leaderEpoch)
                .reduce(0, Math::max);
    }

    /** Kafka stores a leader epoch that is higher than its own, and then fences the partition's leader. */
    public static Call<Result<State>> read(String group, TopicIdPartition partition, int leaderEpoch) {
        ReadShareGroupStateRequestData request = new ReadShareGroupStateRequestData()
                .setGroupId(group)
                .setTopics(List.of(new ReadStateData()
                        .setTopicId(partition.topicId())
                        .setPartitions(List.of(new ReadShareGroupStateRequestData.PartitionData()
                                .setPartition(partition.partition())
                                .setLeaderEpoch(leaderEpoch)))));
        return Call.of(
                request,
                ReadShareGroupStateResponseData.class,
                response -> Results.single(
                        response.results().stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .toList(),
                        row -> Result.of(
                                row.errorCode(),
                                row.errorMessage(),
                                () -> new State(
                                        row.stateEpoch(),
                                        leaderEpoch,
                                        row.startOffset(),
                                        row.stateBatches().stream()
                                                .map(batch -> new Batch(
                                                        batch.firstOffset(),
                                                        batch.lastOffset(),
                                                        batch.deliveryState(),
                                                        batch.deliveryCount()))
                                                .toList()))));
    }

    /** @param doneCount the offsets of its batches that are acknowledged or archived */
    public static Call<Result<Void>> write(String group, TopicIdPartition partition, State state, long doneCount) {
        WriteShareGroupStateRequestData request = new WriteShareGroupStateRequestData()
                .setGroupId(group)
                .setTopics(List.of(new WriteStateData()
                        .setTopicId(partition.topicId())
                        .setPartitions(List.of(new WriteShareGroupStateRequestData.PartitionData()
                                .setPartition(partition.partition())
                                .setStateEpoch(state.stateEpoch())
                                .setLeaderEpoch(state.leaderEpoch())
                                .setStartOffset(state.startOffset())
                                .setDeliveryCompleteCount((int) Math.min(Integer.MAX_VALUE, doneCount))
                                .setStateBatches(state.batches().stream()
                                        .map(batch -> new WriteShareGroupStateRequestData.StateBatch()
                                                .setFirstOffset(batch.first())
                                                .setLastOffset(batch.last())
                                                .setDeliveryState(batch.state())
                                                .setDeliveryCount((short) batch.deliveries()))
                                        .toList())))));
        return Call.of(
                request,
                WriteShareGroupStateResponseData.class,
                response -> Results.single(
                        response.results().stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .toList(),
                        row -> Result.status(row.errorCode(), row.errorMessage())));
    }
}
