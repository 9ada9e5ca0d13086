package io.kagami.cli;

import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.client.AnswerLost;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.codec.PrivateMessages;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;

/** Answers private mirror calls with what a test has put in, and remembers what it was asked. */
public final class FakeCluster implements ClusterClient {
    private static final Node BROKER = new Node(1, "127.0.0.1", 9092);

    public final Map<PrivateApi, Body> answers = new EnumMap<>(PrivateApi.class);
    /** As a broker without operations reads them. Polls for progress are omitted, because their number depends on the time. */
    public final List<Body> asked = Collections.synchronizedList(new ArrayList<>());
    /** Answers what Kafka has as well. */
    public UnaryOperator<ApiMessage> kafka;

    /** It ends with every request in its hands. */
    boolean dies;

    /** The responses to these private requests are lost. */
    public Predicate<Body> unanswered = request -> false;

    /** Every request fails with it, unless it is null. */
    public Throwable failure;

    public boolean closed;
    /** Replaces the response to a dry run. */
    public CompletableFuture<MirrorResponse> dryRun;

    /** With its tagged fields. */
    public volatile MirrorTopicsRequest lastCommand;
    /** A command gets its response after so many polls for its progress. */
    final AtomicInteger pollsBeforeResponse = new AtomicInteger();

    private ClusterMetadata metadata = new ClusterMetadata("c", -1, Map.of(), Map.of(), true);
    private final CompletableFuture<Void> polled = new CompletableFuture<>();

    @Override
    public CompletableFuture<Reply> sendToAny(ApiMessage request) {
        if (failure != null) {
            return CompletableFuture.failedFuture(failure);
        }
        if (dies || (request instanceof PrivateMessage sent && unanswered.test(sent.body()))) {
            return CompletableFuture.failedFuture(new AnswerLost("connection ended: closed by the peer", null));
        }
        if (!(request instanceof PrivateMessage message)) {
            return CompletableFuture.completedFuture(new Answer(kafka.apply(request)));
        }
        boolean waits = false;
        if (message.body() instanceof MirrorTopicsRequest command) {
            lastCommand = command;
            waits = pollsBeforeResponse.get() > 0;
            asked.add(
                    new MirrorTopicsRequest(command.mirror(), command.topics(), command.exclude(), command.options()));
            if (dryRun != null && command.options().contains("dry-run")) {
                return dryRun.thenApply(body -> new Answer(PrivateMessages.response(message.api(), body)));
            }
        } else if (message.api() != PrivateApi.DESCRIBE_MIRROR_OPERATIONS) {
            asked.add(message.body());
        } else if (pollsBeforeResponse.decrementAndGet() == 0) {
            polled.complete(null);
        }
        Body answer = answers.get(message.api());
        if (answer == null) {
            return CompletableFuture.failedFuture(new ConnectionClosed("connection refused", null));
        }
        Reply reply = new Answer(PrivateMessages.response(message.api(), answer));
        return waits ? polled.thenApply(done -> reply) : CompletableFuture.completedFuture(reply);
    }

    private record Answer(ApiMessage body) implements Reply {
        @Override
        public short version() {
            return 0;
        }

        @Override
        public int sizeInBytes() {
            return 100;
        }

        @Override
        public void close() {}
    }

    /** Gives the cluster one broker, which has these topics. */
    public void serve(ClusterMetadata.Topic... topics) {
        serve(1, topics);
    }

    /** The brokers are numbered from 1, and share all responses. */
    public void serve(int brokers, ClusterMetadata.Topic... topics) {
        metadata = new ClusterMetadata(
                "c",
                BROKER.id(),
                IntStream.rangeClosed(1, brokers)
                        .boxed()
                        .collect(Collectors.toMap(id -> id, id -> new Node(id, BROKER.host(), BROKER.port()))),
                Stream.of(topics).collect(Collectors.toMap(ClusterMetadata.Topic::name, topic -> topic)),
                true);
    }

    /** It has one partition, which the broker leads unless the topic is offline. */
    public static ClusterMetadata.Topic topic(String name, Uuid id, boolean offline) {
        return new ClusterMetadata.Topic(
                name,
                id,
                false,
                (short) 0,
                List.of(new ClusterMetadata.PartitionInfo(0, (short) 0, offline ? -1 : BROKER.id(), 0)));
    }

    @Override
    public CompletableFuture<ClusterMetadata> metadata(Collection<String> topics) {
        return CompletableFuture.completedFuture(metadata);
    }

    @Override
    public ClusterMetadata lastMetadata() {
        return null;
    }

    @Override
    public CompletableFuture<Reply> send(int nodeId, ApiMessage request, int versionMax) {
        return sendToAny(request);
    }

    @Override
    public CompletableFuture<Connection> connect(int nodeId) {
        return CompletableFuture.completedFuture((Connection) Proxy.newProxyInstance(
                Connection.class.getClassLoader(),
                new Class<?>[] {Connection.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "send" -> sendToAny((ApiMessage) arguments[0]);
                    case "version" -> OptionalInt.empty();
                    case "open" -> true;
                    default -> null;
                }));
    }

    @Override
    public CompletableFuture<Node> coordinator(byte keyType, String key) {
        return CompletableFuture.completedFuture(BROKER);
    }

    @Override
    public void close() {
        closed = true;
    }
}
