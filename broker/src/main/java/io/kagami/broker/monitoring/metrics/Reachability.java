package io.kagami.broker.monitoring.metrics;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.QuorumHealth;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.protocol.platform.Platform;
import io.kagami.raft.Quorum;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out once after a start whether the other nodes can connect to this one. A node that returns with a new IP address joins the ISRs over
 * its own connections, while a peer may still resolve its name to the old address. If another node stopped then, those two could neither elect a
 * controller nor replicate.
 *
 * <p>Raft messages and the results of {@link NodeCalls} travel over connections that their sender opens. A message from a voter therefore proves
 * that it reaches the controller listener, and a result from a broker that it reaches the inter-broker listener. Fenced nodes are not awaited, and
 * the wait has a limit. Thread-safe.
 */
public final class Reachability {
    /** Outlasts a chain of three DNS caches with the usual 30 seconds each. */
    static final long WAIT_MS_MAX = 120_000;

    private static final Logger LOG = LoggerFactory.getLogger(Reachability.class);
    private static final long POLL_MS = 250;
    private static final long CALL_TIMEOUT_MS = 2_000;

    /** Served by every broker. */
    public interface EchoCalls {
        CompletionStage<Boolean> echo();
    }

    private final int nodeId;
    private final IntFunction<CompletionStage<?>> echo;
    private final LongSupplier nowMs;
    /** The latest call to each broker, and whether its result has arrived. */
    private final Map<Integer, CompletableFuture<Boolean>> calls = new HashMap<>();

    private List<Integer> awaited = List.of();
    private long deadlineMs = Long.MAX_VALUE;

    Reachability(int nodeId, IntFunction<CompletionStage<?>> echo, LongSupplier nowMs) {
        this.nodeId = nodeId;
        this.echo = echo;
        this.nowMs = nowMs;
    }

    /** Responds to the calls of other nodes from now on. */
    public static Reachability serve(int nodeId, NodeCalls calls) {
        calls.serve(EchoCalls.class, key -> () -> CompletableFuture.completedFuture(true));
        return new Reachability(
                nodeId,
                peer -> calls.on(peer, EchoCalls.class, "", CALL_TIMEOUT_MS).echo(),
                () -> TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime()));
    }

    /** Call it once, when the listeners accept connections. */
    public void start(Cluster cluster, ScheduledExecutorService timer) {
        if (poll(cluster.image().brokers(), cluster.quorum())) {
            var unused = timer.schedule(() -> start(cluster, timer), POLL_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** Returns whether a node is still awaited. If not, the result is final, and this must not be called again. */
    synchronized boolean poll(Brokers brokers, Quorum quorum) {
        deadlineMs = Math.min(deadlineMs, nowMs.getAsLong() + WAIT_MS_MAX);
        Set<Integer> silentVoters = QuorumHealth.of(quorum, brokers).down();
        awaited = brokers.nodes().stream()
                .filter(node -> node.id() != nodeId && !node.fenced())
                .map(BrokerImage::id)
                .filter(peer -> (brokers.isBroker(nodeId) && brokers.isBroker(peer) && !hasResponded(peer))
                        || silentVoters.contains(peer))
                .toList();
        if (!awaited.isEmpty() && nowMs.getAsLong() >= deadlineMs) {
            LOG.warn(
                    "The nodes {} have not connected to this node within {} s of its start, so /health/caught-up no longer waits for them."
                            + " Check advertised.listeners, DNS and the network before you stop another node",
                    awaited,
                    WAIT_MS_MAX / 1000);
            awaited = List.of();
        }
        return !awaited.isEmpty();
    }

    /** Repeats a call that has failed. */
    private boolean hasResponded(int broker) {
        CompletableFuture<Boolean> call = calls.get(broker);
        if (call == null || !call.getNow(true)) {
            call = echo.apply(broker)
                    .handle((result, failure) -> failure == null)
                    .toCompletableFuture();
            calls.put(broker, call);
        }
        return call.getNow(false);
    }

    /** What the node still waits for; empty if nothing. */
    public synchronized List<String> missing() {
        return awaited.isEmpty()
                ? List.of()
                : List.of(
                        "the nodes " + awaited
                                + " have not connected to this node since its start; they may still have its former IP address");
    }
}
