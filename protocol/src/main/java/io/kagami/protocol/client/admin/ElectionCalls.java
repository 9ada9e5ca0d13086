package io.kagami.protocol.client.admin;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitionsCollection;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;

/** Elects partition leaders. Any broker accepts the request. */
public final class ElectionCalls {
    private ElectionCalls() {}

    /** @param partitions null for all partitions; the response then omits those that need no election */
    public static Call<Result<Map<TopicPartition, Result<Void>>>> elect(
            ElectionType type, Collection<TopicPartition> partitions, int timeoutMs) {
        ElectLeadersRequestData request = new ElectLeadersRequestData()
                .setElectionType(type.value)
                .setTimeoutMs(timeoutMs)
                .setTopicPartitions(partitions == null ? null : byTopic(partitions));
        return Call.of(
                request,
                ElectLeadersResponseData.class,
                response -> Result.of(response.errorCode(), null, () -> results(response, partitions)));
    }

    private static TopicPartitionsCollection byTopic(Collection<TopicPartition> partitions) {
        TopicPartitionsCollection topics = new TopicPartitionsCollection();
        partitions.stream()
                .collect(Collectors.groupingBy(
                        TopicPartition::topic, Collectors.mapping(TopicPartition::partition, Collectors.toList())))
                .forEach((topic, numbers) ->
                        topics.add(new TopicPartitions().setTopic(topic).setPartitions(numbers)));
        return topics;
    }

    private static Map<TopicPartition, Result<Void>> results(
            ElectLeadersResponseData response, Collection<TopicPartition> requested) {
        Map<TopicPartition, PartitionResult> rows = new LinkedHashMap<>();
        response.replicaElectionResults().forEach(topic -> topic.partitionResult()
                .forEach(row -> rows.putIfAbsent(new TopicPartition(topic.topic(), row.partitionId()), row)));
        Results<TopicPartition, Void> results = new Results<>(requested == null ? rows.keySet() : requested);
        rows.forEach((partition, row) -> results.add(partition, row.errorCode(), row.errorMessage(), () -> null));
        return results.toMap();
    }
}
