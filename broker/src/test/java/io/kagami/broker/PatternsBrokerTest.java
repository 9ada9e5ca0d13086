package io.kagami.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.codec.PrivateMessages;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests with patterns, against a broker in this process. */
class PatternsBrokerTest {
    @TempDir
    Path dir;

    private final AtomicReference<String> fatal = new AtomicReference<>();
    private Broker broker;
    private RawClient client;

    @BeforeEach
    void start() throws IOException {
        List<String> config = List.of(
                "log.dirs=" + dir,
                "listeners=PLAINTEXT://127.0.0.1:0",
                "metrics.listener=",
                "offsets.topic.num.partitions=1",
                "transaction.state.log.num.partitions=1");
        broker = Broker.start(
                BrokerConfigReader.parse(config, "test.properties"),
                InstantSource.system(),
                (what, failure) -> fatal.set(what + ": " + failure));
        client = new RawClient(broker.addresses().get("PLAINTEXT"));
        Awaitility.await().until(() -> {
            client.call(3, new FindCoordinatorRequestData().setKey("g"));
            client.call(3, new FindCoordinatorRequestData().setKey("tx").setKeyType((byte) 1));
            InitProducerIdRequestData init =
                    new InitProducerIdRequestData().setTransactionalId("tx").setTransactionTimeoutMs(10_000);
            return ((InitProducerIdResponseData) client.call(4, init)).errorCode() == 0
                    && heartbeat(join("x").setMemberEpoch(-1)).errorCode() == Errors.GROUP_ID_NOT_FOUND.code();
        });
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        broker.close();
        assertThat(fatal.get()).isNull();
    }

    private static ConsumerGroupHeartbeatRequestData join(String regex) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId("g")
                .setMemberId("m")
                .setRebalanceTimeoutMs(1_000)
                .setTopicPartitions(List.of())
                .setSubscribedTopicRegex(regex);
    }

    private ConsumerGroupHeartbeatResponseData heartbeat(ConsumerGroupHeartbeatRequestData request) throws IOException {
        return (ConsumerGroupHeartbeatResponseData) client.call(1, request);
    }

    private ListTransactionsResponseData list(String regex) throws IOException {
        return (ListTransactionsResponseData)
                client.call(2, new ListTransactionsRequestData().setTransactionalIdPattern(regex));
    }

    private short subscribeToMetrics(String regex) throws IOException {
        AlterConfigsRequestData.AlterConfigsResource resource = new AlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(ConfigResource.Type.CLIENT_METRICS.id())
                .setResourceName("s");
        resource.configs()
                .add(new AlterConfigsRequestData.AlterableConfig()
                        .setName("match")
                        .setValue("client_id=" + regex));
        AlterConfigsRequestData request = new AlterConfigsRequestData();
        request.resources().add(resource);
        return ((AlterConfigsResponseData) client.call(2, request))
                .responses()
                .get(0)
                .errorCode();
    }

    @Test
    void patternsThatWouldEndOrHangTheNodeAreRefusedAndOthersWork() throws IOException {
        for (String regex : List.of("a?".repeat(16_000), "(?i)[\\x{80}-\\x{ffff}]+")) {
            assertThat(List.of(list(regex).errorCode(), heartbeat(join(regex)).errorCode()))
                    .containsOnly(Errors.INVALID_REGULAR_EXPRESSION.code());
            PrivateMessage paused = (PrivateMessage) client.call(
                    0,
                    PrivateMessages.request(
                            PrivateApi.PAUSE_MIRROR_TOPICS,
                            new MirrorTopicsRequest("m", List.of(regex), List.of(), List.of())));
            assertThat(((MirrorResponse) paused.body()).errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        }
        assertThat(subscribeToMetrics("a".repeat(30_000))).isEqualTo(Errors.INVALID_CONFIG.code());
        assertThat(subscribeToMetrics("a.*")).isZero();
        assertThat(list("(?i)T.*").transactionStates()).hasSize(1);
        assertThat(list("u.*").transactionStates()).isEmpty();
        assertThat(heartbeat(join(".*_offsets")).assignment().topicPartitions()).hasSize(1);
    }

    @Test
    void aLeaveDoesNotPassTheJoinBeforeIt() throws IOException {
        ApiKeys api = ApiKeys.CONSUMER_GROUP_HEARTBEAT;
        for (int id : List.of(
                client.send(api, 1, join(".?".repeat(3_000))),
                client.send(api, 1, join(null).setMemberEpoch(-1)))) {
            assertThat(((ConsumerGroupHeartbeatResponseData) client.receive(api, 1, id)).errorCode())
                    .isZero();
        }
    }
}
