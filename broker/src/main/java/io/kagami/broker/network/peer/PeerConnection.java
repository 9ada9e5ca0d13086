package io.kagami.broker.network.peer;

import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.HostPort;
import io.kagami.protocol.client.NettyConnection;
import io.netty.channel.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A connection to a controller listener that opens on demand and follows its host name. Owned by the event loop; one call at a time. */
final class PeerConnection {
    private final String address;
    private final ClientOptions options;
    private final EventLoop loop;
    private Connection connection;

    PeerConnection(String address, ClientOptions options, EventLoop loop) {
        this.address = address;
        this.options = options;
        this.loop = loop;
    }

    /** Connects at most once, so a peer that hangs up after the handshake fails the result. */
    <T> CompletableFuture<T> call(Function<Connection, CompletableFuture<T>> exchange) {
        try {
            return connection != null && connection.open()
                    ? exchange.apply(connection)
                    : NettyConnection.connectFollowingName(options, HostPort.parse(address, -1), loop)
                            .thenApplyAsync(opened -> connection = opened, loop)
                            .thenComposeAsync(exchange, loop);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
