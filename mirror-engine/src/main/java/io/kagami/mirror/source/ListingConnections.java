package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.admin.Call;
import io.kagami.protocol.client.admin.MetadataCalls;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * Gives each listing of ACLs, users, quotas or sizes a connection to itself. Kafka handles one request of a connection at a time, so on a
 * shared one a slow listing would stall metadata and offset requests. Used on the mirror's loop only.
 */
final class ListingConnections {
    /** One for the ACL sync and one for the quota sync, so that a round needs no login. */
    private static final int IDLE_MAX = 2;

    /** A load balancer can drop an idle connection after a few minutes, without telling either side. */
    private static final long IDLE_MS_MAX = 120_000;

    private record Idle(Connection connection, long sinceMs) {}

    private final MirrorContext mirror;
    private final SourceCluster source;

    /** The most recently used one is first. The source's client closes them when it is closed. */
    private final Deque<Idle> idle = new ArrayDeque<>();

    /** Rotates the brokers, so that a faulty one is not always the first. */
    private int rotation;

    ListingConnections(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
    }

    /** Uses a broker of the last metadata. */
    <R> void sendToAny(Call<R> call, Consumer<R> ok, Consumer<Throwable> failed) {
        List<Integer> brokers =
                new ArrayList<>(source.nodes().stream().map(Node::id).sorted().toList());
        if (brokers.isEmpty()) {
            failed.accept(new ConnectionClosed("no source broker is known", null));
            return;
        }
        Collections.rotate(brokers, rotation);
        send(brokers, call, ok, failed);
    }

    /** Uses one of the brokers. */
    <R> void send(List<Integer> brokers, Call<R> call, Consumer<R> ok, Consumer<Throwable> failed) {
        acquire(
                brokers,
                connection -> mirror.onLoop(
                        call.sendTo(connection::send),
                        result -> {
                            release(connection);
                            ok.accept(result);
                        },
                        failure -> {
                            rotation++;
                            release(connection);
                            failed.accept(failure);
                        }),
                failed);
    }

    private void acquire(List<Integer> brokers, Consumer<Connection> ok, Consumer<Throwable> failed) {
        evict();
        idle.stream()
                .filter(each -> brokers.contains(each.connection().node().id()))
                .findFirst()
                .ifPresentOrElse(
                        found -> {
                            idle.remove(found);
                            ok.accept(found.connection());
                        },
                        () -> connect(brokers, ok, failed));
    }

    private void connect(List<Integer> brokers, Consumer<Connection> ok, Consumer<Throwable> failed) {
        Consumer<Throwable> next =
                brokers.size() == 1 ? failed : failure -> connect(brokers.subList(1, brokers.size()), ok, failed);
        source.connect(
                brokers.get(0),
                connection -> mirror.onLoop(
                        MetadataCalls.clusterId().sendTo(connection::send),
                        clusterId -> {
                            if (source.trusted(clusterId)) {
                                ok.accept(connection);
                            } else {
                                connection.close();
                                failed.accept(new IllegalStateException(
                                        source.wrongCluster().text()));
                            }
                        },
                        failure -> {
                            connection.close();
                            next.accept(failure);
                        }),
                next);
    }

    private void release(Connection connection) {
        idle.addFirst(new Idle(connection, mirror.executor().elapsedMs()));
        evict();
    }

    private void evict() {
        idle.removeIf(each -> !each.connection().open());
        long expiredMs = mirror.executor().elapsedMs() - IDLE_MS_MAX;
        while (!idle.isEmpty() && (idle.size() > IDLE_MAX || idle.getLast().sinceMs() < expiredMs)) {
            idle.removeLast().connection().close();
        }
    }
}
