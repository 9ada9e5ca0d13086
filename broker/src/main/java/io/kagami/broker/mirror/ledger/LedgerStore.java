package io.kagami.broker.mirror.ledger;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.InternalTopic;
import io.kagami.broker.mirror.core.IncidentEntries;
import io.kagami.broker.mirror.core.LedgerIds;
import io.kagami.broker.mirror.core.LedgerKeys;
import io.kagami.broker.mirror.ledger.LedgerCalls.Counts;
import io.kagami.broker.mirror.ledger.LedgerCalls.Page;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.network.check.NodeCheck;
import io.kagami.broker.partition.shard.ShardRouter;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.LossLedger.FileEntry;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerJson;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/** The loss ledger as this broker uses it, wherever the leader of {@code __mirror_ledger} is. Thread-safe. */
public final class LedgerStore implements LossLedger, AutoCloseable {
    /** Describe says that the count is missing rather than wait for an election. */
    private static final long COUNT_TIMEOUT_MS = 3_000;

    private final Cluster cluster;
    private final InternalTopic topic;
    private final LedgerLog local;
    private final KnownDamage damage;
    private final LedgerRetention retention;
    private final IncidentDating dating;
    private final ShardRouter<LedgerCalls> router;
    /** By mirror, as of the last {@link #refreshCount}. */
    private final Map<String, Counts> counts = new ConcurrentHashMap<>();

    /** The entries that the metadata adds, by mirror and kind. */
    private volatile Map<String, Map<String, Long>> incidents = Map.of();

    public LedgerStore(ShardContext node, InternalTopic topic, NodeCheck nodes, MeterRegistry registry) {
        this.cluster = node.cluster();
        this.topic = topic;
        this.dating = new IncidentDating(cluster, node.clock());
        this.local = new LedgerLog(node, topic, registry);
        this.retention = new LedgerRetention(local);
        this.router = new ShardRouter<>(cluster, node.calls(), topic.name(), LedgerCalls.class, local);
        this.damage = new KnownDamage(cluster, nodes, this, node.clock());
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

    /** Deletes expired records from now on, whenever this broker leads the ledger. A negative retention keeps all. */
    public void retain(LongSupplier retentionMs, InstantSource settled) {
        retention.schedule(retentionMs, settled);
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
        return add(List.of(receipt), UnaryOperator.identity()).thenApply(first -> first.get(0));
    }

    /** @param abridge reduces an earlier receipt to what the caller needs */
    private CompletionStage<List<Receipt>> add(List<Receipt> receipts, UnaryOperator<Receipt> abridge) {
        Map<String, String> texts = new LinkedHashMap<>();
        receipts.forEach(receipt -> texts.put(LedgerKeys.identity(receipt), LedgerJson.write(receipt)));
        return write(ledger -> ledger.addReceipts(texts))
                .thenCompose(known -> find(known, abridge).thenApply(earlier -> {
                    if (earlier.size() < known.size()) {
                        throw new IllegalStateException("an earlier receipt in " + topic.name() + " cannot be read");
                    }
                    return Stream.concat(
                                    earlier.stream(),
                                    receipts.stream().filter(receipt -> !known.contains(LedgerKeys.identity(receipt))))
                            .toList();
                }));
    }

    @Override
    public CompletionStage<List<Receipt>> addAll(List<Receipt> receipts) {
        return add(receipts, Receipt::withoutGroups);
    }

    @Override
    public CompletionStage<List<Receipt>> receipts(List<Stop> stops) {
        return find(
                stops.stream()
                        .map(stop -> LedgerKeys.receiptIdentity(stop.topicId(), stop.stopId()))
                        .collect(Collectors.toSet()),
                Receipt::withoutGroups);
    }

    @Override
    public CompletionStage<List<LedgerEntry>> entries(List<LedgerEntry> keys) {
        return find(
                keys.stream().map(LedgerKeys::identity).collect(Collectors.toSet()),
                false,
                LedgerJson::readEntry,
                LedgerKeys::identity);
    }

    private CompletionStage<List<Receipt>> find(Set<String> identities, UnaryOperator<Receipt> abridge) {
        return find(identities, true, text -> abridge.apply(LedgerJson.readReceipt(text)), LedgerKeys::identity);
    }

    private <T> CompletionStage<List<T>> find(
            Set<String> identities, boolean receipts, Function<String, T> parse, Function<T, String> identityOf) {
        if (identities.isEmpty() || topic.partitions() == 0) {
            return CompletableFuture.completedFuture(List.of());
        }
        Map<String, T> found = new LinkedHashMap<>();
        return router.call(0, ledger -> ledger.locate(identities))
                .thenCompose(offsets -> scan(new TreeSet<>(offsets), 0, receipts, text -> {
                    T value = parse.apply(text);
                    String identity = identityOf.apply(value);
                    if (identities.contains(identity)) {
                        found.putIfAbsent(identity, value);
                    }
                }))
                .thenApply(done -> List.copyOf(found.values()));
    }

    /** Reads the pages that have these offsets, one at a time. */
    private CompletionStage<Void> scan(
            NavigableSet<Long> offsets, long fromOffset, boolean receipts, Consumer<String> each) {
        Long next = fromOffset < 0 ? null : offsets.ceiling(fromOffset);
        if (next == null) {
            return CompletableFuture.completedFuture(null);
        }
        return read(next, receipts)
                .thenComposeAsync(
                        page -> {
                            page.lines().forEach(line -> each.accept(line.text()));
                            return scan(offsets, page.nextOffset(), receipts, each);
                        },
                        Tasks.blocking("ledger-read"));
    }

    @Override
    public CompletionStage<Void> takeBack(LedgerEntry entry, long nowMs) {
        return write(ledger -> ledger.takeBack(cluster.nodeId(), entry, nowMs));
    }

    @Override
    public CompletionStage<Void> addFinding(LedgerEntry finding) {
        return write(ledger -> ledger.addFinding(finding));
    }

    @Override
    public CompletionStage<Void> repaired(Uuid topicId, int partition, Predicate<LedgerEntry> which, String how) {
        return readIndex(ledger -> ledger.findings(topicId, partition)).thenCompose(findings -> {
            List<LedgerEntry> repaired = findings.stream().filter(which).toList();
            return repaired.isEmpty()
                    ? CompletableFuture.completedFuture(null)
                    : write(ledger -> ledger.withdrawFindings(repaired, how));
        });
    }

    @Override
    public CompletionStage<List<LedgerEntry>> defects(List<Uuid> topicIds, Wait wait) {
        return await(wait, readIndex(ledger -> ledger.defects(topicIds)));
    }

    @Override
    public CompletionStage<List<LedgerEntry>> salvages(SalvageQuery query) {
        return readIndex(ledger -> ledger.salvages(query));
    }

    @Override
    public CompletionStage<Map<LedgerEntry.Kind, Long>> countUnacknowledged(Predicate<LedgerEntry> which) {
        Map<LedgerEntry.Kind, Long> counted = new EnumMap<>(LedgerEntry.Kind.class);
        return forEachUnacknowledged(which, (id, entry) -> counted.merge(entry.kind(), 1L, Long::sum))
                .thenApply(done -> counted);
    }

    @Override
    public CompletionStage<List<LedgerEntry>> unacknowledged(Predicate<LedgerEntry> which) {
        List<LedgerEntry> entries = new ArrayList<>();
        return forEachUnacknowledged(which, (id, entry) -> entries.add(entry)).thenApply(done -> entries);
    }

    @Override
    public CompletionStage<Void> acknowledge(String mirror, Predicate<LedgerEntry> which) {
        List<Uuid> ids = new ArrayList<>();
        return forEachUnacknowledged(which.and(entry -> entry.mirror().equals(mirror)), (id, entry) -> ids.add(id))
                .thenCompose(done -> {
                    CompletionStage<?> stored = CompletableFuture.completedFuture(null);
                    for (int from = 0; from < ids.size(); from += AcknowledgeMirrorLedgerRequest.ENTRIES_MAX) {
                        List<Uuid> some = List.copyOf(ids.subList(
                                from, Math.min(ids.size(), from + AcknowledgeMirrorLedgerRequest.ENTRIES_MAX)));
                        stored = stored.thenCompose(previous -> acknowledge(mirror, some));
                    }
                    return stored.thenAccept(last -> {});
                });
    }

    @Override
    public CompletionStage<List<FileEntry>> entriesWithFiles() {
        List<FileEntry> entries = new ArrayList<>();
        return forEach(
                        entry -> entry.salvaged() != null,
                        0,
                        (state, entry) -> entries.add(new FileEntry(state.id(), entry, state.acknowledgedAtMs() >= 0)))
                .thenApply(done -> entries);
    }

    private CompletionStage<Void> forEachUnacknowledged(
            Predicate<LedgerEntry> which, BiConsumer<Uuid, LedgerEntry> visitor) {
        return forEach(which, 0, (state, entry) -> {
            if (state.acknowledgedAtMs() < 0) {
                visitor.accept(state.id(), entry);
            }
        });
    }

    /** Visits the matching entries and their states, one page at a time. */
    private CompletionStage<Void> forEach(
            Predicate<LedgerEntry> which, long fromOffset, BiConsumer<LedgerEntryState, LedgerEntry> visitor) {
        if (fromOffset < 0) {
            return CompletableFuture.completedFuture(null);
        }
        return read(fromOffset, false)
                .thenComposeAsync(
                        page -> {
                            List<Uuid> ids = new ArrayList<>();
                            List<LedgerEntry> entries = new ArrayList<>();
                            page.lines().forEach(line -> {
                                LedgerEntry entry = LedgerJson.readEntry(line.text());
                                if (which.test(entry)) {
                                    ids.add(LedgerIds.hash(line.text()));
                                    entries.add(entry);
                                }
                            });
                            return states(ids).thenCompose(states -> {
                                for (int i = 0; i < states.size(); i++) {
                                    visitor.accept(states.get(i), entries.get(i));
                                }
                                return forEach(which, page.nextOffset(), visitor);
                            });
                        },
                        Tasks.blocking("ledger-read"));
    }

    private CompletableFuture<List<LedgerEntry>> readIndex(
            Function<LedgerCalls, CompletionStage<List<LedgerEntry>>> call) {
        return topic.partitions() > 0 ? router.call(0, call) : CompletableFuture.completedFuture(List.of());
    }

    /** The unacknowledged findings of all topics, if this broker leads the ledger. */
    public List<LedgerEntry> openFindings() {
        return local.openFindings();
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
        return promptly(router.call(0, ledger -> ledger.count(mirror))).thenAccept(found -> counts.put(mirror, found));
    }

    private <T> CompletionStage<T> await(Wait wait, CompletableFuture<T> call) {
        return wait == Wait.BRIEFLY ? promptly(call) : call;
    }

    private <T> CompletionStage<T> promptly(CompletableFuture<T> call) {
        return Tasks.orTimeout(call, COUNT_TIMEOUT_MS)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        failure instanceof TimeoutException
                                ? new TimeoutException("the leader of " + topic.name() + " does not respond")
                                : failure));
    }

    public KnownDamage knownDamage() {
        return damage;
    }

    @Override
    public CompletionStage<Map<String, List<Notice>>> damage(Wait wait) {
        return damage.byTopic(wait);
    }

    CompletionStage<Void> addLoss(LedgerEntry loss, boolean copied) {
        return write(ledger -> ledger.addLoss(loss, copied));
    }

    CompletionStage<Boolean> proposeLoss(LedgerEntry loss) {
        return write(ledger -> ledger.proposeLoss(loss));
    }

    CompletionStage<List<LedgerEntry>> openLosses(Wait wait) {
        return await(wait, readIndex(LedgerCalls::openLosses));
    }

    List<LedgerEntry> ledLosses() {
        return local.ledLosses();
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

    @Override
    public CompletionStage<List<LedgerEntryState>> acknowledge(String mirror, List<Uuid> entryIds) {
        return write(ledger -> ledger.acknowledge(mirror, entryIds));
    }

    /** Before the partitions close. What is being written still ends. */
    @Override
    public void close() {
        retention.close();
        local.close();
    }
}
