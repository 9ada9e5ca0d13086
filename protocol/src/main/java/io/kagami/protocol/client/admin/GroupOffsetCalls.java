package io.kagami.protocol.client.admin;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;

/** Fetches and commits the offsets of groups on their coordinator. */
public final class GroupOffsetCalls {
    /** The first version of OffsetFetch that reports the pending offsets of open transactions (Kafka 2.5). */
    public static final int REQUIRE_STABLE_FROM = 7;

    /** The first version of OffsetFetch that takes several groups. */
    public static final int MANY_GROUPS_FROM = 8;

    // Later versions name topics by id, which not every cluster has.
    private static final int FETCH_VERSION_MAX = 9;
    private static final int COMMIT_VERSION_MAX = 8;

    private GroupOffsetCalls() {}

    /** @param leaderEpoch -1 if unknown */
    public record Offset(long offset, int leaderEpoch, String metadata) {}

    /** A partition that has a committed offset or an error. */
    public record Fetched(TopicPartition partition, Result<Offset> result) {}

    /**
     * Fetches the offsets of one group, in a version that every broker has.
     *
     * @param partitions null for all
     * @param stable needs {@link #REQUIRE_STABLE_FROM}
     */
    public static Call<Map<String, Result<List<Fetched>>>> fetch(
            String group, Collection<TopicPartition> partitions, boolean stable) {
        OffsetFetchRequestData request = new OffsetFetchRequestData()
                .setRequireStable(stable)
                .setGroupId(group)
                .setTopics(topics(partitions, (name, numbers) -> new OffsetFetchRequestTopic()
                        .setName(name)
                        .setPartitionIndexes(numbers)));
        return Call.of(request, MANY_GROUPS_FROM - 1, OffsetFetchResponseData.class, response -> {
            List<Fetched> rows = new ArrayList<>();
            response.topics().forEach(topic -> topic.partitions()
                    .forEach(row -> add(
                            rows,
                            new TopicPartition(topic.name(), row.partitionIndex()),
                            row.errorCode(),
                            new Offset(row.committedOffset(), row.committedLeaderEpoch(), row.metadata()))));
            return Map.of(group, Result.of(response.errorCode(), null, () -> rows));
        });
    }

    /** As {@link #fetch}, for a broker that has {@link #MANY_GROUPS_FROM}. */
    public static Call<Map<String, Result<List<Fetched>>>> fetchMany(
            List<String> groups, Collection<TopicPartition> partitions, boolean stable) {
        List<OffsetFetchRequestTopics> topics = topics(
                partitions,
                (name, numbers) -> new OffsetFetchRequestTopics().setName(name).setPartitionIndexes(numbers));
        OffsetFetchRequestData request = new OffsetFetchRequestData().setRequireStable(stable);
        groups.forEach(group -> request.groups()
                .add(new OffsetFetchRequestGroup().setGroupId(group).setTopics(topics)));
        return Call.of(request, FETCH_VERSION_MAX, OffsetFetchResponseData.class, response -> {
            Results<String, List<Fetched>> results = new Results<>(groups);
            response.groups()
                    .forEach(group -> results.add(group.groupId(), group.errorCode(), null, () -> rows(group)));
            return results.toMap();
        });
    }

    private static <T> List<T> topics(
            Collection<TopicPartition> partitions, BiFunction<String, List<Integer>, T> topic) {
        return partitions == null ? null : Batches.byTopic(partitions, TopicPartition::partition, topic);
    }

    private static List<Fetched> rows(OffsetFetchResponseGroup group) {
        List<Fetched> rows = new ArrayList<>();
        group.topics().forEach(topic -> topic.partitions()
                .forEach(row -> add(
                        rows,
                        new TopicPartition(topic.name(), row.partitionIndex()),
                        row.errorCode(),
                        new Offset(row.committedOffset(), row.committedLeaderEpoch(), row.metadata()))));
        return rows;
    }

    private static void add(List<Fetched> rows, TopicPartition partition, short errorCode, Offset offset) {
        if (errorCode != 0 || offset.offset() >= 0) {
            rows.add(new Fetched(partition, Result.of(errorCode, null, () -> offset)));
        }
    }

    /** Commits without being a member, so a group that has members responds with UNKNOWN_MEMBER_ID. */
    public static Call<Map<TopicPartition, Result<Void>>> commit(String group, Map<TopicPartition, Offset> offsets) {
        OffsetCommitRequestData request = new OffsetCommitRequestData()
                .setGroupId(group)
                .setTopics(Batches.byTopic(
                        offsets.keySet(),
                        partition -> new OffsetCommitRequestPartition()
                                .setPartitionIndex(partition.partition())
                                .setCommittedOffset(offsets.get(partition).offset())
                                .setCommittedLeaderEpoch(offsets.get(partition).leaderEpoch())
                                .setCommittedMetadata(offsets.get(partition).metadata()),
                        (name, rows) ->
                                new OffsetCommitRequestTopic().setName(name).setPartitions(rows)));
        return Call.of(request, COMMIT_VERSION_MAX, OffsetCommitResponseData.class, response -> {
            Results<TopicPartition, Void> results = new Results<>(offsets.keySet());
            response.topics().forEach(topic -> topic.partitions()
                    .forEach(row -> results.add(
                            new TopicPartition(topic.name(), row.partitionIndex()),
                            row.errorCode(),
                            null,
                            () -> null)));
            return results.toMap();
        });
    }
}
