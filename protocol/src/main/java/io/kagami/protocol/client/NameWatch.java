package io.kagami.protocol.client;

import io.kagami.protocol.platform.Tasks;
import io.netty.channel.EventLoop;
import java.net.UnknownHostException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes a connection when its host name has moved to another address. No timeout would end it if another node has taken over the old address
 * and responds there. The connection stays while the name does not resolve or the new address does not respond, because a name server can fail
 * or return an outdated address.
 */
final class NameWatch {
    private static final Logger LOG = LoggerFactory.getLogger(NameWatch.class);
    private static final Executor BLOCKING = Tasks.blocking("name-watch");

    private final NettyConnection connection;
    private final ClientOptions options;
    private final EventLoop loop;
    private final HostAddresses host;
    private final long intervalMs;

    NameWatch(NettyConnection connection, ClientOptions options, EventLoop loop, HostAddresses host, long intervalMs) {
        this.connection = connection;
        this.options = options;
        this.loop = loop;
        this.host = host;
        this.intervalMs = intervalMs;
    }

    void schedule() {
        if (connection.open()) {
            loop.schedule(this::check, intervalMs, TimeUnit.MILLISECONDS);
        }
    }

    private void check() {
        CompletableFuture.supplyAsync(this::hasMoved, BLOCKING)
                .thenCompose(moved -> moved ? closeIfReachable() : CompletableFuture.completedFuture(null))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        LOG.debug("Keeping the {}: its new address does not respond", connection, failure);
                    }
                    schedule();
                });
    }

    private boolean hasMoved() {
        try {
            return !host.resolve(connection.node().host()).contains(connection.address());
        } catch (UnknownHostException e) {
            LOG.debug("Keeping the {}: its name does not resolve", connection, e);
            return false;
        }
    }

    private CompletableFuture<Void> closeIfReachable() {
        return new Connecting(options, connection.node(), loop, host).start().thenAccept(probe -> {
            probe.close();
            if (!probe.address().equals(connection.address())) {
                connection.close(
                        "its host name now resolves to " + probe.address().getHostAddress());
            }
        });
    }
}
