package io.kagami.protocol.client.admin;

import java.util.Collection;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Looks up offsets in the logs of a leader. A current leader epoch of -1 skips the broker's check of that epoch. */
public final class OffsetCalls {
    private static final int LOCAL_LOG_START_FROM = 8;

    private OffsetCalls() {}

    public record EpochEnd(int leaderEpoch, long endOffset) {}

    public static Call<Map<TopicPartition, Result<Long>>> list(
            Collection<TopicPartition> partitions, OffsetQuery query, ToIntFunction<TopicPartition> currentEpoch) {
        ListOffsetsRequestData request = new ListOffsetsRequestData()
                .setReplicaId(query.replicaId())
                .setIsolationLevel(query.isolation().id())
                .setTopics(Batches.byTopic(
                        partitions,
                        partition -> new ListOffsetsPartition()
                                .setPartitionIndex(partition.partition())
                                .setCurrentLeaderEpoch(currentEpoch.applyAsInt(partition))
                                .setTimestamp(query.timestamp()),
                        (name, rows) -> new ListOffsetsTopic().setName(name).setPartitions(rows)));
        return new Call<>(request, Short.MAX_VALUE, reply -> {
            // An older broker takes the special value for a time, and searches its log or fails to.
            boolean untiered = query.equals(OffsetQuery.LOCAL_LOG_START) && reply.version() < LOCAL_LOG_START_FROM;
            Results<TopicPartition, Long> results = new Results<>(partitions);
            for (var topic : ((ListOffsetsResponseData) reply.body()).topics()) {
                for (var row : topic.partitions()) {
                    boolean unsearchable = untiered && row.errorCode() == Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT.code();
                    results.add(
                            new TopicPartition(topic.name(), row.partitionIndex()),
                            unsearchable ? Errors.NONE.code() : row.errorCode(),
                            null,
                            () -> untiered ? 0 : row.offset());
                }
            }
            return results.toMap();
        });
    }

    /** Finds where the {@code wanted} leader epoch of each partition ends, with OffsetForLeaderEpoch. */
    public static Call<Map<TopicPartition, Result<EpochEnd>>> epochEnds(
            Collection<TopicPartition> partitions,
            ToIntFunction<TopicPartition> wanted,
            ToIntFunction<TopicPartition> currentEpoch) {
        OffsetForLeaderEpochRequestData request = new OffsetForLeaderEpochRequestData().setReplicaId(-1);
        request.topics()
                .addAll(Batches.byTopic(
                        partitions,
                        partition -> new OffsetForLeaderPartition()
                                .setPartition(partition.partition())
                                .setCurrentLeaderEpoch(currentEpoch.applyAsInt(partition))
                                .setLeaderEpoch(wanted.applyAsInt(partition)),
                        (name, rows) ->
                                new OffsetForLeaderTopic().setTopic(name).setPartitions(rows)));
        return Call.of(request, OffsetForLeaderEpochResponseData.class, response -> {
            Results<TopicPartition, EpochEnd> results = new Results<>(partitions);
            response.topics().forEach(topic -> topic.partitions()
                    .forEach(row -> results.add(
                            new TopicPartition(topic.topic(), row.partition()),
                            row.errorCode(),
                            null,
                            () -> new EpochEnd(row.leaderEpoch(), row.endOffset()))));
            return results.toMap();
        });
    }
}
