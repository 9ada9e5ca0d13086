package io.kagami.mirror.source;

import io.kagami.mirror.core.copy.FetchPlan;
import io.kagami.mirror.core.copy.FetchSession;
import io.kagami.mirror.core.copy.FetchSession.Plan;
import io.kagami.mirror.core.copy.FetchSession.Slot;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;

/** Builds the Fetch requests that a mirror sends. */
public final class FetchRequests {
    public static final int VERSION_MIN = 4;
    /** The first version that identifies topics by id. */
    public static final int BY_ID = 13;
    /** The first version with LastFetchedEpoch, from which the source detects divergence. */
    private static final int LAST_EPOCH = 12;

    private FetchRequests() {}

    /** @param fencing maps a known leader epoch to the one to send */
    public static FetchRequestData of(
            Plan<SourceKey> plan, FetchPlan.Limits limits, int version, Dialect dialect, IntUnaryOperator fencing) {
        Map<String, FetchTopic> topics = new LinkedHashMap<>();
        for (Map.Entry<SourceKey, Slot> e : plan.toSend().entrySet()) {
            SourceKey key = e.getKey();
            Slot slot = e.getValue();
            topics.computeIfAbsent(
                            key.topic() + '/' + key.topicId(),
                            k -> new FetchTopic().setTopic(key.topic()).setTopicId(key.topicId()))
                    .partitions()
                    .add(new FetchPartition()
                            .setPartition(key.partition())
                            .setFetchOffset(slot.offset())
                            .setCurrentLeaderEpoch(fencing.applyAsInt(slot.leaderEpoch()))
                            .setLastFetchedEpoch(version >= LAST_EPOCH ? slot.lastEpoch() : -1)
                            .setPartitionMaxBytes(slot.bytesMax()));
        }
        Map<String, ForgottenTopic> forgotten = new LinkedHashMap<>();
        for (SourceKey key : plan.toForget()) {
            forgotten
                    .computeIfAbsent(
                            key.topic() + '/' + key.topicId(),
                            k -> new ForgottenTopic().setTopic(key.topic()).setTopicId(key.topicId()))
                    .partitions()
                    .add(key.partition());
        }
        return new FetchRequestData()
                .setMaxWaitMs(limits.waitMs())
                .setMinBytes(limits.minBytes())
                .setMaxBytes(limits.responseBytes())
                .setIsolationLevel(dialect.isolation().id())
                .setSessionId(plan.sessionId())
                .setSessionEpoch(plan.sessionEpoch())
                .setTopics(new ArrayList<>(topics.values()))
                .setForgottenTopicsData(new ArrayList<>(forgotten.values()));
    }

    /** Requests one byte outside any session. A broker returns the first batch whole regardless of the limit. */
    static FetchRequestData oneBatch(SourceKey key, long offset, int leaderEpoch, int waitMs) {
        return sessionless(key, offset, leaderEpoch, waitMs, 1);
    }

    static FetchRequestData sessionless(SourceKey key, long offset, int leaderEpoch, int waitMs, int bytes) {
        FetchPartition partition = new FetchPartition()
                .setPartition(key.partition())
                .setFetchOffset(offset)
                .setCurrentLeaderEpoch(leaderEpoch)
                .setPartitionMaxBytes(bytes);
        return new FetchRequestData()
                .setMaxWaitMs(waitMs)
                .setMinBytes(1)
                .setMaxBytes(bytes)
                .setSessionEpoch(FetchSession.FINAL_EPOCH)
                .setTopics(List.of(new FetchTopic()
                        .setTopic(key.topic())
                        .setTopicId(key.topicId())
                        .setPartitions(List.of(partition))));
    }

    /** Requests partitions of the key's topic from these offsets, outside any session and without waiting for records. */
    static FetchRequestData immediate(
            SourceKey key,
            Map<Integer, Long> offsets,
            IntUnaryOperator leaderEpochs,
            int partitionBytes,
            int responseBytes) {
        List<FetchPartition> partitions = offsets.entrySet().stream()
                .map(each -> new FetchPartition()
                        .setPartition(each.getKey())
                        .setFetchOffset(each.getValue())
                        .setCurrentLeaderEpoch(leaderEpochs.applyAsInt(each.getKey()))
                        .setPartitionMaxBytes(partitionBytes))
                .toList();
        return new FetchRequestData()
                .setMaxWaitMs(0)
                .setMinBytes(0)
                .setMaxBytes(responseBytes)
                .setSessionEpoch(FetchSession.FINAL_EPOCH)
                .setTopics(List.of(new FetchTopic()
                        .setTopic(key.topic())
                        .setTopicId(key.topicId())
                        .setPartitions(partitions)));
    }

    /** Closes a session and fetches nothing. */
    static FetchRequestData closing(int sessionId) {
        return new FetchRequestData().setSessionId(sessionId).setSessionEpoch(FetchSession.FINAL_EPOCH);
    }
}
