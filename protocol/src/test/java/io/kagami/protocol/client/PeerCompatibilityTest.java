package io.kagami.protocol.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.ApiTable;
import io.kagami.protocol.ApiVersionsAnswer;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.Request;
import io.kagami.protocol.Transports;
import io.kagami.protocol.security.ClientSecurity;
import io.netty.channel.EventLoopGroup;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The client against peers that differ from a current Apache Kafka broker. */
class PeerCompatibilityTest {
    private static EventLoopGroup group;

    @BeforeAll
    static void start() {
        group = Transports.newGroup(1, "peer-test");
    }

    @AfterAll
    static void stop() throws InterruptedException {
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    }

    private static ClientOptions options(FakeBroker broker) {
        return new ClientOptions(
                List.of(broker.address()),
                "t",
                Duration.ofSeconds(30),
                Duration.ofSeconds(30),
                -1,
                1 << 20,
                Duration.ZERO,
                AdvertisedHosts.ANY,
                ClientSecurity.PLAINTEXT,
                Duration.ofMillis(100));
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(60, TimeUnit.SECONDS);
    }

    private static NettyConnection connect(FakeBroker broker) throws Exception {
        return get(NettyConnection.connect(options(broker), broker.node(1), group));
    }

    private static ApiVersionsResponseData versions(Request request) {
        return ApiVersionsAnswer.build(request.version(), (ApiVersionsRequestData) request.body(), "c", 1);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "this release, true, true, 10014, true, 1",
        "a vendor with some of the keys, false, false, 10007, false, 1",
        "a vendor with all of the keys, false, false, 10013, false, 1"
    })
    void privateApisAreUsedOnlyWithKagami(
            String peer, boolean namesItself, boolean hidesKeys, short lastKey, boolean kagami, int requests)
            throws Exception {
        AtomicInteger seen = new AtomicInteger();
        Function<Request, ApiMessage> respond = request -> {
            seen.incrementAndGet();
            ApiVersionsResponseData response = versions(request);
            if (!namesItself) {
                response.supportedFeatures().clear();
            }
            response.apiKeys().removeIf(api -> PrivateApi.find(api.apiKey()) != null);
            for (short key = 10000; key <= lastKey && (!hidesKeys || request.version() >= 3); key++) {
                response.apiKeys().add(new ApiVersionsResponseData.ApiVersion().setApiKey(key));
            }
            return response;
        };
        try (FakeBroker broker = FakeBroker.start(group, Map.of(ApiTable.API_VERSIONS, respond));
                NettyConnection connection = connect(broker)) {
            assertThat(connection
                            .version(PrivateApi.DESCRIBE_CLUSTER_MIRRORS.key())
                            .isPresent())
                    .as(peer)
                    .isEqualTo(kagami);
            assertThat(connection.version(ApiTable.FETCH)).isPresent();
            assertThat(seen).hasValue(requests);
        }
    }

    @Test
    void aMalformedVersionRefusalAndTrailingBytesAreTolerated() throws Exception {
        String refusal = "0023" + "02" + "001200000002" + "00000000";
        String fetchUpTo11 = "0000" + "00000001" + "00010000000b" + "ff";
        try (FakeBroker broker = FakeBroker.raw(group, (ctx, frame) -> {
                    byte[] body = HexFormat.of().parseHex(frame.getShort(2) == 0 ? fetchUpTo11 : refusal);
                    ctx.writeAndFlush(ctx.alloc()
                            .buffer()
                            .writeInt(body.length + 4)
                            .writeInt(frame.getInt(4))
                            .writeBytes(body));
                });
                NettyConnection connection = connect(broker)) {
            assertThat(connection.version(ApiTable.FETCH)).hasValue(11);
        }
    }

    @Test
    void aSilentAddressDoesNotKeepTheNextFromBeingTried() throws Exception {
        AtomicInteger seen = new AtomicInteger();
        HostAddresses twice = new HostAddresses(
                host -> new InetAddress[] {InetAddress.getAllByName(host)[0], InetAddress.getAllByName(host)[0]});
        try (FakeBroker broker = FakeBroker.start(
                        group,
                        Map.of(
                                ApiTable.API_VERSIONS,
                                request -> seen.incrementAndGet() == 1 ? null : versions(request)));
                NettyConnection connection =
                        get(new Connecting(options(broker), broker.node(1), group, twice).start())) {
            assertThat(connection.open()).isTrue();
            assertThat(seen).hasValue(2);
        }
    }

    @Test
    void theAddressThatRespondedComesFirstNextTime() throws Exception {
        InetAddress first = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        InetAddress second = InetAddress.getByAddress(new byte[] {127, 0, 0, 2});
        HostAddresses addresses = new HostAddresses(host -> new InetAddress[] {first, second});
        assertThat(addresses.resolve("h")).containsExactly(first, second);
        addresses.responded(second);
        assertThat(addresses.resolve("h")).containsExactly(second, first);
    }

    @Test
    void closingAHealthyConnectionCausesNoBackoff() throws Exception {
        try (FakeBroker broker = FakeBroker.start(group, Map.of())) {
            BrokerLine line = new BrokerLine(broker.node(1), options(broker), group, new OwnCluster(null), () -> {});
            for (int i = 0; i < 5; i++) {
                NettyConnection connection = get(line.open());
                connection.close();
                get(connection.closed());
                assertThat(group.submit(line::waitNanos).get()).isZero();
            }
        }
    }

    @Test
    void aFetchHasItsOwnTimeoutWhichCountsAsAFailure() throws Exception {
        try (FakeBroker broker = FakeBroker.start(group, Map.of())) {
            NettyConnection connection = connect(broker);
            assertThatThrownBy(() -> get(connection.send(new FetchRequestData())))
                    .hasMessageContaining("no response to Fetch within 100 ms");
            connection.close();
            assertThat(connection.released()).isFalse();
        }
    }

    @Test
    void rebootstrapRequiredClosesAllConnectionsAndReturnsToTheBootstrapServers() throws Exception {
        try (FakeBroker retired = FakeBroker.start(
                        group,
                        Map.of(
                                MetadataExchange.KEY,
                                request ->
                                        new MetadataResponseData().setErrorCode(Errors.REBOOTSTRAP_REQUIRED.code())));
                FakeBroker bootstrap = FakeBroker.start(
                        group, Map.of(MetadataExchange.KEY, request -> new MetadataResponseData().setClusterId("c")));
                NettyClusterClient client = new NettyClusterClient(options(bootstrap), group)) {
            client.learn(List.of(retired.node(7)));
            // An open shared connection makes the retired broker the first choice.
            get(client.send(7, new ApiVersionsRequestData(), 0)).close();
            Connection own = get(client.connect(7));
            assertThat(get(client.metadata(List.of())).clusterId()).isEqualTo("c");
            assertThat(client.knows(7)).isFalse();
            assertThat(get(own.closed())).hasMessageContaining("closed locally");
        }
    }

    @Test
    void leaderEpochsAreReliableFromMetadataVersion9() {
        assertThat(MetadataExchange.read(new MetadataResponseData(), null, 8).reliableEpochs())
                .isFalse();
        assertThat(MetadataExchange.read(new MetadataResponseData(), null, 9).reliableEpochs())
                .isTrue();
    }

    @Test
    void onlyRequestedTopicsCountTowardsThePartitionLimit() {
        MetadataResponseData response = new MetadataResponseData();
        response.topics()
                .add(new MetadataResponseTopic()
                        .setName("huge")
                        .setPartitions(Collections.nCopies(200_001, new MetadataResponsePartition())));
        response.topics().add(new MetadataResponseTopic().setName("small"));
        assertThat(MetadataExchange.read(response, List.of("small"), 3).topics())
                .containsOnlyKeys("small");
        assertThatThrownBy(() -> MetadataExchange.read(response, null, 13))
                .isInstanceOf(UnusableListing.class)
                .hasMessageContaining("use topic names");
    }
}
