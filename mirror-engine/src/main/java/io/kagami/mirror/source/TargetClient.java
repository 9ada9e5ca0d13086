package io.kagami.mirror.source;

import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.client.admin.Call;
import io.kagami.protocol.client.admin.Endpoint;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends requests over the mirror's shared connections, or those of an undo. Its futures complete on the loop, and it is used there only.
 *
 * @param credentials an undo's, sealed; empty for the mirror's own
 */
public record TargetClient(Flow flow, SourceCluster cluster, Map<String, String> credentials) {
    public TargetClient(Flow flow, SourceCluster cluster) {
        this(flow, cluster, Map.of());
    }

    public TargetClient with(Map<String, String> other) {
        return new TargetClient(flow, cluster, other);
    }

    /** With the credentials of the undo that is writing the topic, if that has some. */
    public TargetClient forTopic(String topic) {
        return with(cluster.credentialsFor(topic));
    }

    private ClusterClient client() {
        return cluster.client(credentials);
    }

    CompletableFuture<Endpoint> coordinator(String group) {
        return flow.on(client().coordinator((byte) 0, group)).thenApply(node -> Endpoint.of(client(), node.id()));
    }

    /** Also verifies the cluster id, and refreshes the topic's leaders. */
    public CompletableFuture<ClusterMetadata> metadata(String topic) {
        return flow.on(cluster.forTopic(topic).sharedMetadata(List.of(topic)));
    }

    public <R> CompletableFuture<R> send(int node, Call<R> call) {
        return send(Endpoint.of(client(), node), call);
    }

    public <R> CompletableFuture<R> sendToAny(Call<R> call) {
        return send(Endpoint.anyOf(client()), call);
    }

    public <R> CompletableFuture<R> send(Endpoint endpoint, Call<R> call) {
        return flow.on(call.sendTo(endpoint).exceptionally(failure -> {
            throw unchecked(failure);
        }));
    }

    public <T> CompletableFuture<T> send(int node, ApiMessage request, int versionMax, Class<T> type) {
        return response(client().send(node, request, versionMax), type);
    }

    /** A connection of the caller's own, whose cluster id is verified. */
    public CompletableFuture<Connection> connect(int broker) {
        return flow.on(client().connect(broker))
                .thenCompose(connection -> send(connection::send, MetadataCalls.clusterId())
                        .thenApply(clusterId -> {
                            if (!cluster.trusted(clusterId)) {
                                connection.close();
                                throw new Halt(cluster.wrongCluster());
                            }
                            return connection;
                        }));
    }

    public <T> CompletableFuture<T> sendToAny(ApiMessage request, Class<T> type) {
        return response(client().sendToAny(request), type);
    }

    /** For a response without records, which outlives its buffer. */
    public <T> CompletableFuture<T> response(CompletableFuture<Reply> sent, Class<T> type) {
        return flow.on(sent.handle((reply, failure) -> {
            if (failure != null) {
                throw unchecked(failure);
            }
            try (reply) {
                return type.cast(reply.body());
            }
        }));
    }

    private static RuntimeException unchecked(Throwable failure) {
        return Causes.of(failure) instanceof UnsupportedApi old
                ? new Halt(StatusCode.PUSH_UNSUPPORTED.of("reason", old.getMessage()))
                : new CompletionException(Causes.of(failure));
    }

    /** Throws as {@link #check} does, unless the result has a value. */
    public static <V> V value(ApiKeys api, Result<V> result, AclOperation needed, String topic) {
        if (result.error() == Errors.TOPIC_AUTHORIZATION_FAILED) {
            throw new Halt(denied(List.of(needed), topic));
        }
        return value(api, result);
    }

    public static <V> V value(ApiKeys api, Result<V> result) {
        check(api, result);
        return result.value();
    }

    static void check(ApiKeys api, Result<?> result) {
        if (result.failure() instanceof ApiException) {
            throw new Refused(
                    result.errorCode(), api.name + " failed on the target: " + Printable.text(result.reason()));
        } else if (result.failure() != null) {
            throw unchecked(result.failure());
        }
        check(api, result.errorCode(), result.message());
    }

    /**
     * Throws unless the error is NONE.
     *
     * @param needed the operation on the topic that the request needs
     * @param message the target's, or null
     */
    public static void check(ApiKeys api, short errorCode, String message, AclOperation needed, String topic) {
        if (errorCode == Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
            throw new Halt(denied(List.of(needed), topic));
        }
        check(api, errorCode, message);
    }

    public static void check(ApiKeys api, short errorCode, String message) {
        if (errorCode != 0) {
            throw new Refused(
                    errorCode,
                    "the target responded to " + api.name + " with "
                            + Errors.forCode(errorCode).name()
                            + (message == null || message.isEmpty() ? "" : ": " + Printable.text(message)));
        }
    }

    public static Notice denied(List<AclOperation> operations, String topic) {
        return StatusCode.PUSH_DENIED.of(
                "operations", Texts.named(operations, AclOperation::name), "resource", "topic " + topic);
    }

    /** Whether a field of authorized operations has this one. A field that the target has not filled allows all. */
    public static boolean allows(int operations, AclOperation operation) {
        return operations == Integer.MIN_VALUE || (operations & (1 << operation.code())) != 0;
    }
}
