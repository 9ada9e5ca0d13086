package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.copy.fetch.core.LinkWindow;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.admin.MetadataCalls;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The additional connections of a catch-up, each with at most one request in flight. Used on the mirror's loop only.
 *
 * <p>Tail checks are valid for the session's connection only. A new connection is therefore used only after the session's has responded once more, which
 * shows that the broker has not restarted in between.
 */
final class RangeConnections {
    private static final long RETRY_MS = 10_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Connection session;
    private final LinkWindow window;
    private final Runnable onReady;
    private final Set<Connection> ready = new LinkedHashSet<>();
    private final Set<Connection> unconfirmed = new LinkedHashSet<>();
    private final Deque<Connection> idle = new ArrayDeque<>();
    private int connecting;
    private boolean confirming;
    private long confirmedAtMs;
    private long retryAtMs;
    private boolean closed;

    RangeConnections(
            MirrorContext mirror, SourceCluster source, Connection session, LinkWindow window, Runnable onReady) {
        this.mirror = mirror;
        this.source = source;
        this.session = session;
        this.window = window;
        this.onReady = onReady;
        this.confirmedAtMs = mirror.executor().elapsedMs();
    }

    boolean isEmpty() {
        return ready.isEmpty();
    }

    boolean isGrowing() {
        return connecting > 0 || !unconfirmed.isEmpty();
    }

    /** Opens missing connections. Up to twice the wanted number stay open, so that a changing window does not cause reconnects. */
    void resize(int wanted) {
        while (ready.size() > 2 * wanted && !idle.isEmpty()) {
            discard(idle.getLast());
        }
        long nowMs = mirror.executor().elapsedMs();
        while (ready.size() + unconfirmed.size() + connecting < wanted && nowMs >= retryAtMs) {
            connecting++;
            new FetchConnector(mirror.executor(), source, session.node().id(), window::onRoundTrip)
                    .connect(this::onConnected, reason -> onRefused(), failure -> onRefused());
        }
        if (nowMs - confirmedAtMs > RETRY_MS) {
            // The session may be empty, and its connection must not time out as idle.
            confirm();
        }
    }

    /** The broker may limit connections. The catch-up continues on those that it has, or on the session's. */
    private void onRefused() {
        connecting--;
        retryAtMs = mirror.executor().elapsedMs() + RETRY_MS;
    }

    private void onConnected(Connection connection) {
        connecting--;
        if (closed) {
            connection.close();
        } else {
            unconfirmed.add(connection);
            confirm();
        }
    }

    private void confirm() {
        if (confirming || closed) {
            return;
        }
        confirming = true;
        long sentAtMs = mirror.executor().elapsedMs();
        List<Connection> candidates = List.copyOf(unconfirmed);
        mirror.onLoop(
                MetadataCalls.clusterId().sendTo(session::send),
                responded -> {
                    window.onRoundTrip(mirror.executor().elapsedMs() - sentAtMs);
                    onConfirmed(candidates);
                },
                failure -> session.close());
    }

    private void onConfirmed(List<Connection> confirmed) {
        confirming = false;
        confirmedAtMs = mirror.executor().elapsedMs();
        if (closed) {
            return;
        }
        confirmed.forEach(unconfirmed::remove);
        ready.addAll(confirmed);
        idle.addAll(confirmed);
        if (!unconfirmed.isEmpty()) {
            confirm();
        }
        if (!confirmed.isEmpty()) {
            window.restartMeasurement();
            onReady.run();
        }
    }

    /** Whether {@link #acquire} can be called. */
    boolean hasIdle() {
        while (!idle.isEmpty() && !idle.getFirst().open()) {
            discard(idle.getFirst());
        }
        return ready.isEmpty() || !idle.isEmpty();
    }

    /** The most recently used connection, whose congestion window is widest, or the session's if there is no other. */
    Connection acquire() {
        return ready.isEmpty() ? session : idle.removeFirst();
    }

    void release(Connection connection) {
        if (ready.contains(connection)) {
            idle.addFirst(connection);
        }
    }

    void onFailure(Connection connection) {
        retryAtMs = mirror.executor().elapsedMs() + RETRY_MS;
        discard(connection);
    }

    private void discard(Connection connection) {
        ready.remove(connection);
        idle.remove(connection);
        connection.close();
    }

    void close() {
        closed = true;
        unconfirmed.forEach(Connection::close);
        List.copyOf(ready).forEach(this::discard);
    }
}
