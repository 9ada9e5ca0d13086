package io.kagami.mirror.source;

import io.kagami.mirror.Flow;
import io.kagami.mirror.Halt;
import io.kagami.mirror.Stages;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Sends requests over the mirror's shared connections. Its futures complete on the loop, and it is used there only. */
public record TargetClient(Flow flow, SourceCluster cluster) {
    /** Also verifies the cluster id, and refreshes the topic's leaders. */
    public CompletableFuture<ClusterMetadata> metadata(String topic) {
        return flow.on(Stages.of(
                result -> cluster.sharedMetadata(List.of(topic), result::complete, result::completeExceptionally)));
    }

    <T> CompletableFuture<T> send(int node, ApiMessage request, Class<T> type) {
        return send(node, request, Short.MAX_VALUE, type);
    }

    <T> CompletableFuture<T> send(int node, ApiMessage request, int versionMax, Class<T> type) {
        return response(cluster.client().send(node, request, versionMax), type);
    }

    /** A connection of the caller's own, whose cluster id is verified. */
    public CompletableFuture<Connection> connect(int broker) {
        return flow.on(cluster.client().connect(broker)).thenCompose(connection -> response(
                        connection.send(new MetadataRequestData().setTopics(List.of())), MetadataResponseData.class)
                .thenApply(response -> {
                    if (!cluster.trusted(response.clusterId())) {
                        connection.close();
                        throw new Halt(cluster.wrongCluster());
                    }
                    return connection;
                }));
    }

    <T> CompletableFuture<T> sendToAny(ApiMessage request, Class<T> type) {
        return response(cluster.client().sendToAny(request), type);
    }

    /** For a response without records, which outlives its buffer. */
    public <T> CompletableFuture<T> response(CompletableFuture<Reply> sent, Class<T> type) {
        return flow.on(sent.handle((reply, failure) -> {
            if (Causes.of(failure) instanceof UnsupportedApi old) {
                throw new Halt(StatusCode.PUSH_UNSUPPORTED.of(old.getMessage()));
            } else if (failure != null) {
                throw new CompletionException(Causes.of(failure));
            }
            try (reply) {
                return type.cast(reply.body());
            }
        }));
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
        return StatusCode.PUSH_DENIED.of(Texts.named(operations, AclOperation::name), "topic " + topic);
    }

    public static Notice markersDenied() {
        return StatusCode.PUSH_DENIED.of("ALTER (before Kafka 3.8, CLUSTER_ACTION)", "the cluster");
    }

    /** Whether a field of authorized operations has this one. A field that the target has not filled allows all. */
    static boolean allows(int operations, AclOperation operation) {
        return operations == Integer.MIN_VALUE || (operations & (1 << operation.code())) != 0;
    }
}
