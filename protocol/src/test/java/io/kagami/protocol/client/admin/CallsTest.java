package io.kagami.protocol.client.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.client.admin.GroupOffsetCalls.Fetched;
import io.kagami.protocol.client.admin.TopicCalls.NewTopic;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** The calls against old brokers, and against responses that do not match their requests. */
class CallsTest {
    private static final TopicPartition T0 = new TopicPartition("t", 0);
    private static final TopicPartition T1 = new TopicPartition("t", 1);

    private static <R> R send(Call<R> call, int version, ApiMessage response) {
        ScriptedBroker broker = new ScriptedBroker(version, response);
        R result = call.sendTo(broker).join();
        assertThat(broker.openReplies).isZero();
        return result;
    }

    private static ListOffsetsPartitionResponse row(int partition, long offset, Errors error) {
        return new ListOffsetsPartitionResponse()
                .setPartitionIndex(partition)
                .setOffset(offset)
                .setErrorCode(error.code());
    }

    private static Map<TopicPartition, Result<Long>> list(
            OffsetQuery query, int version, ListOffsetsPartitionResponse... rows) {
        return send(
                OffsetCalls.list(List.of(T0, T1), query, partition -> 3),
                version,
                new ListOffsetsResponseData()
                        .setTopics(List.of(
                                new ListOffsetsTopicResponse().setName("t").setPartitions(List.of(rows)))));
    }

    @Test
    void eachRequestedKeyHasOneResultWhateverTheResponseHas() {
        var results = list(
                OffsetQuery.HIGH_WATERMARK, 4, row(0, 5, Errors.NONE), row(0, 6, Errors.NONE), row(7, 8, Errors.NONE));
        assertThat(results).containsOnlyKeys(T0, T1).containsEntry(T0, Result.of(5L));
        assertThat(results.get(T1).isOmitted()).isTrue();
        assertThat(results.get(T1).ok()).isFalse();
    }

    @Test
    void aLeaderWithoutTieredStorageHasItsWholeLogLocally() {
        var old =
                list(OffsetQuery.LOCAL_LOG_START, 7, row(0, 5, Errors.NONE), row(1, -1, Errors.NOT_LEADER_OR_FOLLOWER));
        assertThat(old.get(T0).value()).isZero();
        assertThat(old.get(T1).error()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(list(OffsetQuery.LOCAL_LOG_START, 4, row(0, -1, Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT)))
                .containsEntry(T0, Result.of(0L));
        assertThat(list(OffsetQuery.LOCAL_LOG_START, 8, row(0, 5, Errors.NONE))).containsEntry(T0, Result.of(5L));
    }

    @Test
    void offsetsOfOneGroupAreFetchedFromOldAndNewBrokers() {
        var response = new OffsetFetchResponseData()
                .setTopics(List.of(new OffsetFetchResponseTopic()
                        .setName("t")
                        .setPartitions(List.of(
                                new OffsetFetchResponsePartition()
                                        .setCommittedOffset(4)
                                        .setCommittedLeaderEpoch(2)
                                        .setMetadata("m"),
                                new OffsetFetchResponsePartition()
                                        .setPartitionIndex(1)
                                        .setCommittedOffset(-1)
                                        .setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code()),
                                new OffsetFetchResponsePartition()
                                        .setPartitionIndex(2)
                                        .setCommittedOffset(-1)))));
        for (int version : List.of(5, 10)) {
            assertThat(send(GroupOffsetCalls.fetch("g", null, false), version, response)
                            .get("g")
                            .value())
                    .containsExactly(
                            new Fetched(T0, Result.of(new GroupOffsetCalls.Offset(4, 2, "m"))),
                            new Fetched(T1, new Result<>(null, Errors.UNSTABLE_OFFSET_COMMIT.code(), null, null)));
        }
    }

    @Test
    void offsetsOfManyGroupsAreFetchedByTopicName() {
        ScriptedBroker broker = new ScriptedBroker(
                10,
                new OffsetFetchResponseData()
                        .setGroups(List.of(new OffsetFetchResponseGroup()
                                .setGroupId("a")
                                .setErrorCode(Errors.NOT_COORDINATOR.code()))));
        var results = GroupOffsetCalls.fetchMany(List.of("a", "b"), List.of(T0), true)
                .sendTo(broker)
                .join();
        assertThat(broker.versions).containsExactly((short) 9);
        assertThat(results.get("a").error()).isEqualTo(Errors.NOT_COORDINATOR);
        assertThat(results.get("b").isOmitted()).isTrue();
    }

    @Test
    void aChangeThatTheResponseOmitsHasNotSucceeded() {
        Map<TopicPartition, GroupOffsetCalls.Offset> offsets = Map.of(T0, new GroupOffsetCalls.Offset(1, -1, ""));
        List<Result<?>> results = List.of(
                send(GroupOffsetCalls.commit("g", offsets), 6, new OffsetCommitResponseData())
                        .get(T0),
                send(
                        ConfigCalls.alter(ConfigCalls.TOPIC, "t", Map.of("a", "1"), List.of("b"), false),
                        0,
                        new IncrementalAlterConfigsResponseData()),
                send(TopicCalls.create(new NewTopic("t", 1, 1, Map.of()), false, 1), 3, new CreateTopicsResponseData()),
                send(TopicCalls.grow("t", 2, 1), 1, new CreatePartitionsResponseData()),
                send(TopicCalls.delete(new Uuid(1, 1), 1), 6, new DeleteTopicsResponseData()),
                send(LogCalls.deleteRecords(T0, 1, 1), 1, new DeleteRecordsResponseData()));
        assertThat(results).allMatch(Result::isOmitted);
    }

    @Test
    void noLogDirectoriesMeanAMissingAcl() {
        assertThat(send(LogCalls.directories(List.of(T0)), 1, new DescribeLogDirsResponseData())
                        .error())
                .isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);
    }

    @Test
    void describedConfigsAreSetTogetherAndEachOtherAlone() {
        assertThat(ConfigCalls.apart(Map.of("a", "1", "b", "2", "c", "3", "d", "4"), Set.of("a", "c", "e")))
                .containsExactly(Map.of("a", "1", "c", "3"), Map.of("b", "2"), Map.of("d", "4"));
    }

    @Test
    void aSensitiveConfigHasNoValue() {
        var response = new DescribeConfigsResponseData()
                .setResults(List.of(new DescribeConfigsResult()
                        .setResourceName("t")
                        .setConfigs(List.of(
                                new DescribeConfigsResourceResult()
                                        .setName("own")
                                        .setValue("1")
                                        .setConfigSource(ConfigEntry.TOPIC_OVERRIDE),
                                new DescribeConfigsResourceResult()
                                        .setName("inherited")
                                        .setValue("2")
                                        .setConfigSource(ConfigEntry.DEFAULT),
                                new DescribeConfigsResourceResult()
                                        .setName("secret")
                                        .setValue("3")
                                        .setConfigSource(ConfigEntry.TOPIC_OVERRIDE)
                                        .setIsSensitive(true)))));
        List<ConfigEntry> configs = send(ConfigCalls.describe(ConfigCalls.TOPIC, List.of("t"), null), 2, response)
                .get("t")
                .value();
        assertThat(ConfigEntry.values(configs)).isEqualTo(Map.of("own", "1", "inherited", "2"));
        assertThat(ConfigEntry.topicOverrides(configs)).containsExactly("own");
    }

    @Test
    void aReplyIsClosedWhenItCannotBeRead() {
        ScriptedBroker broker = new ScriptedBroker(4, new ListGroupsResponseData());
        Call<Object> misread = Call.of(GroupCalls.list().request(), String.class, body -> body);
        assertThat(misread.sendTo(broker)).isCompletedExceptionally();
        assertThat(broker.requests).hasSize(1);
        assertThat(broker.openReplies).isZero();
    }

    /** Kafka 3.9.1 never responds to a denied request with a null list. */
    @Test
    void allScramUsersAreSelectedWithAnEmptyList() {
        var request = (DescribeUserScramCredentialsRequestData)
                SecurityCalls.scramUsers().request();
        assertThat(request.users()).isEmpty();
    }
}
