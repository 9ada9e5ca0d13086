package io.kagami.mirror.source;

import io.kagami.protocol.client.Connection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** One connection per source broker, which stays open between its owner's requests. Used on the mirror's loop only. */
public final class SourceConnections {
    private final SourceCluster source;
    private final Map<Integer, Connection> connections = new HashMap<>();
    private boolean closed;

    public SourceConnections(SourceCluster source) {
        this.source = source;
    }

    /** The cluster ID is checked before each new connection. */
    CompletableFuture<Connection> to(int broker) {
        Connection known = connections.get(broker);
        if (known != null && known.open()) {
            return CompletableFuture.completedFuture(known);
        }
        return source.metadata(List.of())
                .thenCompose(checked -> source.connect(broker))
                .thenApply(connection -> register(broker, connection));
    }

    private Connection register(int broker, Connection connection) {
        Connection replaced = closed ? connection : connections.put(broker, connection);
        if (replaced != null) {
            replaced.close();
        }
        return connection;
    }

    public void close() {
        closed = true;
        connections.values().forEach(Connection::close);
    }
}
