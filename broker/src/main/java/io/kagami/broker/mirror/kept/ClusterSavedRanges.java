package io.kagami.broker.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Partitions;
import io.kagami.log.LogName;
import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SavedRanges;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.KeptItem.Cause;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The kept ranges, and the salvage files of all nodes, as the mirror engine sees them. Thread-safe. */
final class ClusterSavedRanges implements SavedRanges {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSavedRanges.class);
    private static final long LIST_TIMEOUT_MS = 10_000;
    private static final long FILE_TIMEOUT_MS = 120_000;

    private final Cluster cluster;
    private final NodeCalls calls;
    private final Partitions partitions;
    private final KeptStore store;
    private final RangeWriter writer;

    ClusterSavedRanges(ShardContext node, KeptStore store, RangeWriter writer) {
        this.writer = writer;
        this.store = store;
        this.cluster = node.cluster();
        this.calls = node.calls();
        this.partitions = node.partitions();
    }

    @Override
    public List<KeptRange> kept() {
        return store.all().stream().filter(range -> !range.isEmpty()).toList();
    }

    @Override
    public List<KeptRange> keptOf(MirrorPartition origin) {
        return store.of(origin).stream().filter(range -> !range.isEmpty()).toList();
    }

    @Override
    public CompletionStage<ByteBuffer> read(KeptId id, long offset) {
        return store.read(id.range(), Math.max(offset, id.fromOffset()));
    }

    @Override
    public CompletionStage<Void> end(KeptId id) {
        return store.change(id.range(), range -> range.from(id.toOffset()));
    }

    @Override
    public CompletionStage<Void> endIfWhole(KeptId id) {
        return store.change(
                id.range(),
                range -> range.fromOffset() < id.fromOffset() ? Optional.of(range) : range.from(id.toOffset()));
    }

    @Override
    public Optional<MirrorPartition> logOf(KeptRange range) {
        return KeptLogs.topic(cluster.image(), range.name())
                .map(topic -> new MirrorPartition(range.origin().mirror(), topic.name(), topic.id(), 0));
    }

    @Override
    public CompletionStage<Void> markReturned(KeptId id, long stopId) {
        return store.change(
                id.range(),
                range -> Optional.of(
                        range.toOffset() > id.toOffset()
                                ? range
                                : range.with(range.purpose().returnedBy(stopId))));
    }

    @Override
    public boolean lacksSpace() {
        return !partitions.fullDisks().isEmpty();
    }

    @Override
    public CompletionStage<Void> relabel(KeptId id, Cause cause) {
        return store.change(id.range(), range -> Optional.of(range.with(KeptRange.Purpose.of(cause))));
    }

    /** The copy shares a pin. Its log does not know the transactions that are open at the pin's end, so it then gets all later batches. */
    @Override
    public CompletionStage<?> copy(KeptId id, KeptRange.Purpose purpose) {
        return Flow.attempt(() -> {
            KeptRange range = store.find(id.range()).orElseThrow(() -> KeptStore.gone(id.range()));
            return writer.keep(
                    new RangeWriter.Request(range.origin(), purpose, id.fromOffset(), id.toOffset()),
                    new Batches(
                            offset -> store.read(id.range(), offset).join(),
                            range.pinned().isPresent() ? Long.MAX_VALUE : id.toOffset(),
                            -1,
                            0),
                    range.pinned());
        });
    }

    @Override
    public CompletionStage<Inventory> list() {
        return onAll(node -> on(node, LIST_TIMEOUT_MS, SavedRangeCalls::list).exceptionally(failure -> {
                    LOG.atDebug()
                            .addKeyValue("node", node)
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("A node has not listed its salvage files");
                    return new Inventory(List.of(), List.of(node));
                }))
                .thenApply(nodes -> new Inventory(
                        nodes.stream().flatMap(node -> node.ranges().stream()).toList(),
                        nodes.stream()
                                .flatMap(node -> node.silentNodes().stream())
                                .toList()));
    }

    /** The ledger of a recovered cluster also names nodes of the original one. */
    @Override
    public CompletionStage<ByteBuffer> read(int node, String path, long offset) {
        if (node == Salvaged.ALL_REPLICAS) {
            return read(KeptId.parse(path).orElseThrow(), offset);
        }
        return cluster.image().brokers().isBroker(node)
                ? on(node, FILE_TIMEOUT_MS, files -> files.read(path, offset))
                : CompletableFuture.failedFuture(new Refused(
                        Errors.RESOURCE_NOT_FOUND.code(),
                        "the salvage file " + path + " is on node " + node + ", which is not in this cluster"));
    }

    @Override
    public CompletionStage<Void> remove(int node, String path) {
        return cluster.image().brokers().isBroker(node)
                ? on(node, FILE_TIMEOUT_MS, files -> files.remove(path))
                : completedFuture(null);
    }

    /** Whether a file other than this node's given one names the pin. Fails unless all brokers respond. */
    CompletableFuture<Boolean> isNamedElsewhere(String pin, LogName log, String ownPath) {
        return onAll(node -> on(node, LIST_TIMEOUT_MS, files -> files.filesNaming(pin, log.topic(), log.partition()))
                        .thenApply(paths ->
                                paths.stream().anyMatch(path -> node != cluster.nodeId() || !path.equals(ownPath))))
                .thenApply(nodes -> nodes.contains(true));
    }

    private <T> CompletableFuture<List<T>> onAll(IntFunction<CompletableFuture<T>> call) {
        List<CompletableFuture<T>> responses = cluster.image().brokers().all().stream()
                .map(broker -> call.apply(broker.id()))
                .toList();
        return CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        all -> responses.stream().map(CompletableFuture::join).toList());
    }

    private <T> CompletableFuture<T> on(int node, long timeoutMs, Function<SavedRangeCalls, CompletionStage<T>> call) {
        Brokers brokers = cluster.image().brokers();
        if (node != cluster.nodeId() && !brokers.isActive(node)) {
            return CompletableFuture.failedFuture(new Refused(
                    Errors.BROKER_NOT_AVAILABLE.code(),
                    "node " + node + " is down, so its salvage files are not available; start it"));
        }
        // The copy times out also if this node's own disk hangs.
        return Tasks.orTimeout(
                Flow.attempt(() -> call.apply(calls.on(node, SavedRangeCalls.class, "", timeoutMs)))
                        .copy(),
                timeoutMs);
    }
}
