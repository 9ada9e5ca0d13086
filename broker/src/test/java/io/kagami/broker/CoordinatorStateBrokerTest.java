package io.kagami.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kagami.broker.config.BrokerConfigReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All shards of both coordinators share {@code coordinator.state.max.bytes}. */
class CoordinatorStateBrokerTest {
    private static final Errors NO_ROOM = Errors.COORDINATOR_NOT_AVAILABLE;

    @TempDir
    Path dir;

    private final AtomicReference<String> fatal = new AtomicReference<>();
    private Broker broker;
    private RawClient client;

    private void start(long limit) throws IOException {
        List<String> config = List.of(
                "log.dirs=" + dir,
                "listeners=PLAINTEXT://127.0.0.1:0",
                "metrics.listener=",
                "offsets.topic.num.partitions=2",
                "transaction.state.log.num.partitions=1",
                "coordinator.state.max.bytes=" + limit);
        broker = Broker.start(
                BrokerConfigReader.parse(config, "test.properties"),
                InstantSource.system(),
                (what, failure) -> fatal.set(what + ": " + failure));
        client = new RawClient(broker.addresses().get("PLAINTEXT"));
        CreateTopicsRequestData topics = new CreateTopicsRequestData().setTimeoutMs(60_000);
        topics.topics()
                .add(new CreatableTopic().setName("t").setNumPartitions(1).setReplicationFactor((short) 1));
        client.call(ApiKeys.CREATE_TOPICS, 7, topics);
        await().untilAsserted(() -> {
            for (byte type = 0; type <= 1; type++) {
                client.call(
                        ApiKeys.FIND_COORDINATOR,
                        3,
                        new FindCoordinatorRequestData().setKey("a").setKeyType(type));
            }
            assertThat(List.of(commit("a", 0), commit("b", 0), init("known"))).containsOnly(Errors.NONE);
        });
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        broker.close();
        assertThat(fatal.get()).isNull();
    }

    private Errors commit(String group, int metadata) throws IOException {
        OffsetCommitRequestTopic topic = new OffsetCommitRequestTopic()
                .setName("t")
                .setPartitions(List.of(new OffsetCommitRequestPartition().setCommittedMetadata("m".repeat(metadata))));
        var request = new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic));
        var response = (OffsetCommitResponseData) client.call(ApiKeys.OFFSET_COMMIT, 8, request);
        return Errors.forCode(response.topics().get(0).partitions().get(0).errorCode());
    }

    private Errors init(String id) throws IOException {
        var request = new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(60_000);
        return Errors.forCode(
                ((InitProducerIdResponseData) client.call(ApiKeys.INIT_PRODUCER_ID, 4, request)).errorCode());
    }

    @Test
    void newStateIsRefusedUntilSomeIsDeletedAndStateAboveTheLimitLoads() throws IOException {
        start(20_000);
        int groups = 0;
        while (groups < 100 && commit("g" + groups, 0) == Errors.NONE) {
            groups++;
        }
        assertThat(groups).isBetween(10, 20);
        assertThat(List.of(commit("new0", 0), commit("new1", 0))).containsOnly(NO_ROOM);
        assertThat(commit("a", 2_000)).as("within the reserve").isEqualTo(Errors.NONE);
        assertThat(commit("b", 4_000)).isEqualTo(NO_ROOM);
        assertThat(List.of(init("x"), init("y"), init("new")))
                .as("offsets leave a quarter of the limit")
                .containsExactly(Errors.NONE, Errors.NONE, NO_ROOM);
        client.call(
                ApiKeys.DELETE_GROUPS,
                2,
                new DeleteGroupsRequestData()
                        .setGroupsNames(List.of("g0", "g1", "g2", "g3", "g5", "g6", "g7", "g8", "g9", "g10")));
        await().untilAsserted(() -> assertThat(init("new")).isEqualTo(Errors.NONE));

        stop();
        start(1);
        assertThat(List.of(commit("g4", 0), init("new"))).containsOnly(Errors.NONE);
        assertThat(List.of(commit("g0", 0), init("another"))).containsOnly(NO_ROOM);
    }
}
