package io.kagami.broker.network.rpc;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.peer.Peers;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.NodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.NodeMessagesResponse;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.BufferUnderflowException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the methods of an interface on another broker. Thread-safe; nothing blocks or retries.
 *
 * <p>A call and its result are separate frames, each in a NodeCalls request that is acknowledged at once. A slow call therefore delays no
 * other, and two brokers can call each other in the middle of a call. Every frame has its sender's metadata index, and is acted on only when
 * the receiver has applied that index.
 *
 * <p>A remote call fails with {@link Refused}: BROKER_NOT_AVAILABLE if it was not delivered, COORDINATOR_NOT_AVAILABLE if its outcome is
 * unknown, UNSUPPORTED_VERSION if one node cannot read the other's frame, else the callee's error. A release may add methods, trailing
 * parameters and record components, but the names of interfaces, methods and components are part of the protocol.
 */
public final class NodeCalls {
    private static final Logger LOG = LoggerFactory.getLogger(NodeCalls.class);

    private static final byte CALL = 0;
    private static final byte RESULT = 1;
    private static final byte FAILURE = 2;
    private static final byte PART = 3;

    private record Served(Method method, Function<String, ?> byKey, Executor encoder) {}

    private record Waiting(int node, Procedure procedure, CompletableFuture<Object> outcome) {}

    private final Cluster cluster;
    private final Peers peers;
    private final FrameParts parts = new FrameParts();
    private final Map<Class<?>, Function<String, ?>> local = new ConcurrentHashMap<>();
    private final Map<String, Served> served = new ConcurrentHashMap<>();
    private final Map<Integer, Outbox> outboxes = new ConcurrentHashMap<>();
    private final Map<Long, Waiting> waiting = new ConcurrentHashMap<>();
    /** Starts at random, so that a result for the previous process matches no call. */
    private final AtomicLong lastId =
            new AtomicLong(Platform.current().newRandom().nextLong());

    public NodeCalls(Cluster cluster, Peers peers) {
        this.cluster = cluster;
        this.peers = peers;
        cluster.listen(this::abandonFailedNodes);
    }

    /**
     * @param api its methods have distinct names and return a CompletionStage
     * @param byKey finds the object that a call names; it may throw {@link Refused}
     */
    public <T> void serve(Class<T> api, Function<String, T> byKey) {
        serve(api, byKey, Runnable::run);
    }

    /** @param encoder encodes the results in place of the thread that completes them, so they must not change afterwards */
    public <T> void serve(Class<T> api, Function<String, T> byKey, Executor encoder) {
        local.put(api, byKey);
        for (Method method : api.getMethods()) {
            served.put(nameOf(api, method), new Served(method, byKey, encoder));
        }
    }

    /** Releases that encode by position append a hash to this name, so each side refuses the other's calls without reading their arguments. */
    private static String nameOf(Class<?> api, Method method) {
        return api.getSimpleName() + "." + method.getName();
    }

    /** The object that the node serves for the key; on this node, that object itself. */
    public <T> T on(int node, Class<T> api, String key, long timeoutMs) {
        if (node == cluster.nodeId()) {
            return api.cast(local.get(api).apply(key));
        }
        return api.cast(Proxy.newProxyInstance(
                api.getClassLoader(),
                new Class<?>[] {api},
                (proxy, method, arguments) -> call(node, api, method, key, arguments, timeoutMs)));
    }

    private CompletionStage<Object> call(
            int node, Class<?> api, Method method, String key, Object[] arguments, long timeoutMs) {
        long id = lastId.incrementAndGet();
        ByteWriter out = frame(CALL, id).string(nameOf(api, method)).string(key).bytes(Procedure.encode(arguments));
        CompletableFuture<Object> outcome = new CompletableFuture<>();
        waiting.put(id, new Waiting(node, Procedure.of(method), outcome));
        Tasks.orTimeout(outcome, timeoutMs).whenComplete((value, failure) -> waiting.remove(id));
        send(node, out, outcome);
        return outcome.exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                failure instanceof TimeoutException ? unknownOutcome(node, "does not respond") : failure));
    }

    private static Refused unknownOutcome(int node, String why) {
        return new Refused(Errors.COORDINATOR_NOT_AVAILABLE.code(), "node " + node + " " + why);
    }

    private ByteWriter frame(byte kind, long id) {
        return new ByteWriter()
                .int8(kind)
                .int32(cluster.nodeId())
                .int64(id)
                .int64(cluster.image().index());
    }

    private void send(int node, ByteWriter frame, CompletableFuture<?> outcome) {
        long id = lastId.incrementAndGet();
        outboxes.computeIfAbsent(node, any -> new Outbox(node, peers))
                .send(FrameParts.split(frame.toBytes(), () -> frame(PART, id)), outcome);
    }

    private void abandonFailedNodes(ClusterImage before, ClusterImage after) {
        for (BrokerImage was : before.brokers().equals(after.brokers())
                ? List.<BrokerImage>of()
                : before.brokers().all()) {
            boolean restarted = after.brokers().epoch(was.id()) != was.epoch();
            if (restarted || (!was.fenced() && !after.brokers().isActive(was.id()))) {
                outboxes.remove(was.id());
                parts.forget(was.id());
                Refused reason = unknownOutcome(was.id(), restarted ? "has restarted" : "was fenced");
                waiting.values().stream()
                        .filter(call -> call.node() == was.id())
                        .toList()
                        .forEach(call -> call.outcome().completeExceptionally(reason));
            }
        }
    }

    /** The handler of {@link PrivateApi#NODE_CALLS}. */
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        if (!session.isBroker()) {
            return respond(
                    Errors.CLUSTER_AUTHORIZATION_FAILED,
                    "Only the brokers of this cluster may send NodeCalls, on the inter-broker listener.");
        }
        try {
            ((NodeMessagesRequest) ((PrivateMessage) request.body()).body())
                    .messages()
                    .forEach(frame -> receive(new ByteReader(frame)));
            return respond(Errors.NONE, null);
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            return respond(Errors.INVALID_REQUEST, "A frame cannot be read: " + e);
        }
    }

    private static CompletionStage<ApiMessage> respond(Errors error, String message) {
        return CompletableFuture.completedFuture(
                PrivateMessages.response(PrivateApi.NODE_CALLS, new NodeMessagesResponse(error.code(), message, null)));
    }

    /** Reads the frame within this call, because its bytes belong to the request. */
    private void receive(ByteReader in) {
        byte kind = in.int8();
        int sender = in.int32();
        long id = in.int64();
        CompletionStage<Void> informed = cluster.published(in.int64());
        if (kind == PART) {
            parts.add(sender, id, in).ifPresent(whole -> receive(new ByteReader(whole)));
            return;
        }
        if (kind == CALL) {
            onCall(sender, id, informed, in);
            return;
        }
        Waiting call = waiting.get(id);
        if (call != null && kind == RESULT) {
            try {
                Object value = call.procedure().readResult(in.bytes());
                informed.thenRun(() -> call.outcome().complete(value));
            } catch (IOException e) {
                call.outcome().completeExceptionally(unreadable(sender, e));
            }
        } else if (call != null) {
            Refused refusal = new Refused(in.int16(), in.string());
            informed.thenRun(() -> call.outcome().completeExceptionally(refusal));
        }
    }

    private void onCall(int sender, long id, CompletionStage<Void> informed, ByteReader in) {
        Served target = served.get(Objects.requireNonNullElse(in.string(), ""));
        String key = in.string();
        if (target == null) {
            reply(sender, failure(id, unsupported(sender)));
            return;
        }
        Procedure procedure = Procedure.of(target.method());
        try {
            Object[] arguments = procedure.readArguments(in.bytes());
            informed.thenCompose(ready -> procedure.invoke(target.byKey().apply(key), arguments))
                    .thenApplyAsync(Procedure::encode, target.encoder())
                    .whenComplete((result, failure) -> reply(
                            sender,
                            failure == null ? frame(RESULT, id).bytes(result) : failure(id, Causes.of(failure))));
        } catch (IOException e) {
            reply(sender, failure(id, unreadable(sender, e)));
        }
    }

    /** Fails one call only, not the others in its request. */
    private Refused unreadable(int sender, IOException cause) {
        LOG.warn("Cannot read a frame from node {}: {}", sender, Printable.text(cause.toString()));
        return unsupported(sender);
    }

    private Refused unsupported(int sender) {
        return new Refused(
                Errors.UNSUPPORTED_VERSION.code(),
                "nodes " + sender + " and " + cluster.nodeId()
                        + " run different releases; finish the upgrade of all nodes");
    }

    private ByteWriter failure(long id, Throwable cause) {
        return frame(FAILURE, id)
                .int16(Refused.codeOf(cause))
                .string(Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
    }

    /** If the reply is lost, the caller times out. */
    private void reply(int caller, ByteWriter frame) {
        if (cluster.image().brokers().isBroker(caller)) {
            send(caller, frame, new CompletableFuture<>());
        }
    }
}
