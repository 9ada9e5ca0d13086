package io.kagami.broker.mirror.ledger;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.cluster.InternalTopic;
import io.kagami.broker.core.mirror.IncidentEntries;
import io.kagami.broker.core.mirror.LedgerJson;
import io.kagami.broker.mirror.ledger.LedgerCalls.Counts;
import io.kagami.broker.mirror.ledger.LedgerCalls.Page;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.mirror.shard.ShardRouter;
import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.Receipt;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import io.kagami.protocol.platform.Tasks;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;

/** The loss ledger as this broker uses it, wherever the leader of {@code __mirror_ledger} is. Thread-safe. */
public final class LedgerStore implements LossLedger, AutoCloseable {
    /** Describe says that the count is missing rather than wait for an election. */
    private static final long COUNT_TIMEOUT_MS = 3_000;

    private final Cluster cluster;
    private final InternalTopic topic;
    private final LedgerLog local;
    private final IncidentDating dating;
    private final ShardRouter<LedgerCalls> router;
    /** By mirror, as of the last {@link #refreshCount}. */
    private final Map<String, Counts> counts = new ConcurrentHashMap<>();

    /** The entries that the metadata adds, by mirror and kind. */
    private volatile Map<String, Map<String, Long>> incidents = Map.of();

    public LedgerStore(ShardContext node, InternalTopic topic, MeterRegistry registry) {
        this.cluster = node.cluster();
        this.topic = topic;
        this.dating = new IncidentDating(cluster, node.clock());
        this.local = new LedgerLog(node, topic, registry);
        this.router = new ShardRouter<>(cluster, node.calls(), topic.name(), LedgerCalls.class, local);
    }

    /** Partitions must follow the cluster already. */
    public void start() {
        cluster.listen((before, after) -> {
            if (!before.incidents().equals(after.incidents())) {
                incidents = IncidentEntries.counts(after.incidents());
                local.onIncidents(after.incidents());
            }
            local.follow(incidents);
            dating.follow();
            counts.keySet().retainAll(after.mirrors().keySet());
        });
    }

    private <T> CompletionStage<T> write(Function<LedgerCalls, CompletionStage<T>> change) {
        return topic.ensure().thenCompose(exists -> router.call(0, change));
    }

    @Override
    public CompletionStage<LedgerEntry> add(LedgerEntry entry) {
        return write(ledger -> ledger.addEntry(cluster.nodeId(), entry)).thenApply(LedgerJson::readEntry);
    }

    @Override
    public CompletionStage<Receipt> add(Receipt receipt) {
        return write(ledger -> ledger.addReceipt(LedgerJson.write(receipt))).thenApply(LedgerJson::readReceipt);
    }

    @Override
    public CompletionStage<Void> takeBack(LedgerEntry entry, long nowMs) {
        return write(ledger -> ledger.takeBack(cluster.nodeId(), entry, nowMs));
    }

    @Override
    public Map<LedgerEntry.Kind, Long> count(String mirror) {
        return counts.getOrDefault(mirror, Counts.NONE).entries();
    }

    @Override
    public Map<String, Long> countAcknowledged(String mirror) {
        return counts.getOrDefault(mirror, Counts.NONE).acknowledged();
    }

    @Override
    public Map<String, Long> countIncidents(String mirror) {
        return incidents.getOrDefault(mirror, Map.of());
    }

    @Override
    public CompletionStage<Void> refreshCount(String mirror) {
        if (topic.partitions() == 0) {
            return CompletableFuture.completedFuture(null);
        }
        return Tasks.orTimeout(router.call(0, ledger -> ledger.count(mirror)), COUNT_TIMEOUT_MS)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        failure instanceof TimeoutException
                                ? new TimeoutException("the leader of " + topic.name() + " does not respond")
                                : failure))
                .thenAccept(found -> counts.put(mirror, found));
    }

    public CompletionStage<Page> read(long fromOffset, boolean receipts) {
        return topic.partitions() == 0
                ? CompletableFuture.completedFuture(new Page(List.of(), -1))
                : router.call(0, ledger -> ledger.read(fromOffset, receipts));
    }

    public CompletionStage<List<LedgerEntryState>> states(List<Uuid> entryIds) {
        return topic.partitions() == 0 || entryIds.isEmpty()
                ? CompletableFuture.completedFuture(entryIds.stream()
                        .map(id -> new LedgerEntryState(id, -1))
                        .toList())
                : router.call(0, ledger -> ledger.states(entryIds));
    }

    /** See {@link LedgerCalls#acknowledge}. */
    public CompletionStage<List<LedgerEntryState>> acknowledge(String mirror, List<Uuid> entryIds) {
        return write(ledger -> ledger.acknowledge(mirror, entryIds));
    }

    /** Before the partitions close. What is being written still ends. */
    @Override
    public void close() {
        local.close();
    }
}
