package io.kagami.mirror.source;

import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiMessage;

/** The client of a mirror whose stored configuration is invalid, or whose cluster is frozen. Every request fails with the reason, and nothing is contacted. */
public record DisabledClient(String reason) implements ClusterClient {
    private <T> CompletableFuture<T> failed() {
        return CompletableFuture.failedFuture(new ConnectionClosed(reason, null));
    }

    @Override
    public CompletableFuture<ClusterMetadata> metadata(Collection<String> topics) {
        return failed();
    }

    @Override
    public CompletableFuture<Reply> send(int nodeId, ApiMessage request, int versionMax) {
        return failed();
    }

    @Override
    public CompletableFuture<Reply> sendToAny(ApiMessage request) {
        return failed();
    }

    @Override
    public CompletableFuture<Connection> connect(int nodeId) {
        return failed();
    }

    @Override
    public CompletableFuture<Node> coordinator(byte keyType, String key) {
        return failed();
    }

    @Override
    public ClusterMetadata lastMetadata() {
        return null;
    }

    @Override
    public void close() {}
}
