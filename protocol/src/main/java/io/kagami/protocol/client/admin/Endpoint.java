package io.kagami.protocol.client.admin;

import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.Reply;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiMessage;

/** Where a request is sent: a connection, one broker of a cluster, or any of its brokers. */
public interface Endpoint {
    CompletableFuture<Reply> send(ApiMessage request, int versionMax);

    static Endpoint of(ClusterClient client, int broker) {
        return (request, versionMax) -> client.send(broker, request, versionMax);
    }

    /** Accepts only requests that work in every version. */
    static Endpoint anyOf(ClusterClient client) {
        return (request, versionMax) -> {
            if (versionMax < Short.MAX_VALUE) {
                throw new IllegalArgumentException("a request with a version limit needs a specific broker");
            }
            return client.sendToAny(request);
        };
    }
}
