package io.kagami.mirror.source.prefix;

import io.kagami.mirror.core.TopicPrefix;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.security.ClientName;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** A source whose topics appear to have the mirror's prefix. It sends only the requests that {@link PrefixedMessages} translates. Thread-safe. */
public final class PrefixedClient implements ClusterClient {
    private record Translated(ClusterMetadata original, ClusterMetadata local) {}

    private final ClusterClient source;
    private final TopicPrefix prefix;
    private final PrefixedMessages messages;
    private volatile Translated last = new Translated(null, null);

    private PrefixedClient(ClusterClient source, TopicPrefix prefix) {
        this.source = source;
        this.prefix = prefix;
        this.messages = new PrefixedMessages(prefix);
    }

    /** Without a prefix, this is the client itself. */
    public static ClusterClient wrap(ClusterClient source, TopicPrefix prefix) {
        return prefix.isEmpty() ? source : new PrefixedClient(source, prefix);
    }

    @Override
    public CompletableFuture<ClusterMetadata> metadata(Collection<String> topics) {
        List<String> requested = topics == null ? List.of() : List.copyOf(topics);
        List<String> onSource = topics == null
                ? null
                : requested.stream()
                        .flatMap(name -> prefix.toSource(name).stream())
                        .toList();
        return map(
                source.metadata(onSource),
                metadata -> topics == null ? cached(metadata) : toLocal(metadata, requested),
                unused -> {});
    }

    private ClusterMetadata toLocal(ClusterMetadata metadata, List<String> requested) {
        Map<String, ClusterMetadata.Topic> topics = new LinkedHashMap<>();
        for (ClusterMetadata.Topic topic : metadata.topics().values()) {
            String name = prefix.toLocal(topic.name());
            topics.put(
                    name,
                    new ClusterMetadata.Topic(
                            name, topic.topicId(), topic.internal(), topic.errorCode(), topic.partitions()));
        }
        requested.stream()
                .filter(name -> prefix.toSource(name).isEmpty())
                .forEach(name -> topics.put(
                        name,
                        new ClusterMetadata.Topic(
                                name, Uuid.ZERO_UUID, false, Errors.UNKNOWN_TOPIC_OR_PARTITION.code(), List.of())));
        return new ClusterMetadata(
                metadata.clusterId(),
                metadata.controllerId(),
                metadata.nodes(),
                Collections.unmodifiableMap(topics),
                metadata.reliableEpochs());
    }

    @Override
    public ClusterMetadata lastMetadata() {
        return cached(source.lastMetadata());
    }

    @SuppressWarnings("ReferenceEquality") // A comparison of the contents would cost as much as the translation.
    private ClusterMetadata cached(ClusterMetadata original) {
        Translated known = last;
        if (original != known.original()) {
            known = new Translated(original, toLocal(original, List.of()));
            last = known;
        }
        return known.local();
    }

    @Override
    public CompletableFuture<Reply> send(int nodeId, ApiMessage request, int versionMax) {
        return exchange(request, translated -> source.send(nodeId, translated, versionMax));
    }

    @Override
    public CompletableFuture<Reply> sendToAny(ApiMessage request) {
        return exchange(request, source::sendToAny);
    }

    private CompletableFuture<Reply> exchange(ApiMessage request, Function<ApiMessage, CompletableFuture<Reply>> send) {
        Optional<ApiMessage> translated = messages.toSource(request);
        if (translated.isEmpty()) {
            return CompletableFuture.failedFuture(new Refused(
                    Errors.POLICY_VIOLATION.code(),
                    "a mirror with topics.prefix does not send requests of API " + request.apiKey()
                            + " to its source"));
        }
        return map(
                send.apply(translated.get()),
                reply -> new PrefixedReply(reply, messages.toLocal(request, reply.body())),
                Reply::close);
    }

    @Override
    public CompletableFuture<Connection> connect(int nodeId) {
        return map(source.connect(nodeId), PrefixedConnection::new, Connection::close);
    }

    /** Unlike {@code thenApply}, it passes a failure on unwrapped, and releases a value that the caller does not get. */
    private static <T> CompletableFuture<T> map(
            CompletableFuture<T> stage, Function<T, T> function, Consumer<T> release) {
        CompletableFuture<T> result = new CompletableFuture<>();
        stage.whenComplete((value, failure) -> {
            if (failure != null) {
                result.completeExceptionally(failure);
                return;
            }
            boolean delivered = false;
            try {
                delivered = result.complete(function.apply(value));
            } catch (RuntimeException e) {
                result.completeExceptionally(e);
            }
            if (!delivered) {
                release.accept(value);
            }
        });
        return result;
    }

    @Override
    public void learn(Collection<Node> nodes) {
        source.learn(nodes);
    }

    @Override
    public boolean knows(int nodeId) {
        return source.knows(nodeId);
    }

    @Override
    public Optional<ClientName> name() {
        return source.name();
    }

    @Override
    public CompletableFuture<Node> coordinator(byte keyType, String key) {
        return source.coordinator(keyType, key);
    }

    @Override
    public void close() {
        source.close();
    }

    private record PrefixedReply(Reply original, ApiMessage body) implements Reply {
        @Override
        public short version() {
            return original.version();
        }

        @Override
        public int sizeInBytes() {
            return original.sizeInBytes();
        }

        @Override
        public void close() {
            original.close();
        }
    }

    private final class PrefixedConnection implements Connection {
        private final Connection connection;

        PrefixedConnection(Connection connection) {
            this.connection = connection;
        }

        @Override
        public CompletableFuture<Reply> send(ApiMessage request, int versionMax) {
            return exchange(request, translated -> connection.send(translated, versionMax));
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
        public boolean advertises(short apiKey) {
            return connection.advertises(apiKey);
        }

        @Override
        public boolean open() {
            return connection.open();
        }

        @Override
        public CompletableFuture<ConnectionClosed> closed() {
            return connection.closed();
        }

        @Override
        public void close() {
            connection.close();
        }
    }
}
