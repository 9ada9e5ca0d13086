package io.kagami.cli.shell;

import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiMessage;

/** A client whose connections stay open when a command closes them, so that the next command need not authenticate again. Thread-safe. */
public final class RetainedClient implements ClusterClient {
    private final Supplier<ClusterClient> factory;
    private final Queue<CompletableFuture<?>> pending = new ConcurrentLinkedQueue<>();
    /** At most one connection per broker that a command has returned. */
    private final Map<Integer, Connection> idle = new ConcurrentHashMap<>();

    private volatile ClusterClient client;
    private volatile List<Node> brokers = List.of();

    public RetainedClient(Supplier<ClusterClient> factory) {
        this.factory = factory;
        this.client = factory.get();
    }

    /** Reconnects if a request is still unanswered, because later requests would wait behind it. Call it while no command runs. */
    public void dropAbandonedRequests() {
        boolean abandoned = pending.stream().anyMatch(request -> !request.isDone());
        pending.clear();
        if (abandoned) {
            List<Node> known = brokers();
            shutDown();
            client = factory.get();
            learn(known);
        }
    }

    /** The brokers that are known besides the bootstrap servers, which may be down by now. */
    public List<Node> brokers() {
        ClusterMetadata metadata = client.lastMetadata();
        return metadata == null ? brokers : List.copyOf(metadata.nodes().values());
    }

    /** Closes all connections. */
    public void shutDown() {
        idle.clear();
        client.close();
    }

    /** Does nothing: see {@link #shutDown}. */
    @Override
    public void close() {}

    @Override
    public CompletableFuture<ClusterMetadata> metadata(Collection<String> topics) {
        return track(client.metadata(topics));
    }

    @Override
    public ClusterMetadata lastMetadata() {
        return client.lastMetadata();
    }

    @Override
    public CompletableFuture<Reply> send(int nodeId, ApiMessage request, int versionMax) {
        return track(client.send(nodeId, request, versionMax));
    }

    @Override
    public CompletableFuture<Reply> sendToAny(ApiMessage request) {
        return track(client.sendToAny(request));
    }

    @Override
    public CompletableFuture<Connection> connect(int nodeId) {
        Connection retained = idle.remove(nodeId);
        if (retained != null && retained.open()) {
            return CompletableFuture.completedFuture(new Borrowed(nodeId, retained));
        }
        return track(client.connect(nodeId)).thenApply(connection -> new Borrowed(nodeId, connection));
    }

    @Override
    public void learn(Collection<Node> nodes) {
        brokers = List.copyOf(nodes);
        client.learn(nodes);
    }

    @Override
    public boolean knows(int nodeId) {
        return client.knows(nodeId);
    }

    @Override
    public CompletableFuture<Node> coordinator(byte keyType, String key) {
        return track(client.coordinator(keyType, key));
    }

    private <T> CompletableFuture<T> track(CompletableFuture<T> request) {
        pending.removeIf(CompletableFuture::isDone);
        pending.add(request);
        return request;
    }

    private final class Borrowed implements Connection {
        private final int nodeId;
        private final Connection connection;
        private final AtomicBoolean returned = new AtomicBoolean();
        /** Responses arrive in order, so the connection is idle once the last request has completed. */
        private volatile CompletableFuture<Reply> last;

        Borrowed(int nodeId, Connection connection) {
            this.nodeId = nodeId;
            this.connection = connection;
        }

        @Override
        public Node node() {
            return connection.node();
        }

        @Override
        public OptionalInt version(short apiKey) {
            return connection.version(apiKey);
        }

        @Override
        public CompletableFuture<Reply> send(ApiMessage request, int versionMax) {
            CompletableFuture<Reply> response = connection.send(request, versionMax);
            last = response;
            return response;
        }

        @Override
        public boolean open() {
            return !returned.get() && connection.open();
        }

        @Override
        public CompletableFuture<ConnectionClosed> closed() {
            return connection.closed();
        }

        @Override
        public void close() {
            if (returned.getAndSet(true)) {
                return;
            }
            CompletableFuture<Reply> response = last;
            boolean reusable = response == null || (response.isDone() && !response.isCompletedExceptionally());
            if (!reusable || idle.putIfAbsent(nodeId, connection) != null) {
                connection.close();
            }
        }
    }
}
