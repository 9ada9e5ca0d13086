package io.kagami.broker.network.peer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.metadata.core.QuotaEntity;
import io.kagami.broker.metadata.core.SecurityChange.CredentialsChanged;
import io.kagami.broker.metadata.core.SecurityChange.QuotasChanged;
import io.kagami.broker.network.ConnectionLimits;
import io.kagami.broker.network.peer.ControllerChannel.Kind;
import io.kagami.protocol.MirrorMessages.PollNodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.PollNodeMessagesResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.HostPort;
import io.kagami.protocol.client.NettyConnection;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.security.ScramCredentials;
import io.kagami.protocol.security.SecurityFault;
import io.micrometer.core.instrument.Counter;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterNetworkTest {
    private static final String AUTHORIZER =
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    @TempDir
    static Path dir;

    private final List<TestNode> nodes = new ArrayList<>();
    private final EventLoopGroup clients = Transports.newGroup(1, "test-client");

    /** One self-signed certificate is the key and the trust of all nodes. */
    @BeforeAll
    static void createKeyStore() throws IOException, InterruptedException {
        keyStore("node.p12", "-validity 90");
    }

    private static Path keyStore(String name, String validity) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-keystore",
                dir.resolve(name).toString()));
        command.addAll(List.of(validity.split(" ")));
        command.addAll(
                List.of("-genkeypair -keyalg EC -storepass secret -dname CN=node -ext san=ip:127.0.0.1".split(" ")));
        assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
        return dir.resolve(name);
    }

    @AfterEach
    void close() {
        nodes.forEach(TestNode::close);
        clients.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private TestNode node(int id, String... settings) throws IOException {
        TestNode node = new TestNode(dir, id, settings);
        nodes.add(node);
        return node;
    }

    private static String secured(String protocol) {
        return String.join(
                "\n",
                "listener.security.protocol.map=BROKER:" + protocol + ",CONTROLLER:" + protocol,
                "ssl.keystore.location=" + dir.resolve("node.p12"),
                "ssl.keystore.password=secret",
                "ssl.truststore.location=" + dir.resolve("node.p12"),
                "ssl.truststore.password=secret",
                protocol.equals("SSL")
                        ? "ssl.client.auth=required"
                        : "sasl.enabled.mechanisms=PLAIN\n" + login("hunter2"),
                AUTHORIZER,
                "super.users=User:node;User:CN=node");
    }

    private static String login(String password) {
        return "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=\"node\""
                + " password=\"" + password + "\" user_node=\"hunter2\";";
    }

    private static void await(BooleanSupplier condition) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(10))
                .until(condition::getAsBoolean);
    }

    private static String problemOfSending(TestNode sender, String address) {
        sender.send(address, "lost");
        await(() -> sender.channel().problem(address).isPresent());
        return sender.channel().problem(address).orElseThrow();
    }

    private static void sendUntilDelivered(TestNode sender, TestNode receiver) {
        await(() -> {
            sender.send(receiver.address(), "again");
            return receiver.received.contains("again")
                    && sender.channel().problems().isEmpty();
        });
    }

    private static CompletableFuture<ApiMessage> request(TestNode sender, int broker, String text) {
        return sender.network.peers().request(broker, describe(text)).toCompletableFuture();
    }

    private static ApiMessage describe(String group) {
        return new DescribeGroupsRequestData().setGroups(List.of(group));
    }

    private Connection client(String address) {
        Duration timeout = Duration.ofSeconds(30);
        return NettyConnection.connect(
                        new ClientOptions(List.of(address), "test", timeout, timeout, -1, 1 << 20),
                        HostPort.parse(address, -1),
                        clients)
                .join();
    }

    @ParameterizedTest
    @CsvSource({"PLAINTEXT,User:ANONYMOUS", "SSL,User:CN=node", "SASL_SSL,User:node", "SASL_PLAINTEXT,User:node"})
    void messagesAndRequestsArriveInOrder(String protocol, String principal) throws IOException {
        String settings = protocol.equals("PLAINTEXT") ? "" : secured(protocol);
        TestNode sender = node(1, settings);
        TestNode receiver = node(2, settings);
        List<String> texts = IntStream.range(0, 500).mapToObj(Integer::toString).toList();
        AtomicInteger largest = new AtomicInteger();
        receiver.channel().receive(Kind.HEARTBEAT, message -> largest.set(message.length));

        texts.forEach(text -> sender.send(receiver.address(), text));
        sender.channel().send(receiver.address(), Kind.HEARTBEAT, new byte[ControllerChannel.MESSAGE_BYTES_MAX]);
        await(() -> receiver.received.size() == texts.size() && largest.get() == ControllerChannel.MESSAGE_BYTES_MAX);
        assertThat(receiver.received).isEqualTo(texts);
        assertThat(sender.channel().problems()).isEmpty();

        sender.register(2, receiver.brokerPort);
        texts.stream().map(text -> request(sender, 2, text)).toList().forEach(CompletableFuture::join);
        assertThat(receiver.served)
                .isEqualTo(texts.stream()
                        .map(text -> new TestNode.Served(describe(text), principal, true))
                        .toList());
    }

    @ParameterizedTest
    @CsvSource({"SSL,keystore,damaged", "SSL,truststore,damaged", "SSL,keystore,expired", "SASL_SSL,keystore,deleted"})
    @Tag("full")
    void peersUseTheStoresThatTheListenersLastAccepted(String protocol, String store, String fault) throws Exception {
        Path own = Files.copy(dir.resolve("node.p12"), dir.resolve(protocol + store + fault));
        TestNode sender = node(1, secured(protocol), "ssl." + store + ".location=" + own);
        TestNode receiver = node(2, secured(protocol));
        switch (fault) {
            case "damaged" -> Files.writeString(own, "damaged");
            case "expired" -> Files.move(keyStore("expired.p12", "-startdate -3d -validity 1"), own, REPLACE_EXISTING);
            default -> Files.delete(own);
        }
        assertThatThrownBy(sender::reloadStores).isInstanceOf(SecurityFault.class);
        sendUntilDelivered(sender, receiver);
        sender.register(2, receiver.brokerPort);
        request(sender, 2, "g").join();
        assertThat(receiver.served).singleElement().matches(TestNode.Served::broker);
    }

    @Test
    @Tag("full")
    void peersUseARenewedStore() throws Exception {
        Path renewed = keyStore("renewed.p12", "-validity 2");
        Path own = Files.copy(dir.resolve("node.p12"), dir.resolve("own.p12"));
        String stores = "ssl.keystore.location=%1$s\nssl.truststore.location=%1$s";
        TestNode sender = node(1, secured("SSL"), stores.formatted(own));
        TestNode receiver = node(2, secured("SSL"), stores.formatted(renewed));
        problemOfSending(sender, receiver.address());
        Files.move(Files.copy(renewed, dir.resolve("staged.p12")), own, ATOMIC_MOVE);
        sendUntilDelivered(sender, receiver);
        assertThat(receiver.received).contains("again");
    }

    @Test
    void brokersLogInWithScramWhileTheQuorumUsesPlain() throws IOException {
        String scram = String.join(
                "\n",
                secured("SASL_PLAINTEXT"),
                "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512",
                "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512",
                "listener.name.broker.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule"
                        + " required username=\"replicator\" password=\"secret\";");
        TestNode sender = node(1, scram);
        TestNode receiver = node(2, scram);
        sendUntilDelivered(sender, receiver);
        sender.register(2, receiver.brokerPort);
        assertThatThrownBy(request(sender, 2, "g")::join).hasMessageContaining("that the user exists");
        receiver.apply(new CredentialsChanged(
                "replicator",
                Map.of("SCRAM-SHA-512", ScramCredentials.fromPassword("SCRAM-SHA-512", "secret", 4096)),
                "seed"));
        request(sender, 2, "g").join();
        assertThat(receiver.served).extracting(TestNode.Served::principal).containsExactly("User:replicator");
    }

    @Test
    void nodesLogInWithASignedToken() throws IOException, GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        KeyPair keys = generator.generateKeyPair();
        byte[] modulus = ((RSAPublicKey) keys.getPublic()).getModulus().toByteArray();
        Path jwks = Files.writeString(
                dir.resolve("jwks"),
                "{\"keys\":[{\"kty\":\"RSA\",\"kid\":\"k\",\"e\":\"AQAB\",\"n\":\"" + base64(modulus) + "\"}]}");
        String signed = base64("{\"alg\":\"RS256\",\"kid\":\"k\"}".getBytes(UTF_8)) + "."
                + base64("{\"sub\":\"node\",\"aud\":\"a\",\"iss\":\"i\",\"iat\":1,\"exp\":9000000000}".getBytes(UTF_8));
        Signature signature = Signature.getInstance("SHA256withRSA");
        signature.initSign(keys.getPrivate());
        signature.update(signed.getBytes(UTF_8));
        Path token = Files.writeString(dir.resolve("token"), signed + "." + base64(signature.sign()));
        String oauth = String.join(
                "\n",
                secured("SASL_PLAINTEXT"),
                "sasl.enabled.mechanisms=OAUTHBEARER",
                "sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
                "sasl.oauthbearer.jwks.endpoint.url=file:" + jwks,
                "sasl.oauthbearer.token.endpoint.url=file:" + token,
                "sasl.oauthbearer.expected.audience=a",
                "sasl.oauthbearer.expected.issuer=i");
        TestNode sender = node(1, oauth);
        TestNode receiver = node(2, oauth);
        sender.register(2, receiver.brokerPort);
        request(sender, 2, "g").join();
        assertThat(receiver.served).containsExactly(new TestNode.Served(describe("g"), "User:node", true));
        sendUntilDelivered(sender, receiver);
    }

    private static String base64(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    @Test
    void quotasThrottleClientsButNotBrokers() throws IOException {
        TestNode sender = node(1);
        TestNode receiver = node(2);
        receiver.apply(
                new QuotasChanged(new QuotaEntity(QuotaEntity.DEFAULT, null), Map.of("consumer_byte_rate", "1")));
        Counter throttled = receiver.meters
                .get("kagami.client.throttle")
                .tag("quota", "consumer_byte_rate")
                .counter();
        sender.register(2, receiver.brokerPort);
        sender.network
                .peers()
                .request(2, new FetchRequestData())
                .toCompletableFuture()
                .join();
        assertThat(throttled.count()).isZero();
        client("127.0.0.1:" + receiver.brokerPort)
                .send(new FetchRequestData())
                .join()
                .close();
        assertThat(throttled.count()).isPositive();
    }

    @Test
    void aWrongPasswordIsExplainedAndNotPrinted() throws IOException {
        TestNode sender = node(1, secured("SASL_SSL"), login("canary"));
        TestNode receiver = node(2, secured("SASL_SSL"));
        assertThat(problemOfSending(sender, receiver.address()))
                .contains(receiver.address(), "authentication failed", "sasl.jaas.config")
                .doesNotContain("canary");
        sender.register(2, receiver.brokerPort);
        assertThatThrownBy(request(sender, 2, "g")::join).hasMessageContaining("authentication failed");
        assertThat(receiver.received).isEmpty();
    }

    @Test
    void aPeerWithoutClusterActionIsRefusedAndTreatedAsAClient() throws IOException {
        TestNode sender = node(1, secured("SSL"));
        TestNode receiver = node(2, secured("SSL"), "super.users=User:other");
        assertThat(problemOfSending(sender, receiver.address())).contains("User:CN=node", "super.users");
        assertThat(receiver.received).isEmpty();
        sender.register(2, receiver.brokerPort);
        request(sender, 2, "g").join();
        assertThat(receiver.served).singleElement().matches(served -> !served.broker());
    }

    @Test
    void onlySuperUsersPassUntilTheAclsAreLoaded() throws IOException {
        TestNode sender = node(1);
        TestNode receiver = node(2, AUTHORIZER, "allow.everyone.if.no.acl.found=true");
        assertThat(problemOfSending(sender, receiver.address())).contains("User:ANONYMOUS", "super.users");
        receiver.network.serve((request, session) -> completedFuture(new DescribeQuorumResponseData()));
        sendUntilDelivered(sender, receiver);
    }

    @Test
    void anotherClusterGetsNothingButANodeWithoutAClusterIdDoes() throws IOException {
        TestNode sender = node(1);
        TestNode receiver = node(2);
        receiver.clusterId.set("other");
        assertThat(problemOfSending(sender, receiver.address())).contains("cluster other", "cluster c", "cluster.id");
        assertThat(sender.channel().foreignCluster(receiver.address())).contains("other");
        assertThat(receiver.received).isEmpty();

        sender.clusterId.set(null);
        sendUntilDelivered(sender, receiver);
        assertThat(sender.channel().foreignCluster(receiver.address())).isEmpty();
    }

    @Test
    void aBrokerMustBeTheExpectedNodeOfThisCluster() throws IOException {
        TestNode sender = node(1);
        TestNode receiver = node(2);
        assertThatThrownBy(request(sender, 2, "g")::join).hasMessageContaining("not registered");
        sender.register(3, receiver.brokerPort);
        assertThatThrownBy(request(sender, 3, "g")::join).hasMessageContaining("is not node 3 of cluster c");
        sender.register(2, receiver.brokerPort);
        receiver.clusterId.set("other");
        assertThatThrownBy(request(sender, 2, "g")::join).hasMessageContaining("is not node 2 of cluster c");
        assertThat(receiver.served).isEmpty();
    }

    @Test
    void bothKindsOfConnectionFollowARestartedPeer() throws IOException {
        TestNode sender = node(1);
        TestNode first = node(2);
        sendUntilDelivered(sender, first);
        sender.register(2, first.brokerPort);
        request(sender, 2, "g").join();
        nodes.remove(first);
        first.close();
        assertThat(problemOfSending(sender, first.address())).contains(first.address());

        TestNode second = node(2, "listeners=BROKER://127.0.0.1:0,CONTROLLER://" + first.address());
        sendUntilDelivered(sender, second);
        assertThat(second.received).doesNotContain("lost");
        sender.register(2, second.brokerPort);
        request(sender, 2, "g").join();
        assertThat(second.served).hasSize(1);
    }

    @Test
    @Tag("full")
    void aSilentPeerTimesOut() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThat(problemOfSending(node(1), "127.0.0.1:" + silent.getLocalPort()))
                    .contains("timed out");
        }
    }

    @Test
    void aBrokersListenerRefusesNodeMessages() throws IOException {
        TestNode receiver = node(2);
        assertThat(problemOfSending(node(1), "127.0.0.1:" + receiver.brokerPort))
                .contains("BROKER is not a controller listener");
        assertThat(problemOfSending(receiver, "no-port")).contains("is not host:port");
    }

    @Test
    void theControllerListenerServesOnlyTheQuorumApisAndOnlyOnceItHasTheirHandler() throws IOException {
        TestNode node = node(1);
        assertThatThrownBy(client(node.address()).send(new DescribeQuorumRequestData())::join)
                .hasMessageContaining("closed by the peer");
        node.network.serve((request, session) -> completedFuture(new DescribeQuorumResponseData()));
        assertThat(node(2).network
                        .requestController(node.address(), new DescribeQuorumRequestData())
                        .toCompletableFuture()
                        .join())
                .isInstanceOf(DescribeQuorumResponseData.class);
        assertThat(client(node.address()).version(ApiKeys.METADATA.id)).isEmpty();
    }

    @Test
    void brokersAreAdmittedAboveTheConnectionLimitAndDoNotCountTowardsIt() throws IOException {
        TestNode sender = node(1);
        TestNode receiver = node(2);
        String address = "127.0.0.1:" + receiver.brokerPort;
        sender.register(2, receiver.brokerPort);
        receiver.register(1, sender.brokerPort);
        receiver.register(2, receiver.brokerPort);
        receiver.limits.set(new ConnectionLimits.Limits(1, 1, Map.of()));

        request(sender, 2, "first broker").join();
        client(address).send(describe("client")).join().close();
        assertThatThrownBy(client(address).send(describe("refused"))::join).hasMessageContaining("closed by the peer");
        sender.network
                .peers()
                .connect(2)
                .thenCompose(connection -> connection.send(describe("second broker")))
                .toCompletableFuture()
                .join()
                .close();
        assertThat(receiver.served).extracting(TestNode.Served::broker).containsExactly(true, false, true);
    }

    @Test
    void anUnusableControllerListenerStopsOnlyANodeThatNeedsIt() throws IOException {
        String joining = "controller.quorum.bootstrap.servers=127.0.0.1:21999";
        String taken = "listeners=BROKER://127.0.0.1:0,CONTROLLER://" + node(1).address();
        assertThat(node(2, taken).address()).isEmpty();
        assertThatThrownBy(() -> node(3, taken, joining)).hasMessageContaining("the port is in use");

        String noLogin = secured("SASL_SSL").replace("username=", "user_other=");
        assertThat(node(4, noLogin).address()).isEmpty();
        assertThatThrownBy(() -> node(5, noLogin, joining))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContainingAll("cannot log in to other nodes", "username");
    }

    private TestNode pollingNode(TestNode controller, String... settings) throws IOException {
        return node(
                8,
                String.join("\n", settings),
                "process.roles=broker",
                "listeners=BROKER://127.0.0.1:0",
                "controller.quorum.bootstrap.servers=" + controller.address());
    }

    @ParameterizedTest
    @CsvSource({"PLAINTEXT", "SSL", "SASL_SSL"})
    @Tag("full")
    void aBrokerWithoutAControllerListenerReceivesFromTheNodesThatItContacts(String protocol) throws IOException {
        String settings = protocol.equals("PLAINTEXT") ? "" : secured(protocol);
        TestNode controller = node(1, settings);
        TestNode broker = pollingNode(controller, settings);
        await(() -> {
            broker.send(controller.address(), "request");
            controller.send(broker.address(), "response");
            return controller.received.contains("request") && broker.received.contains("response");
        });
        AtomicInteger largest = new AtomicInteger();
        broker.channel().receive(Kind.HUNG_DISKS, message -> largest.set(message.length));
        controller.channel().send(broker.address(), Kind.HUNG_DISKS, new byte[ControllerChannel.MESSAGE_BYTES_MAX]);
        await(() -> largest.get() == ControllerChannel.MESSAGE_BYTES_MAX);
        assertThat(broker.channel().problems()).isEmpty();
        assertThat(controller.channel().problems()).isEmpty();
    }

    private Errors errorOfPoll(TestNode node, String clusterId, String mailbox) {
        try (Connection connection = client(node.address());
                Reply reply = connection
                        .send(PrivateMessages.request(
                                PrivateApi.POLL_NODE_MESSAGES, new PollNodeMessagesRequest(clusterId, mailbox, 0)))
                        .join()) {
            return Errors.forCode(((PollNodeMessagesResponse) ((PrivateMessage) reply.body()).body()).errorCode());
        }
    }

    @Test
    void onlyANodeOfTheClusterPollsAMailbox() throws IOException {
        TestNode open = node(1);
        String mailbox = Mailboxes.newAddress();
        assertThat(errorOfPoll(open, "c", mailbox)).isEqualTo(Errors.NONE);
        assertThat(errorOfPoll(open, "other", mailbox)).isEqualTo(Errors.INCONSISTENT_CLUSTER_ID);
        assertThat(errorOfPoll(open, "c", mailbox.repeat(10))).isEqualTo(Errors.INVALID_REQUEST);
        assertThat(errorOfPoll(node(2, AUTHORIZER), "c", mailbox)).isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);
    }
}
