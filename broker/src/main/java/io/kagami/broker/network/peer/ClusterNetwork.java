package io.kagami.broker.network.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.config.BrokerConfig.Listener;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.network.ConnectionSecurity;
import io.kagami.broker.network.ErrorResponses;
import io.kagami.broker.network.RequestObserver;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.SocketOptions;
import io.kagami.broker.network.SocketServer;
import io.kagami.protocol.Request;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.SecurityFault;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The network between the nodes: the controller listener with its channel, and the connections to other brokers. The controller listener has
 * its own thread, so that client traffic delays neither elections nor heartbeats. Without that listener nothing is started before its first use.
 */
public final class ClusterNetwork implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterNetwork.class);
    private static final int REQUEST_BYTES_MAX = ControllerChannel.MESSAGE_BYTES_MAX + (64 << 10);
    private static final long IDLE_MS = TimeUnit.MINUTES.toMillis(10);

    private final PeerSettings settings;
    private final Supplier<Brokers> brokers;
    private final NettyPeers peers;
    private final NettyControllerChannel channel;
    private final ControllerApis apis;
    private SocketServer server;
    private String controllerAddress = "";
    private volatile long recoveryIndex;

    private ClusterNetwork(PeerSettings settings, Supplier<String> clusterId, Supplier<Brokers> brokers) {
        this.settings = settings;
        this.brokers = brokers;
        this.peers = new NettyPeers(settings, clusterId, brokers, () -> recoveryIndex);
        this.channel = new NettyControllerChannel(settings, clusterId);
        this.apis = new ControllerApis(settings, clusterId, channel);
    }

    /**
     * Opens the controller listener, which needs no metadata. A standalone node that cannot open it logs a warning and runs without it.
     *
     * @param security loads the TLS and SASL settings of the controller listener, for a maximum request size
     * @param clusterId null while it is unknown
     * @throws IOException if the controller listener cannot be bound
     * @throws ConfigFault if its certificates or this node's credentials are unusable
     */
    public static ClusterNetwork start(
            PeerSettings settings,
            IntFunction<ConnectionSecurity> security,
            Supplier<String> clusterId,
            Supplier<Brokers> brokers)
            throws IOException {
        ClusterNetwork network = new ClusterNetwork(settings, clusterId, brokers);
        if (settings.polls()) {
            checkLogin("of the controllers", settings.controllerLogin());
            checkLogin(settings.interBrokerListener(), settings.interBrokerLogin());
        } else if (settings.controllerListener() != null) {
            try {
                network.listen(settings.controllerListener(), security.apply(REQUEST_BYTES_MAX));
            } catch (IOException | ConfigFault e) {
                if (!settings.standalone()) {
                    throw e;
                }
                LOG.warn("{}. The controller listener is not opened, so no other node can join", e.getMessage());
            }
        }
        return network;
    }

    private void listen(Listener listener, ConnectionSecurity security) throws IOException {
        checkLogin(listener.name(), settings.controllerLogin());
        checkLogin(settings.interBrokerListener(), settings.interBrokerLogin());
        SocketServer opened = SocketServer.dedicated(
                "controller",
                new SocketOptions(REQUEST_BYTES_MAX, IDLE_MS, -1, -1),
                apis::handle,
                security,
                RequestObserver.NONE);
        try {
            int port = opened.bind(
                            listener.name(),
                            listener.address().host(),
                            listener.address().port())
                    .getPort();
            opened.start();
            controllerAddress = settings.controllerAddress().replaceFirst(":0$", ":" + port);
        } catch (IOException | RuntimeException e) {
            opened.close();
            throw e;
        }
        server = opened;
        LOG.info("Controller listener {} is open, advertised as {}", listener, controllerAddress);
    }

    static void checkLogin(String listener, ClientSecurity login) {
        try {
            login.prepare();
        } catch (SecurityFault e) {
            throw new ConfigFault(
                    "listener " + listener + ": this node cannot log in to other nodes: " + e.getMessage(), e);
        }
    }

    /** Sets the metadata index of the cluster's last recovery, or 0. It cannot change while a node runs. */
    public void recoveredAt(long index) {
        recoveryIndex = index;
    }

    public Peers peers() {
        return peers;
    }

    public ControllerChannel channel() {
        return channel;
    }

    /** Where other nodes send their messages: the advertised "host:port" of the controller listener, a mailbox, or "" if they cannot. */
    public String controllerAddress() {
        return channel.ownMailbox().orElse(controllerAddress);
    }

    /**
     * Adds DescribeQuorum, DescribeCluster, AddRaftVoter, RemoveRaftVoter, StartScrub, DescribeScrub and DescribeNodeVersions to the controller listener. Call it when the ACLs are loaded.
     *
     * @param handler authorizes and handles those requests
     */
    public void serve(BiFunction<Request, Session, CompletionStage<ApiMessage>> handler) {
        apis.serve(handler);
    }

    /** Sends one of the requests of {@link #serve} to a controller listener. This also reaches a node that is not a broker. */
    public CompletionStage<ApiMessage> requestController(String address, ApiMessage request) {
        return channel.request(address, request);
    }

    /** Opens a connection to a controller listener, which the caller closes. */
    public CompletionStage<? extends Connection> connectController(String address) {
        return channel.connect(address);
    }

    /**
     * Logs in to this node's own controller listener as its peers do, and completes with the reason if that is rejected. Raft responses arrive
     * there, so a wrong certificate otherwise looks like a lost quorum.
     */
    public CompletionStage<Optional<String>> checkOwnLogin() {
        if (server == null || settings.controllerLogin().equals(ClientSecurity.PLAINTEXT)) {
            return completedFuture(Optional.empty());
        }
        return NodeProbe.probe(channel, null, controllerAddress)
                .thenApply(result -> result.outcome() == NodeProbe.Outcome.REJECTED
                        ? Optional.of(result.detail())
                        : Optional.empty());
    }

    /** Whether other brokers connect to this listener. A single node has no peers to exempt from its connection limits. */
    public boolean expectsPeers(String listener) {
        return listener.equals(settings.interBrokerListener()) && !brokers.get().singleNode();
    }

    /** Follows an ApiVersions exchange on a broker's listener, and exempts another broker from connection limits and quotas. */
    public ApiMessage recognizePeer(Request request, Session session, ApiMessage response) {
        if (PeerHandshake.crossesRecovery(request, recoveryIndex)) {
            return new ApiVersionsResponseData().setErrorCode(Errors.INCONSISTENT_CLUSTER_ID.code());
        }
        if (session.listener().equals(settings.interBrokerListener())
                && PeerHandshake.proves(request, response, session)) {
            session.recognizeAsBroker();
        }
        return response;
    }

    /** The handler of NodeMessages and PollNodeMessages on a broker's listeners. */
    public static CompletionStage<ApiMessage> refuseNodeMessages(Request request, Session session) {
        return completedFuture(ErrorResponses.of(
                request,
                Errors.INVALID_REQUEST,
                "listener " + session.listener() + " is not a controller listener; controller.quorum.voters and"
                        + " controller.quorum.bootstrap.servers must list the ports of controller listeners"));
    }

    @Override
    public void close() {
        peers.close();
        channel.close();
        if (server != null) {
            server.close();
        }
    }
}
