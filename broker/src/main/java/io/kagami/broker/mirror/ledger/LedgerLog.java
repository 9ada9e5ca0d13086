package io.kagami.broker.mirror.ledger;

import static io.kagami.broker.mirror.core.LedgerIds.hash;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.InternalTopic;
import io.kagami.broker.metadata.core.Incidents;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.mirror.core.IncidentEntries;
import io.kagami.broker.mirror.core.LedgerKeys;
import io.kagami.broker.mirror.core.StoreRow;
import io.kagami.broker.mirror.ledger.Acknowledgements.Acknowledgement;
import io.kagami.broker.mirror.ledger.Acknowledgements.Subject;
import io.kagami.broker.mirror.ledger.LedgerCalls.Counts;
import io.kagami.broker.mirror.ledger.LedgerCalls.Line;
import io.kagami.broker.mirror.ledger.LedgerCalls.Page;
import io.kagami.broker.mirror.shard.GroupCommit;
import io.kagami.broker.mirror.shard.LedShards;
import io.kagami.broker.mirror.shard.LedShards.Shard;
import io.kagami.broker.mirror.shard.LogScan;
import io.kagami.broker.mirror.shard.RecordLog;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.partition.CheckedBatches;
import io.kagami.broker.partition.Partition;
import io.kagami.log.StorageFault;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LossLedger.SalvageQuery;
import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerJson;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.platform.Platform;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves {@code __mirror_ledger} while this broker leads it: entries and receipts stay in the log; in memory is where each identity has its first record.
 * Thread-safe; nothing blocks but {@link #read}, which reads a bounded piece of the log.
 */
final class LedgerLog implements LedgerCalls, AutoCloseable {
    /** Beyond it the oldest identities are forgotten, and a repeat of those would be written again. */
    private static final int IDENTITIES_MAX = 1_000_000;

    private final Cluster cluster;
    private final InternalTopic topic;
    private final LedgerMeters meters;
    private final LedShards<Adds, Index> shards;
    private final InstantSource clock;

    /** The callers include network threads, which must not wait for the disk. It ends when it is idle. */
    private final Executor reads = Platform.current().newPool("ledger-read", 1);

    /** The entries that the metadata adds, by ID. */
    private volatile Map<Uuid, Subject> incidentEntries = Map.of();

    /** The index that was published last. */
    private volatile Index published = new Index();

    private record Stored(long offset, Uuid entryIdOrNull) {}

    private record Counted(String mirror, LedgerEntry.Kind kind) {}

    /** What is known of an identity: the offset of its record, or while that is being written the text itself. */
    private record Known(long offset, String text) {}

    LedgerLog(ShardContext node, InternalTopic topic, MeterRegistry registry) {
        this.cluster = node.cluster();
        this.topic = topic;
        this.clock = node.clock();
        // A single node also reports its incidents while no ledger exists, because no other node can count them twice.
        this.meters = new LedgerMeters(
                registry,
                () -> cluster.image().brokers().singleNode()
                        || node.partitions().get(topic.name(), 0).isPresent());
        this.shards = new LedShards<>(node, topic, (number, electedEpoch) -> new Index(), loaded -> {});
    }

    /**
     * Opens or closes the log as its leadership is now.
     *
     * @param incidents the number of entries that the metadata adds, by mirror and kind
     */
    void follow(Map<String, Map<String, Long>> incidents) {
        shards.follow();
        meters.follow();
        incidents.forEach((mirror, kinds) -> kinds.forEach((kind, number) -> meters.publish(mirror, kind, number)));
        publishUnacknowledged();
    }

    void onIncidents(Incidents incidents) {
        Map<Uuid, Subject> byId = new HashMap<>();
        IncidentEntries.all(incidents)
                .forEach(entry -> byId.put(
                        entry.id(),
                        new Subject(entry.at().mirror(), entry.incident().kind().name())));
        incidentEntries = byId;
    }

    private synchronized void publishUnacknowledged() {
        Index index = published;
        Map<Uuid, Subject> incidents = incidentEntries;
        Map<Subject, Long> open = new HashMap<>();
        index.numbers.forEach(
                (key, number) -> open.put(new Subject(key.mirror(), key.kind().name()), number));
        incidents.values().forEach(subject -> open.merge(subject, 1L, Long::sum));
        index.acknowledgements
                .counts(incidents)
                .forEach((subject, number) -> open.computeIfPresent(subject, (same, all) -> all - number));
        meters.retain(subject ->
                open.containsKey(subject) || cluster.image().mirrors().containsKey(subject.mirror()));
        meters.publishUnacknowledged(open);
    }

    /** Where each identity is; on the loop of the log. */
    private final class Index implements GroupCommit.Contents<Adds> {
        private Map<Uuid, Stored> offsets = new LinkedHashMap<>();
        private volatile Acknowledgements acknowledgements = new Acknowledgements();
        private volatile OpenLosses losses = new OpenLosses();
        private volatile DefectIndex defects = new DefectIndex(this::isAcknowledged);
        private volatile SalvageIndex salvages = new SalvageIndex();
        private Map<Counted, Long> counts = new HashMap<>();
        /** The entries that have expired in this tenure, which the counters still include. */
        private final Map<Counted, Long> expired = new HashMap<>();
        /** Number of entries by mirror and kind; any thread. */
        private volatile Map<Counted, Long> numbers = Map.of();

        private boolean isAcknowledged(Uuid id) {
            return acknowledgements.contains(id);
        }

        private boolean isAcknowledged(LedgerEntry entry) {
            Stored stored = offsets.get(hash(LedgerKeys.identity(entry)));
            return stored != null && isAcknowledged(stored.entryIdOrNull());
        }

        @Override
        public void clear() {
            salvages = new SalvageIndex();
            losses = new OpenLosses();
            defects = new DefectIndex(this::isAcknowledged);
            acknowledgements = new Acknowledgements();
            offsets = new LinkedHashMap<>();
            counts = new HashMap<>();
        }

        @Override
        public void replay(long offset, byte[] key, byte[] value) {
            String identity = new String(key, StandardCharsets.UTF_8);
            if (value == null) {
                Acknowledgement.ofKey(identity).ifPresent(this::acknowledge);
            } else if (LedgerKeys.isReceipt(identity)) {
                apply(offset, new Added(identity, null, null));
            } else {
                String text = new String(value, StandardCharsets.UTF_8);
                apply(offset, new Added(identity, LedgerJson.readEntry(text), hash(text)));
            }
        }

        private void acknowledge(Acknowledgement done) {
            acknowledgements.apply(done);
            losses.remove(done.entryId());
        }

        private void apply(long offset, Added added) {
            LedgerEntry entry = added.entryOrNull();
            if (entry != null
                    && (entry.kind() == LedgerEntry.Kind.CUT_CALLED_OFF || entry.kind() == LedgerEntry.Kind.REPAIRED)) {
                Stored withdrawn = offsets.remove(hash(added.identity()));
                if (withdrawn != null) {
                    defects.remove(withdrawn.entryIdOrNull(), entry.topicId(), entry.partition());
                    acknowledgements.onWithdrawn(withdrawn.entryIdOrNull());
                }
                counts.computeIfPresent(
                        new Counted(entry.mirror(), LedgerKeys.kind(added.identity())),
                        (counted, number) -> number == 1 ? null : number - 1);
            } else if (remember(hash(added.identity()), new Stored(offset, added.entryIdOrNull())) && entry != null) {
                acknowledgements.onEntry(
                        added.entryIdOrNull(),
                        new Subject(entry.mirror(), entry.kind().name()));
                if (!entry.needsDecision()) {
                    acknowledgements.apply(new Acknowledgement(added.entryIdOrNull(), entry.timeMs()));
                }
                counts.merge(new Counted(entry.mirror(), entry.kind()), 1L, Long::sum);
                losses.add(added.entryIdOrNull(), entry);
                salvages.add(entry);
                if (entry.isDefect()) {
                    defects.add(added.entryIdOrNull(), entry);
                }
            }
        }

        private void expire(String identity, LedgerEntry entry) {
            Uuid id = offsets.remove(hash(identity)).entryIdOrNull();
            defects.remove(id, entry.topicId(), entry.partition());
            salvages.remove(entry);
            acknowledgements.onWithdrawn(id);
            Counted counted = new Counted(entry.mirror(), entry.kind());
            counts.computeIfPresent(counted, (same, number) -> number == 1 ? null : number - 1);
            expired.merge(counted, 1L, Long::sum);
        }

        /** False when it was known. */
        private boolean remember(Uuid hash, Stored stored) {
            // The retention appends a receipt again before it deletes the first copy.
            if ((stored.entryIdOrNull() == null ? offsets.put(hash, stored) : offsets.putIfAbsent(hash, stored))
                    != null) {
                return false;
            }
            if (offsets.size() > IDENTITIES_MAX) {
                acknowledgements.forget(
                        offsets.remove(offsets.keySet().iterator().next()).entryIdOrNull());
            }
            return true;
        }

        @Override
        public void loaded() {
            publish();
        }

        private void publish() {
            numbers = Map.copyOf(counts);
            counts.forEach((tags, number) ->
                    meters.publish(tags.mirror(), tags.kind(), number + expired.getOrDefault(tags, 0L)));
            published = this;
            publishUnacknowledged();
        }

        @Override
        public Adds begin() {
            return new Adds(this);
        }
    }

    /** A record of the ledger; a receipt has no entry. */
    private record Added(String identity, LedgerEntry entryOrNull, Uuid entryIdOrNull) {}

    /** Entries that become durable together. */
    private static final class Adds implements GroupCommit.Batch {
        private final Index index;
        /** By identity the text that counts after this batch; empty when it is taken back. */
        private final Map<String, Optional<String>> texts = new HashMap<>();

        private final List<StoreRow> rows = new ArrayList<>();

        /** For each row, what applies it at its offset. */
        private final List<LongConsumer> changes = new ArrayList<>();

        private long bytes;

        Adds(Index index) {
            this.index = index;
        }

        Known add(String identity, String text, LedgerEntry entryOrNull) {
            Optional<Known> first = known(identity);
            if (first.isEmpty()) {
                write(identity, text, entryOrNull, Optional.of(text));
            }
            return first.orElseGet(() -> new Known(-1, text));
        }

        Void takeBack(String identity, LedgerEntry calledOff) {
            if (known(identity).isPresent()) {
                write(identity, LedgerJson.write(calledOff), calledOff, Optional.empty());
            }
            return null;
        }

        void acknowledge(Acknowledgement done) {
            byte[] key = done.key().getBytes(StandardCharsets.UTF_8);
            rows.add(new StoreRow(key, null));
            changes.add(offset -> index.acknowledge(done));
            bytes += key.length;
        }

        private Optional<Known> known(String identity) {
            Optional<String> text = texts.get(identity);
            return text != null
                    ? text.map(there -> new Known(-1, there))
                    : Optional.ofNullable(index.offsets.get(hash(identity)))
                            .map(stored -> new Known(stored.offset(), null));
        }

        private void write(String identity, String text, LedgerEntry entryOrNull, Optional<String> counts) {
            texts.put(identity, counts);
            rows.add(new StoreRow(identity.getBytes(StandardCharsets.UTF_8), text.getBytes(StandardCharsets.UTF_8)));
            Added added = new Added(identity, entryOrNull, entryOrNull == null ? null : hash(text));
            changes.add(offset -> index.apply(offset, added));
            bytes += text.length();
        }

        @Override
        public long bytes() {
            return bytes;
        }

        @Override
        public List<StoreRow> rows() {
            return rows;
        }

        @Override
        public void apply(long baseOffset) {
            long offset = baseOffset;
            for (LongConsumer change : changes) {
                change.accept(offset++);
            }
            index.publish();
        }
    }

    @Override
    public CompletionStage<String> addEntry(int sender, LedgerEntry entry) {
        String text = LedgerJson.write(entry);
        Shard<Adds, Index> shard = shards.get(0);
        return shard.submit(adds -> {
                    requireLeader(sender, entry);
                    return adds.add(LedgerKeys.identity(entry), text, entry);
                })
                .thenCompose(found -> found.text() != null
                        ? CompletableFuture.completedFuture(found.text())
                        : CompletableFuture.supplyAsync(() -> textAt(shard.partition(), found), reads));
    }

    private void requireLeader(int sender, LedgerEntry entry) {
        if (cluster.image()
                .partition(new PartitionId(entry.topicId(), entry.partition()))
                .filter(partition -> !partition.ledBy(sender))
                .isPresent()) {
            throw new Refused(Errors.FENCED_LEADER_EPOCH.code(), "node " + sender + " no longer leads the partition");
        }
    }

    @Override
    public CompletionStage<Set<String>> addReceipts(Map<String, String> receipts) {
        return shards.get(0).submit(adds -> {
            Set<String> known = new HashSet<>();
            receipts.forEach((identity, text) -> {
                if (!text.equals(adds.add(identity, text, null).text())) {
                    known.add(identity);
                }
            });
            return known;
        });
    }

    @Override
    public CompletionStage<List<Long>> locate(Set<String> identities) {
        return shards.get(0)
                .submit(adds -> identities.stream()
                        .map(identity -> adds.index.offsets.get(hash(identity)))
                        .filter(Objects::nonNull)
                        .map(Stored::offset)
                        .toList());
    }

    /** A former leader's entry stays, because its successor may have made the same truncation. */
    @Override
    public CompletionStage<Void> takeBack(int sender, LedgerEntry entry, long nowMs) {
        return shards.get(0).submit(adds -> {
            requireLeader(sender, entry);
            return adds.takeBack(LedgerKeys.identity(entry), entry.calledOff(nowMs));
        });
    }

    @Override
    public CompletionStage<Void> addFinding(LedgerEntry finding) {
        return shards.get(0).submit(adds -> {
            if (adds.index.defects.admits(finding)) {
                adds.add(LedgerKeys.identity(finding), LedgerJson.write(finding), finding);
            }
            return null;
        });
    }

    @Override
    public CompletionStage<Void> withdrawFindings(List<LedgerEntry> findings, String how) {
        long nowMs = clock.millis();
        return shards.get(0).submit(adds -> {
            findings.forEach(finding -> adds.takeBack(LedgerKeys.identity(finding), finding.repaired(nowMs, how)));
            return null;
        });
    }

    @Override
    public CompletionStage<List<LedgerEntry>> findings(Uuid topicId, int partition) {
        return loaded().thenApply(shard -> shard.contents().defects.findings(topicId, partition));
    }

    @Override
    public CompletionStage<List<LedgerEntry>> defects(List<Uuid> topicIds) {
        return loaded().thenApply(shard -> shard.contents().defects.open(topicIds));
    }

    /** It waits for the pending writes, which can include the last entry of the partition's former leader. */
    @Override
    public CompletionStage<List<LedgerEntry>> salvages(SalvageQuery query) {
        return shards.get(0).submit(adds -> adds.index).thenApply(index -> index.salvages.find(query));
    }

    /** Empty unless this broker leads the ledger. It also releases the memory of deleted topics. */
    List<LedgerEntry> openFindings() {
        Optional<DefectIndex> defects = shards.find(0).filter(Shard::isLoaded).map(shard -> shard.contents().defects);
        defects.ifPresent(index -> index.retain(id -> cluster.image().topic(id).isPresent()));
        return defects.map(DefectIndex::openFindings).orElse(List.of());
    }

    @Override
    public CompletionStage<Void> addLoss(LedgerEntry loss, boolean copied) {
        Shard<Adds, Index> shard = shards.get(0);
        if (loss.topic().equals(topic.name())) {
            // The index must not keep entries that nobody can list or acknowledge.
            shard.commits().reload();
        }
        return shard.submit(adds -> {
            LedgerEntry entry = loss;
            while (!copied && adds.index.isAcknowledged(entry)) {
                entry = entry.repeated();
            }
            adds.add(LedgerKeys.identity(entry), LedgerJson.write(entry), entry);
            return null;
        });
    }

    @Override
    public CompletionStage<Boolean> proposeLoss(LedgerEntry loss) {
        return shards.get(0).submit(adds -> {
            adds.add(LedgerKeys.identity(loss), LedgerJson.write(loss), loss);
            return adds.index.isAcknowledged(loss);
        });
    }

    @Override
    public CompletionStage<List<LedgerEntry>> openLosses() {
        return loaded().thenApply(shard -> shard.contents().losses.all());
    }

    /** Empty unless this broker leads the ledger. */
    List<LedgerEntry> ledLosses() {
        return shards.find(0).map(shard -> shard.contents().losses.all()).orElse(List.of());
    }

    /** Completes when the whole log is known to be committed. */
    private CompletionStage<Shard<Adds, Index>> loaded() {
        Shard<Adds, Index> shard = shards.get(0);
        return shard.isLoaded() ? CompletableFuture.completedFuture(shard) : shard.submit(adds -> shard);
    }

    @Override
    public CompletionStage<Counts> count(String mirror) {
        return loaded().thenApply(shard -> {
            Map<LedgerEntry.Kind, Long> found = new EnumMap<>(LedgerEntry.Kind.class);
            shard.contents().numbers.forEach((key, number) -> {
                if (key.mirror().equals(mirror)) {
                    found.put(key.kind(), number);
                }
            });
            Map<String, Long> acknowledged = new TreeMap<>();
            shard.contents().acknowledgements.counts(incidentEntries).forEach((subject, number) -> {
                if (subject.mirror().equals(mirror)) {
                    acknowledged.put(subject.kind(), number);
                }
            });
            return new Counts(found, acknowledged);
        });
    }

    @Override
    public CompletionStage<List<LedgerEntryState>> acknowledge(String mirror, List<Uuid> entryIds) {
        long nowMs = clock.millis();
        return shards.get(0).submit(adds -> {
            List<Uuid> open = entryIds.stream()
                    .distinct()
                    .filter(id -> adds.index.acknowledgements.isOpen(mirror, id, incidentEntries))
                    .toList();
            open.forEach(id -> adds.acknowledge(new Acknowledgement(id, nowMs)));
            return open.stream().map(id -> new LedgerEntryState(id, nowMs)).toList();
        });
    }

    @Override
    public CompletionStage<List<LedgerEntryState>> states(List<Uuid> entryIds) {
        return readable()
                .thenApply(shard -> entryIds.stream()
                        .map(shard.contents().acknowledgements::state)
                        .toList());
    }

    /** Deletes the records from before that time; see {@link LedgerRetention}. It does nothing unless this broker leads the ledger. */
    CompletionStage<Void> expire(long cutoffMs) {
        Shard<Adds, Index> shard = shards.find(0).filter(Shard::isLoaded).orElse(null);
        if (shard == null) {
            return CompletableFuture.completedFuture(null);
        }
        return shard.submit(adds -> release(LedgerRetention.olderThan(cutoffMs, shard.partition()), adds))
                .thenCompose(endOffset -> endOffset < 0
                        ? CompletableFuture.completedFuture(null)
                        : shard.partition().deleteRecords(endOffset).thenCompose(deleted -> expire(cutoffMs)));
    }

    /** Returns the end offset of the rows that may be deleted once the batch is committed, or -1 if there are none. */
    private long release(List<LedgerRetention.Row> rows, Adds adds) {
        long endOffset = -1;
        for (int i = 0; i < rows.size() && release(rows.get(i), adds); i++) {
            endOffset = rows.get(i).offset() + 1;
        }
        adds.index.publish();
        return endOffset;
    }

    private boolean release(LedgerRetention.Row row, Adds adds) {
        Index index = adds.index;
        if (row.text() == null) {
            Acknowledgement.ofKey(row.key())
                    .filter(done -> incidentEntries.containsKey(done.entryId()))
                    .ifPresent(adds::acknowledge);
            return true;
        }
        Stored stored = index.offsets.get(hash(row.key()));
        if (stored == null || stored.offset() != row.offset()) {
            return true; // It was withdrawn or appended again, or it is a withdrawal.
        }
        if (LedgerKeys.isReceipt(row.key())) {
            if (LedgerRetention.isNeeded(LedgerJson.readReceipt(row.text()), cluster.image())) {
                adds.write(row.key(), row.text(), null, Optional.of(row.text()));
            } else {
                index.offsets.remove(hash(row.key()));
            }
            return true;
        }
        LedgerEntry entry = LedgerJson.readEntry(row.text());
        // A withdrawal in the same batch would lower the count a second time.
        if (adds.texts.containsKey(row.key())
                || LedgerRetention.isNeeded(entry, index.isAcknowledged(stored.entryIdOrNull()), cluster.image())) {
            return false;
        }
        index.expire(row.key(), entry);
        return true;
    }

    private static String textAt(Partition partition, Known found) {
        String[] text = new String[1];

        new LogScan(partition::view, found.offset(), partition.view().endOffset()).step((offset, key, value) -> {
            if (offset == found.offset()) {
                text[0] = new String(value, StandardCharsets.UTF_8);
            }
        });
        if (text[0] == null) {
            throw new IllegalStateException(
                    "the record at offset " + found.offset() + " of " + partition.topic() + " no longer exists");
        }
        return text[0];
    }

    @Override
    public CompletionStage<Page> read(long fromOffset, boolean receipts) {
        return readable().thenApplyAsync(shard -> page(shard.partition(), fromOffset, receipts), reads);
    }

    /** A log with one replica can be read even if it takes no writes, as when its disk is full. */
    private CompletionStage<Shard<Adds, Index>> readable() {
        Shard<Adds, Index> led = shards.get(0);
        boolean onlyReplica = topic.image()
                .filter(ledger -> ledger.partition(0).replicas().size() <= 1)
                .isPresent();
        return onlyReplica ? CompletableFuture.completedFuture(led) : loaded();
    }

    private static Page page(Partition partition, long fromOffset, boolean receipts) {
        if (!partition.readable()) {
            // A log that could not be opened has an empty view.
            throw new StorageFault("its log is offline: " + partition.trouble(), null);
        }
        long end = partition.highWatermark();
        long from = Math.max(fromOffset, partition.view().startOffset());
        if (from >= end) {
            return new Page(List.of(), -1);
        }
        LogScan scan = new LogScan(partition::view, from, end);
        PageBuilder page = new PageBuilder(receipts);
        boolean more = scan.step(page);
        return page.build(more ? scan.offset() : -1);
    }

    /** Ends a page within a batch if necessary, because an earlier release wrote batches of any size. */
    private static final class PageBuilder implements RecordLog.Rows {
        private final boolean receipts;
        private final List<Line> lines = new ArrayList<>();
        private long bytes;
        private long firstOmittedOffset = -1;

        PageBuilder(boolean receipts) {
            this.receipts = receipts;
        }

        @Override
        public void row(long offset, byte[] key, byte[] value) {
            if (value == null || LedgerKeys.isReceipt(new String(key, StandardCharsets.UTF_8)) != receipts) {
                return;
            }
            if (bytes < CheckedBatches.CHUNK_BYTES) {
                lines.add(line(new String(value, StandardCharsets.UTF_8), receipts));
                bytes += value.length;
            } else if (firstOmittedOffset < 0) {
                firstOmittedOffset = offset;
            }
        }

        Page build(long nextBatchOffset) {
            return new Page(lines, firstOmittedOffset < 0 ? nextBatchOffset : firstOmittedOffset);
        }
    }

    private static Line line(String text, boolean isReceipt) {
        if (isReceipt) {
            Receipt receipt = LedgerJson.readReceipt(text);
            return new Line(receipt.mirror(), receipt.topic(), text);
        }
        LedgerEntry entry = LedgerJson.readEntry(text);
        return new Line(entry.mirror(), entry.topic(), text);
    }

    @Override
    public void close() {
        shards.close();
    }
}
