package io.kagami.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kagami.broker.config.BrokerConfigReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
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
