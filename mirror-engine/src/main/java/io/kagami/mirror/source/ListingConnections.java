package io.kagami.mirror.source;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.loop.Stages;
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
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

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
    <R> CompletableFuture<R> sendToAny(Call<R> call) {
        List<Integer> brokers =
                new ArrayList<>(source.nodes().stream().map(Node::id).sorted().toList());
        if (brokers.isEmpty()) {
            return failedFuture(new ConnectionClosed("no " + source.side() + " broker is known", null));
        }
        Collections.rotate(brokers, rotation);
        return send(brokers, call);
    }

    /** Uses one of the brokers. */
    <R> CompletableFuture<R> send(List<Integer> brokers, Call<R> call) {
        return acquire(brokers)
                .thenCompose(connection -> mirror.flow()
                        .on(call.sendTo(connection::send))
                        .whenComplete((result, failure) -> {
                            rotation += failure == null ? 0 : 1;
                            release(connection);
                        }));
    }

    private CompletableFuture<Connection> acquire(List<Integer> brokers) {
        evict();
        Optional<Idle> found = idle.stream()
                .filter(each -> brokers.contains(each.connection().node().id()))
                .findFirst();
        found.ifPresent(idle::remove);
        return found.map(each -> completedFuture(each.connection())).orElseGet(() -> connect(brokers));
    }

    private CompletableFuture<Connection> connect(List<Integer> brokers) {
        Function<Throwable, CompletionStage<Connection>> next =
                failure -> brokers.size() == 1 ? failedFuture(failure) : connect(brokers.subList(1, brokers.size()));
        return Stages.branch(
                source.connect(brokers.get(0)),
                connection -> Stages.branch(
                        mirror.flow().on(MetadataCalls.clusterId().sendTo(connection::send)),
                        clusterId -> {
                            if (!source.trusted(clusterId)) {
                                connection.close();
                                throw new IllegalStateException(
                                        source.wrongCluster().text());
                            }
                            return completedFuture(connection);
                        },
                        failure -> {
                            connection.close();
                            return next.apply(failure);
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
