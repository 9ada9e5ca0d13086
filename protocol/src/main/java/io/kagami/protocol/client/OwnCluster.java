package io.kagami.protocol.client;

import io.kagami.protocol.Causes;
import io.kagami.protocol.PrivateApi;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.message.MetadataResponseData;

/**
 * Keeps a mirror from connecting to its own cluster, to which DNS may have moved the source's name. The mirror would take
 * that cluster's brokers and offsets for the source's.
 *
 * @param clusterId null for a client that may connect to any cluster
 */
record OwnCluster(String clusterId) {
    static final ConnectionFaults.Fault REACHED = new ConnectionFaults.Fault(
            "the address now reaches this cluster, not the source",
            "A failover does not need the source. To mirror again, use addresses that always reach it");

    /** Closes a new connection and fails if it leads to this cluster. Only a Kagami broker is sent a request. */
    CompletableFuture<NettyConnection> refuse(NettyConnection connection) {
        if (clusterId == null
                || connection.version(PrivateApi.DESCRIBE_CLUSTER_MIRRORS.key()).isEmpty()) {
            return CompletableFuture.completedFuture(connection);
        }
        return connection
                .send(MetadataExchange.named(List.of()))
                .thenApply(reply -> {
                    try (reply) {
                        return ((MetadataResponseData) reply.body()).clusterId();
                    }
                })
                .handle((id, failure) -> {
                    if (failure == null && !clusterId.equals(id)) {
                        return connection;
                    }
                    connection.close();
                    // No request of the caller was sent, so a failure is not an AnswerLost.
                    throw new CompletionException(
                            failure == null
                                    ? new ConnectFailed(connection.node(), REACHED, null)
                                    : new ConnectionClosed(Causes.of(failure).getMessage(), Causes.of(failure)));
                });
    }
}
