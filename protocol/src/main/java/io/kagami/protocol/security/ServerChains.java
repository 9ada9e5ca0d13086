package io.kagami.protocol.security;

import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;

/** The certificate chains that servers have presented on the open connections of named clients. Thread-safe. */
public final class ServerChains {
    private record Presented(String client, InetSocketAddress server, List<X509Certificate> chain) {}

    private final Map<SslHandler, Presented> connections = new ConcurrentHashMap<>();

    /** Follows a connection whose handshake has not begun. */
    public void watch(String client, SslHandler connection) {
        connection.handshakeFuture().addListener(handshake -> {
            if (handshake.isSuccess()) {
                SSLEngine engine = connection.engine();
                InetSocketAddress server =
                        InetSocketAddress.createUnresolved(engine.getPeerHost(), engine.getPeerPort());
                connections.put(connection, new Presented(client, server, TestHandshakes.chain(engine.getSession())));
                connection.sslCloseFuture().addListener(closed -> connections.remove(connection));
            }
        });
    }

    public List<List<X509Certificate>> of(String client) {
        return presentedTo(client).map(Presented::chain).distinct().toList();
    }

    /** A server renews its certificate without closing connections, so this requests each chain again that is about to expire. It blocks. */
    public void refresh(String client, ClientSecurity security, Instant now) {
        List<InetSocketAddress> servers = presentedTo(client)
                .filter(each -> !new Certificates(List.of(each.chain()), List.of())
                        .problems(now)
                        .isEmpty())
                .map(Presented::server)
                .distinct()
                .toList();
        for (InetSocketAddress server : servers) {
            security.chainOf(server)
                    .ifPresent(chain -> connections.replaceAll((connection, before) ->
                            before.client().equals(client) && before.server().equals(server)
                                    ? new Presented(client, server, chain)
                                    : before));
        }
    }

    private Stream<Presented> presentedTo(String client) {
        return connections.values().stream().filter(each -> each.client().equals(client));
    }
}
