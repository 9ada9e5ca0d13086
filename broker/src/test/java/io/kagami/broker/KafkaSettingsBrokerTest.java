package io.kagami.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.kagami.broker.config.BrokerConfigReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Settings and filters that must act as in Kafka, against a broker in this process. */
class KafkaSettingsBrokerTest {
    @TempDir
    Path dir;

    @AutoClose
    private Broker broker;

    @AutoClose
    private RawClient client;

    private void start(String setting) throws IOException {
        List<String> config = List.of(
                "log.dirs=" + dir,
                "listeners=PLAINTEXT://127.0.0.1:0",
                "metrics.listener=",
                "transaction.state.log.num.partitions=1",
                setting);
        broker = Broker.start(
                BrokerConfigReader.parse(config, "test.properties"), InstantSource.system(), (what, failure) -> {
                    throw new AssertionError(what, failure);
                });
        client = new RawClient(broker.addresses().get("PLAINTEXT"));
    }

    @ParameterizedTest
    @CsvSource({"'classic,streams', true, false", "'CLASSIC, consumer, share', false, true"})
    void aGroupProtocolThatIsTurnedOffIsRefused(String protocols, boolean consumerRefused, boolean streamsRefused)
            throws IOException {
        start("group.coordinator.rebalance.protocols=" + protocols);

        List<Short> consumer = List.of(
                ((ConsumerGroupHeartbeatResponseData) client.call(1, new ConsumerGroupHeartbeatRequestData()))
                        .errorCode(),
                ((ConsumerGroupDescribeResponseData)
                                client.call(1, new ConsumerGroupDescribeRequestData().setGroupIds(List.of("g"))))
                        .groups()
                        .getFirst()
                        .errorCode());
        List<Short> streams = List.of(
                ((StreamsGroupHeartbeatResponseData) client.call(0, new StreamsGroupHeartbeatRequestData()))
                        .errorCode(),
                ((StreamsGroupDescribeResponseData)
                                client.call(0, new StreamsGroupDescribeRequestData().setGroupIds(List.of("g"))))
                        .groups()
                        .getFirst()
                        .errorCode());

        assertThat(consumer)
                .map(code -> code == Errors.UNSUPPORTED_VERSION.code())
                .containsOnly(consumerRefused);
        assertThat(streams)
                .map(code -> code == Errors.UNSUPPORTED_VERSION.code())
                .containsOnly(streamsRefused);
    }

    @Test
    void aShortExpirationOfTransactionalIdsDoesNotWaitForTheHourlyCheck() throws IOException {
        start("transactional.id.expiration.ms=200");
        await().until(() -> {
            client.call(3, new FindCoordinatorRequestData().setKey("tx").setKeyType((byte) 1));
            InitProducerIdRequestData init =
                    new InitProducerIdRequestData().setTransactionalId("tx").setTransactionTimeoutMs(10_000);
            return ((InitProducerIdResponseData) client.call(4, init)).errorCode() == 0;
        });

        await().untilAsserted(() -> assertThat(
                        ((ListTransactionsResponseData) client.call(2, new ListTransactionsRequestData()))
                                .transactionStates())
                .isEmpty());
    }

    private Errors setQuota(String type, String name, String key, double value) throws IOException {
        EntryData entry = new EntryData()
                .setEntity(List.of(new EntityData().setEntityType(type).setEntityName(name)))
                .setOps(List.of(new OpData().setKey(key).setValue(value)));
        var response = (AlterClientQuotasResponseData)
                client.call(1, new AlterClientQuotasRequestData().setEntries(List.of(entry)));
        return Errors.forCode(response.entries().getFirst().errorCode());
    }

    @ParameterizedTest
    @CsvSource({
        "ip, localhost, connection_creation_rate, 1",
        "ip, 192.0.2.1, connection_creation_rate, 0.5",
        "ip, 192.0.2.1, producer_byte_rate, 1",
        "user, app, connection_creation_rate, 1"
    })
    void aQuotaThatWouldHaveNoEffectIsRefused(String type, String name, String key, double value) throws IOException {
        start("");
        assertThat(setQuota(type, name, key, value)).isEqualTo(Errors.INVALID_REQUEST);
    }

    @Test
    void theQuotaOfAnAddressClosesItsSurplusConnectionsAlsoAfterARestart() throws IOException {
        start("");
        assertThat(setQuota("ip", "127.0.0.1", "connection_creation_rate", 1)).isEqualTo(Errors.NONE);
        client.close();
        broker.close();
        start("");

        int served = 0;
        for (int i = 0; i < 100; i++) {
            try (RawClient another = new RawClient(broker.addresses().get("PLAINTEXT"))) {
                served += catchThrowable(() -> another.call(9, new MetadataRequestData())) == null ? 1 : 0;
            }
        }

        assertThat(served).isBetween(9, 50);
    }

    private CreateTopicsResponseData create(int version, String name, int partitions) throws IOException {
        CreateTopicsRequestData request = new CreateTopicsRequestData();
        request.topics()
                .add(new CreatableTopic()
                        .setName(name)
                        .setNumPartitions(partitions)
                        .setReplicationFactor((short) 1));
        return (CreateTopicsResponseData) client.call(version, request);
    }

    @Test
    void aClientThatHasUsedUpItsMutationsIsRefusedAndAnOldOneIsPaused() throws IOException {
        start("");
        assertThat(setQuota("client-id", null, "controller_mutation_rate", 0.5)).isEqualTo(Errors.NONE);

        assertThat(create(7, "a", 3).topics().find("a").errorCode()).isZero();
        assertThat(create(7, "a", 30).topics().find("a").errorCode()).isEqualTo(Errors.TOPIC_ALREADY_EXISTS.code());
        var deleted =
                (DeleteTopicsResponseData) client.call(5, new DeleteTopicsRequestData().setTopicNames(List.of("a")));
        assertThat(deleted.responses().find("a").errorCode()).isZero();

        CreateTopicsResponseData refused = create(7, "b", 1);
        assertThat(refused.topics().find("b").errorCode()).isEqualTo(Errors.THROTTLING_QUOTA_EXCEEDED.code());
        assertThat(refused.throttleTimeMs()).isBetween(1, 2_000);
        CreateTopicsResponseData old = create(5, "b", 20);
        assertThat(old.topics().find("b").errorCode()).isZero();
        assertThat(old.throttleTimeMs()).isBetween(30_000, 42_000);
    }

    @ParameterizedTest
    @CsvSource({"ip, INVALID_REQUEST", "client-id, NONE"})
    void aQuotaFilterCannotHaveAnAddressBesideAUser(String type, Errors expected) throws IOException {
        start("");
        DescribeClientQuotasRequestData request = new DescribeClientQuotasRequestData()
                .setComponents(List.of(
                        new ComponentData().setEntityType("user").setMatch("a"),
                        new ComponentData().setEntityType(type).setMatch("b")));

        assertThat(((DescribeClientQuotasResponseData) client.call(1, request)).errorCode())
                .isEqualTo(expected.code());
    }
}
