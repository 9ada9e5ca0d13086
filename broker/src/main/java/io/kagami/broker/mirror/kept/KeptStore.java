package io.kagami.broker.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.SharedCall;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.KeptRangesChanged;
import io.kagami.broker.metadata.core.KeptRangesChanged.Replacement;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.records.PinnedRange;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/** Finds, reads, changes and ends the cluster's kept ranges from any node. Thread-safe; nothing blocks. */
public final class KeptStore {
    /** It covers an election, and the copy of one segment on a slow disk. */
    private static final long PATIENCE_MS = 60_000;

    private static final long FIRST_PAUSE_MS = 10;
    private static final long PAUSE_MS_MAX = 500;
    private static final int REPLACEMENTS_MAX = 200;

    private static final Set<Short> TRANSIENT = Set.of(
            Errors.NOT_LEADER_OR_FOLLOWER.code(),
            Errors.BROKER_NOT_AVAILABLE.code(),
            Errors.COORDINATOR_NOT_AVAILABLE.code());

    private final Cluster cluster;
    private final NodeCalls calls;
    private final Optional<OffloadedRanges> offloaded;
    private final SharedCall<Replacement, ClusterImage> changes;

    public KeptStore(Cluster cluster, NodeCalls calls, Optional<OffloadedRanges> offloaded) {
        this.cluster = cluster;
        this.calls = calls;
        this.offloaded = offloaded;
        this.changes =
                new SharedCall<>(all -> cluster.propose(new KeptRangesChanged(all)), REPLACEMENTS_MAX, image -> 0);
    }

    /** Includes the empty ones. */
    public List<KeptRange> all() {
        return cluster.image().topicIndex().keptRanges();
    }

    /** The newest comes first. Includes the empty ones. */
    public List<KeptRange> of(MirrorPartition origin) {
        return cluster.image().topicIndex().keptRangesOf(idOf(origin)).stream()
                .sorted(Comparator.comparingLong(KeptRange::begunAtMs).reversed())
                .toList();
    }

    /** The range that has the most of a handover's or an undo's records. */
    public Optional<KeptRange> owned(MirrorPartition origin, long owner) {
        return of(origin).stream()
                .filter(range -> range.purpose().owner() == owner && !range.isEmpty())
                .max(Comparator.comparingLong(KeptRange::toOffset));
    }

    static PartitionId idOf(MirrorPartition origin) {
        return new PartitionId(origin.topicId(), origin.partition());
    }

    public Optional<KeptRange> find(String name) {
        return KeptLogs.find(cluster.image(), name);
    }

    static Refused gone(String name) {
        return new Refused(
                Errors.RESOURCE_NOT_FOUND.code(),
                "the kept range " + name
                        + " does not exist, or no longer; the mirrors kept command lists the present ones");
    }

    /** See {@link KeptCalls#read}. It begins at the range's first offset. */
    public CompletableFuture<ByteBuffer> read(String name, long offset) {
        return Flow.attempt(() -> {
            KeptRange range = find(name).orElseThrow(() -> gone(name));
            long first = Math.max(offset, range.fromOffset());
            PinnedRange pinned = range.pinned().orElse(null);
            if (pinned == null || first >= pinned.toOffset()) {
                return atLeader(name, leader -> leader.read(name, first));
            }
            return bucket().read(pinned, first)
                    .thenCompose(batches ->
                            batches.hasRemaining() ? completedFuture(batches) : read(name, pinned.toOffset()));
        });
    }

    OffloadedRanges bucket() {
        return offloaded.orElseThrow(() -> new Refused(
                Errors.KAFKA_STORAGE_ERROR.code(),
                "kept records are in the bucket, but node " + cluster.nodeId() + " has no bucket.url"));
    }

    /**
     * Applies the rule to the range as it is, again after any concurrent change. A range that is gone counts as changed.
     *
     * @param rule its empty result ends the range
     */
    public CompletableFuture<Void> change(String name, Function<KeptRange, Optional<KeptRange>> rule) {
        Optional<KeptRange> current = find(name);
        Optional<KeptRange> next = current.flatMap(rule);
        if (next.equals(current)) {
            return completedFuture(null);
        }
        // The pin goes first, so that a failure leaves the range that leads to it.
        return Flow.attempt(() -> next.isEmpty() ? releasePin(current.orElseThrow()) : completedFuture(null))
                .thenCompose(released -> changes.request(new Replacement(current.orElseThrow(), next)))
                .thenCompose(
                        after -> KeptLogs.find(after, name).equals(next) ? completedFuture(null) : change(name, rule));
    }

    /** The imported files of several replicas can have named the same pin. */
    private CompletableFuture<Void> releasePin(KeptRange range) {
        Optional<String> pin = range.pinned().map(PinnedRange::pin);
        boolean shared = of(range.origin()).stream()
                .anyMatch(other -> !other.name().equals(range.name())
                        && other.pinned().map(PinnedRange::pin).equals(pin));
        return pin.isEmpty() || shared ? completedFuture(null) : bucket().release(pin.get());
    }

    /** Repeats the call for a limited time while the range's log has no leader that responds. */
    <T> CompletableFuture<T> atLeader(String name, Function<KeptCalls, CompletionStage<T>> call) {
        return atLeader(name, call, FIRST_PAUSE_MS, PATIENCE_MS);
    }

    private <T> CompletableFuture<T> atLeader(
            String name, Function<KeptCalls, CompletionStage<T>> call, long pauseMs, long patienceMs) {
        return Tasks.orTimeout(
                        Flow.attempt(() -> call.apply(calls.on(leaderOf(name), KeptCalls.class, "", PATIENCE_MS)))
                                .copy(),
                        PATIENCE_MS)
                .exceptionallyCompose(failure ->
                        patienceMs > 0 && TRANSIENT.contains(Refused.codeOf(Causes.of(failure)))
                                ? CompletableFuture.runAsync(() -> {}, Tasks.delayed(pauseMs))
                                        .thenCompose(later -> atLeader(
                                                name, call, Math.min(PAUSE_MS_MAX, 2 * pauseMs), patienceMs - pauseMs))
                                : failedFuture(failure));
    }

    private int leaderOf(String name) {
        PartitionImage partition = KeptLogs.topic(cluster.image(), name)
                .orElseThrow(() -> gone(name))
                .partition(0);
        if (partition.ledBy(cluster.nodeId())) {
            return cluster.nodeId();
        } else if (partition.leader() == PartitionImage.NO_LEADER) {
            throw new Refused(
                    Errors.NOT_LEADER_OR_FOLLOWER.code(),
                    "the kept range " + name + " has no leader; start the nodes " + partition.replicas());
        }
        return partition.leader();
    }
}
