package io.kagami.broker.rpc;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.BrokerImage;
import io.kagami.broker.core.cluster.ByteReader;
import io.kagami.broker.core.cluster.ByteWriter;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.net.Session;
import io.kagami.broker.peer.Peers;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.NodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.NodeMessagesResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.PrivateMessages;
import io.kagami.protocol.Request;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.BufferUnderflowException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Calls the methods of an interface on another broker. Thread-safe; nothing blocks or retries.
 *
 * <p>A call and its result are separate frames, each in a NodeCalls request that is acknowledged at once. A slow call therefore delays no
 * other, and two brokers can call each other in the middle of a call. Every frame has its sender's metadata index, and is acted on only when
 * the receiver has applied that index.
 *
 * <p>A remote call fails with {@link Refused}: BROKER_NOT_AVAILABLE if it was not delivered, COORDINATOR_NOT_AVAILABLE if its outcome is
 * unknown, else the callee's error.
 */
public final class NodeCalls {
    private static final byte CALL = 0;
    private static final byte RESULT = 1;
    private static final byte FAILURE = 2;

    private record Served(Class<?> api, Function<String, ?> byKey) {}

    private record Waiting(int node, Procedure procedure, CompletableFuture<Object> outcome) {}

    private final Cluster cluster;
    private final Peers peers;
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

    /** @param byKey finds the object that a call names; it may throw {@link Refused} */
    public <T> void serve(Class<T> api, Function<String, T> byKey) {
        served.put(api.getSimpleName(), new Served(api, byKey));
    }

    /** The object that the node serves for the key; on this node, that object itself. */
    public <T> T on(int node, Class<T> api, String key, long timeoutMs) {
        if (node == cluster.nodeId()) {
            return api.cast(served.get(api.getSimpleName()).byKey().apply(key));
        }
        Map<String, Procedure> procedures = Procedure.of(api);
        return api.cast(Proxy.newProxyInstance(
                api.getClassLoader(),
                new Class<?>[] {api},
                (proxy, method, arguments) -> call(node, procedures.get(method.getName()), key, arguments, timeoutMs)));
    }

    private CompletionStage<Object> call(
            int node, Procedure procedure, String key, Object[] arguments, long timeoutMs) {
        long id = lastId.incrementAndGet();
        ByteWriter out = frame(CALL, id).string(procedure.id()).string(key);
        for (int i = 0; i < procedure.parameters().size(); i++) {
            procedure.parameters().get(i).write(out, arguments[i]);
        }
        CompletableFuture<Object> outcome = new CompletableFuture<>();
        waiting.put(id, new Waiting(node, procedure, outcome));
        Tasks.orTimeout(outcome, timeoutMs).whenComplete((value, failure) -> waiting.remove(id));
        outbox(node).send(out.toBytes(), outcome);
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

    private Outbox outbox(int node) {
        return outboxes.computeIfAbsent(node, any -> new Outbox(node, peers));
    }

    private void abandonFailedNodes(ClusterImage before, ClusterImage after) {
        for (BrokerImage was : before.brokers().equals(after.brokers())
                ? List.<BrokerImage>of()
                : before.brokers().all()) {
            boolean restarted = after.brokers().epoch(was.id()) != was.epoch();
            if (restarted || (!was.fenced() && !after.brokers().isActive(was.id()))) {
                outboxes.remove(was.id());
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
        if (kind == CALL) {
            onCall(sender, id, informed, in);
            return;
        }
        Waiting call = waiting.get(id);
        if (call != null && kind == RESULT) {
            Object value = call.procedure().result().read(in);
            informed.thenRun(() -> call.outcome().complete(value));
        } else if (call != null) {
            Refused refusal = new Refused(in.int16(), in.string());
            informed.thenRun(() -> call.outcome().completeExceptionally(refusal));
        }
    }

    private void onCall(int sender, long id, CompletionStage<Void> informed, ByteReader in) {
        String name = Objects.requireNonNullElse(in.string(), "");
        String key = in.string();
        String[] parts = name.split("\\.", -1);
        Served target = parts.length == 3 ? served.get(parts[0]) : null;
        Procedure procedure = target == null ? null : Procedure.of(target.api()).get(parts[1]);
        if (procedure == null || !procedure.id().equals(name)) {
            reply(
                    sender,
                    failure(
                            id,
                            new Refused(
                                    Errors.UNSUPPORTED_VERSION.code(),
                                    "node " + cluster.nodeId()
                                            + " runs a release that does not support this call; finish the upgrade of all nodes")));
            return;
        }
        Object[] arguments = ValueCodec.readAll(procedure.parameters(), in);
        informed.thenCompose(ready -> invoke(procedure, target.byKey().apply(key), arguments))
                .thenApply(value -> {
                    ByteWriter out = frame(RESULT, id);
                    procedure.result().write(out, value);
                    return out;
                })
                .whenComplete(
                        (result, failure) -> reply(sender, failure == null ? result : failure(id, Causes.of(failure))));
    }

    private static CompletionStage<Object> invoke(Procedure procedure, Object target, Object[] arguments) {
        CompletionStage<?> result =
                (CompletionStage<?>) ValueCodec.reflect(() -> procedure.method().invoke(target, arguments));
        return result.thenApply(value -> value);
    }

    private ByteWriter failure(long id, Throwable cause) {
        short code = cause instanceof Refused refused
                ? refused.errorCode()
                : (cause instanceof IOException ? Errors.NETWORK_EXCEPTION : Errors.UNKNOWN_SERVER_ERROR).code();
        return frame(FAILURE, id).int16(code).string(Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
    }

    /** If the reply is lost, the caller times out. */
    private void reply(int caller, ByteWriter frame) {
        if (cluster.image().brokers().isBroker(caller)) {
            outbox(caller).send(frame.toBytes(), new CompletableFuture<>());
        }
    }
}
