package io.kagami.broker.network.peer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.network.ConnectionLimits;
import io.kagami.broker.network.ConnectionRate;
import io.kagami.broker.network.RequestObserver;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.SocketOptions;
import io.kagami.broker.network.SocketServer;
import io.kagami.broker.network.api.ApiVersionsHandler;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.peer.ControllerChannel.Kind;
import io.kagami.broker.security.auth.BrokerSecurity;
import io.kagami.broker.security.quota.ClientQuotas;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.Messages;
import io.kagami.protocol.security.ServerTls;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;

/** The network side of a node on 127.0.0.1. Its inter-broker listener gives every request an empty response. */
final class TestNode implements AutoCloseable {
    /** A request that reached the inter-broker listener. */
    record Served(ApiMessage request, String principal, boolean broker) {}

    final AtomicReference<String> clusterId = new AtomicReference<>("c");
    final List<String> received = new CopyOnWriteArrayList<>();
    final List<Served> served = new CopyOnWriteArrayList<>();
    final ConnectionLimits limits = new ConnectionLimits(new ConnectionLimits.Limits(100, 100, Map.of()));
    final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    final ClusterNetwork network;
    final int brokerPort;

    private final int id;
    private final BrokerSecurity security;
    private final SocketServer server;
    private volatile ClusterState state = ClusterState.EMPTY;

    TestNode(Path dir, int id, String... settings) throws IOException {
        this.id = id;
        BrokerConfig config = BrokerConfigReader.parse(
                List.of(
                        "node.id=" + id,
                        "log.dirs=" + dir,
                        "audit.log.file=" + dir.resolve("audit-" + id),
                        "listeners=BROKER://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
                        "listener.security.protocol.map=BROKER:PLAINTEXT,CONTROLLER:PLAINTEXT",
                        "controller.listener.names=CONTROLLER",
                        String.join("\n", settings)),
                "server");
        security = new BrokerSecurity(config, () -> state, Map.of(), InstantSource.system(), meters);
        try {
            network = ClusterNetwork.start(
                    PeerConfig.of(config, security::tls),
                    security::openController,
                    clusterId::get,
                    () -> state.brokers());
        } catch (IOException | RuntimeException e) {
            security.close();
            throw e;
        }
        network.channel().receive(Kind.RAFT, message -> received.add(new String(message, UTF_8)));
        Handler limited = new ClientQuotas(this::handle, () -> state.security(), meters);
        server = new SocketServer(
                new SocketOptions(1 << 20, -1, -1, -1),
                limits,
                new ConnectionRate(Integer.MAX_VALUE),
                1,
                limited::handle,
                security::of,
                RequestObserver.NONE);
        server.expectBrokers(network::expectsPeers);
        brokerPort = server.bind("BROKER", "127.0.0.1", 0).getPort();
        server.start();
    }

    private CompletionStage<ApiMessage> handle(Request request, Session session) {
        if (request.api().key() == ApiTable.API_VERSIONS) {
            Handler versions = new ApiVersionsHandler(clusterId::get, id);
            return versions.handle(request, session)
                    .thenApply(response -> network.recognizePeer(request, session, response));
        }
        if (request.api().key() == PrivateApi.NODE_MESSAGES.key()) {
            return ClusterNetwork.refuseNodeMessages(request, session);
        }
        served.add(new Served(request.body(), session.principal(), session.isBroker()));
        return completedFuture(Messages.newResponse(request.api().key()));
    }

    /** Tells this node where a broker listens. */
    void register(int broker, int port) {
        Registration registration = new Registration(
                broker,
                new Uuid(1, broker),
                true,
                Map.of("BROKER", new Registration.Endpoint("127.0.0.1", port)),
                null,
                1,
                false,
                Registration.VERSION);
        apply(new BrokerRegistered(registration, -1));
    }

    synchronized void apply(ClusterRecord record) {
        state = state.apply(state.index() + 1, record).state();
    }

    /** Reloads the stores of both listeners now, as their timers would. */
    void reloadStores() {
        security.tls("BROKER").orElseThrow().reload(ServerTls.Peers.NONE, Instant.now());
        security.tls("CONTROLLER").orElseThrow().reload(ServerTls.Peers.NONE, Instant.now());
    }

    String address() {
        return network.controllerAddress();
    }

    ControllerChannel channel() {
        return network.channel();
    }

    void send(String address, String message) {
        channel().send(address, Kind.RAFT, message.getBytes(UTF_8));
    }

    @Override
    public void close() {
        network.close();
        server.close();
        security.close();
    }
}
