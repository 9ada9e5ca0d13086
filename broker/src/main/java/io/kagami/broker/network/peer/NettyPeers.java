package io.kagami.broker.network.peer;

import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.Registration.Endpoint;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.AdvertisedHosts;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.NettyConnection;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.platform.Platform;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiMessage;

/** Connects to the inter-broker listeners at the addresses that the brokers have registered. */
final class NettyPeers implements Peers, AutoCloseable {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

    /** Below the default of connections.max.idle.ms, so that a request does not race with the peer's close. */
    private static final Duration IDLE = Duration.ofMinutes(9);

    /** For the partition entries of a Fetch response. */
    private static final int FRAME_OVERHEAD_BYTES = 16 << 20;

    private static final int THREADS_MAX = 4;

    private record Route(int broker, short apiKey) {}

    private final String listener;
    private final ClientOptions options;
    private final Supplier<String> clusterId;
    private final Supplier<Brokers> brokers;
    private final LongSupplier recoveryIndex;
    private final LazyEventLoops loops =
            new LazyEventLoops(Math.min(THREADS_MAX, Platform.current().processors()), "peer-client");
    private final LazyEventLoops fetcherLoops =
            new LazyEventLoops(Math.min(THREADS_MAX, Platform.current().processors()), "replica-fetcher");
    private final Map<Route, SharedConnection> shared = new ConcurrentHashMap<>();

    NettyPeers(
            PeerSettings settings, Supplier<String> clusterId, Supplier<Brokers> brokers, LongSupplier recoveryIndex) {
        this.listener = settings.interBrokerListener();
        this.clusterId = clusterId;
        this.brokers = brokers;
        this.recoveryIndex = recoveryIndex;
        this.options = new ClientOptions(
                List.of(),
                "kagami-broker-" + settings.nodeId(),
                REQUEST_TIMEOUT,
                CONNECT_TIMEOUT,
                -1,
                (int) Math.min(Integer.MAX_VALUE, (long) settings.batchBytesMax() + FRAME_OVERHEAD_BYTES),
                IDLE,
                AdvertisedHosts.ANY,
                settings.interBrokerLogin(),
                REQUEST_TIMEOUT.plusMillis(settings.fetchWaitMaxMs()));
    }

    @Override
    public CompletableFuture<Connection> connect(int broker) {
        return connect(broker, loops);
    }

    @Override
    public CompletableFuture<Connection> connectFetcher(int broker) {
        return connect(broker, fetcherLoops);
    }

    private CompletableFuture<Connection> connect(int broker, LazyEventLoops threads) {
        Brokers registered = brokers.get();
        if (!registered.isBroker(broker)) {
            return failed(broker, "it is not registered");
        }
        Optional<Endpoint> endpoint =
                registered.node(broker).orElseThrow().registration().endpoints().entrySet().stream()
                        .filter(each -> each.getKey().equalsIgnoreCase(listener))
                        .map(Map.Entry::getValue)
                        .findFirst();
        if (endpoint.isEmpty()) {
            return failed(
                    broker,
                    "it has no listener " + listener + "; set the same inter.broker.listener.name on all brokers");
        }
        Node node = new Node(broker, endpoint.get().host(), endpoint.get().port());
        try {
            return NettyConnection.connect(options, node, threads.get())
                    .thenCompose(
                            connection -> PeerHandshake.verify(connection, clusterId.get(), recoveryIndex.getAsLong()));
        } catch (RejectedExecutionException e) {
            return failed(broker, e.getMessage());
        }
    }

    private static CompletableFuture<Connection> failed(int broker, String reason) {
        return CompletableFuture.failedFuture(
                new ConnectionClosed("no connection to broker " + broker + ": " + reason, null));
    }

    @Override
    public CompletionStage<ApiMessage> request(int broker, ApiMessage request) {
        return shared.computeIfAbsent(new Route(broker, request.apiKey()), route -> new SharedConnection(broker))
                .send(request);
    }

    @Override
    public void close() {
        loops.close();
        fetcherLoops.close();
        options.security().logOut();
    }

    /** The connection of one API to one broker. It is replaced when it has failed or the broker has registered again. */
    private final class SharedConnection {
        private final int broker;
        private long brokerEpoch;
        private CompletableFuture<Connection> connection;

        /** Completes when all earlier requests have been sent, which keeps those that wait for the connection in order. */
        private CompletableFuture<Connection> tail;

        SharedConnection(int broker) {
            this.broker = broker;
        }

        CompletableFuture<ApiMessage> send(ApiMessage request) {
            CompletableFuture<ApiMessage> response = new CompletableFuture<>();
            CompletableFuture<Void> released = new CompletableFuture<>();
            synchronized (this) {
                long epoch = brokers.get().epoch(broker);
                if (connection == null || epoch != brokerEpoch || hasFailed()) {
                    if (tail != null) {
                        after(released, tail).thenAccept(Connection::close);
                    }
                    brokerEpoch = epoch;
                    connection = connect(broker);
                    tail = connection;
                }
                tail = after(released, tail).whenComplete((open, failure) -> {
                    if (failure == null) {
                        open.send(request).whenComplete((reply, lost) -> complete(response, reply, lost));
                    } else {
                        complete(response, null, failure);
                    }
                });
            }
            // Closing and sending can fail other requests, whose callbacks must not run under the lock.
            released.complete(null);
            return response;
        }

        private boolean hasFailed() {
            return connection.isDone()
                    && (connection.isCompletedExceptionally()
                            || !connection.join().open());
        }
    }

    private static CompletableFuture<Connection> after(
            CompletableFuture<Void> released, CompletableFuture<Connection> connection) {
        return released.thenCombine(connection, (nothing, open) -> open);
    }

    private static void complete(CompletableFuture<ApiMessage> response, Reply reply, Throwable failure) {
        if (failure != null) {
            response.completeExceptionally(Causes.of(failure));
            return;
        }
        try (reply) {
            response.complete(reply.body());
        }
    }
}
