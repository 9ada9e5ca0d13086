package io.kagami.mirror.failover.stop;

import io.kagami.mirror.Failpoint;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.lag.LagMemory;
import io.kagami.mirror.copy.start.LeftOutRanges;
import io.kagami.mirror.copy.start.MissingTopics;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.copy.StartOffsets;
import io.kagami.mirror.core.failover.Drain;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.mirror.core.failover.StopFigures;
import io.kagami.mirror.cut.coordinator.ConsistentCuts;
import io.kagami.mirror.failover.core.ReceiptGroups;
import io.kagami.mirror.failover.stop.core.ReceiptDraft;
import io.kagami.mirror.loop.Batcher;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LossLedger.Stop;
import io.kagami.mirror.ports.LossLedger.Wait;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.StopReport;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.sync.covered.GroupComparison.Row;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.GroupReceipt;
import io.kagami.protocol.status.Notice;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a stop's receipt when all partitions of the topic are writable; the first receipt of a stop is final. Everything but the source's figures comes
 * from durable state, so a receipt can also be written after a crash. Used on the mirror's loop only.
 */
public final class Receipts {
    private static final Logger LOG = LoggerFactory.getLogger(Receipts.class);
    private static final long POLL_MS = 1_000;
    private static final long PAUSE_FIRST_MS = 100;
    private static final long PAUSE_MAX_MS = 5_000;
    private static final long STATUS_PATIENCE_MS = 15_000;
    private static final int BYTES_PER_WRITE = 1 << 20;

    /** An estimate of a receipt's JSON for each partition, without the groups. */
    private static final int PARTITION_BYTES = 700;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final SourceEndLookup ends;
    private final Syncs syncs;
    private final LagMemory lags;
    private final ConsistentCuts cuts;
    private final Assessor assessor;
    private final MissingTopics missingTopics;

    private final Consumer<String> written;
    private final Map<String, Receipt> latest = new HashMap<>();
    private final Set<Stop> inWork = new HashSet<>();

    /** The stops that a leader has reported during an attempt, which may have come too early for that leader. */
    private final Set<Stop> reportedAgain = new HashSet<>();

    private final Batcher<LocalTopic> released;
    /** What drains have confirmed with the source, until the receipt uses it. */
    private final Map<MirrorPartition, Drain> drained = new HashMap<>();

    /** At most one for each topic. They wait here, because the ledger keeps the JSON of every receipt that it has yet to write. */
    private final Queue<Draft> queued = new ArrayDeque<>();

    private final Supplier<? extends List<?>> changes;

    /** Whether a stopped topic may lack its receipt although no topic has changed. */
    private boolean incomplete;

    private boolean writing;
    private boolean closed;

    private record Draft(Receipt receipt, int bytes) {}

    /** What the stores have about some stopped topics. */
    private record Findings(
            Defects defects, Map<MirrorPartition, OffsetGap> gaps, Function<String, List<Notice>> omitted) {}

    /**
     * @param written a receipt of this topic is there now
     */
    public Receipts(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Syncs syncs,
            LagMemory lags,
            Assessor assessor,
            MissingTopics missingTopics,
            Consumer<String> written) {
        this.missingTopics = missingTopics;
        this.assessor = assessor;
        this.cuts = assessor.cuts();
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.ends = new SourceEndLookup(mirror, source);
        this.syncs = syncs;
        this.lags = lags;
        this.written = written;
        this.changes = mirror.cluster().topicDeltas(mirror.name());
        this.released = Batcher.lingering(
                mirror.executor(), topics -> PartitionLeaders.batches(topics).forEach(this::request));
    }

    /** The receipt of the topic's last stop without its group offsets, or null. */
    public Receipt of(LocalTopic topic) {
        Receipt receipt = latest.get(topic.name());
        boolean same = receipt != null
                && receipt.stopId() == topic.desiredIndex()
                && receipt.topicId().equals(topic.topicId());
        return same ? receipt : null;
    }

    /** Loads the receipts of earlier coordinators. One that cannot be loaded is built again, and the ledger then responds with the first. */
    public void begin() {
        List<Stop> stops = mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(this::isDue)
                .map(Receipts::stopOf)
                .toList();
        inWork.addAll(stops);
        Consumer<List<Receipt>> loaded = found -> {
            found.forEach(this::remember);
            stops.forEach(inWork::remove);
            poll();
        };
        mirror.whenDone(mirror.ledger().receipts(stops), loaded, failure -> {
            LOG.atInfo()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("reason", Texts.reason(failure))
                    .log("Cannot load the stop receipts yet");
            loaded.accept(List.of());
        });
    }

    /** The last partition can become writable while there is no coordinator, and a leader can fail before it has reported. */
    private void poll() {
        if (!closed) {
            if (!changes.get().isEmpty() || incomplete) {
                latest.keySet().removeIf(topic -> mirror.cluster().topic(topic).isEmpty());
                drained.keySet()
                        .removeIf(id -> mirror.cluster().topic(id.topic()).isEmpty());
                List<LocalTopic> lacking = mirror.cluster().topicsOf(mirror.name()).stream()
                        .filter(topic -> topic.role().isStopped() && of(topic) == null)
                        .toList();
                incomplete = !lacking.isEmpty();
                lacking.forEach(this::consider);
            }
            mirror.executor().after(leaders.pollMs(POLL_MS), this::poll);
        }
    }

    private static Stop stopOf(LocalTopic topic) {
        return new Stop(topic.topicId(), topic.desiredIndex());
    }

    private boolean isDue(LocalTopic topic) {
        return topic.role().isStopped() && of(topic) == null && !inWork.contains(stopOf(topic)) && isReleased(topic);
    }

    boolean isReleased(LocalTopic topic) {
        return mirror.partitionsOf(topic).stream().allMatch(mirror.leadership()::released);
    }

    void onDrained(Map<MirrorPartition, Drain> confirmed) {
        drained.putAll(confirmed);
    }

    /** Writes the topic's receipt if it has none and all its partitions are writable. */
    public void onWritable(String name) {
        mirror.cluster().topic(name).ifPresent(topic -> {
            if (inWork.contains(stopOf(topic))) {
                reportedAgain.add(stopOf(topic));
            }
            consider(topic);
        });
    }

    private void consider(LocalTopic topic) {
        if (isDue(topic)) {
            inWork.add(stopOf(topic));
            released.add(topic);
        }
    }

    private void noteMissedCuts(List<LocalTopic> topics) {
        syncs.groupsAtStop()
                .onCutMissed(topics.stream()
                        .filter(cuts::wasMissed)
                        .map(LocalTopic::name)
                        .toList());
    }

    /** A receipt is final, so it waits until the ledger can be read. */
    private void request(List<LocalTopic> topics) {
        CompletableFuture<Map<MirrorPartition, OffsetGap>> skipped = assessor.gaps()
                .of(topics.stream()
                        .flatMap(topic -> mirror.partitionsOf(topic).stream())
                        .toList());
        CompletableFuture<Function<String, List<Notice>>> omitted =
                missingTopics.read().thenApply(new OmittedTopics(mirror, source)::forReceipts);
        mirror.whenDone(
                Defects.readWithDamage(mirror, topics, Wait.PATIENTLY)
                        .thenCombine(
                                cuts.prepareReceipts(topics).thenRun(() -> noteMissedCuts(topics)),
                                (defects, prepared) -> defects)
                        .thenCompose(defects ->
                                skipped.thenCombine(omitted, (gaps, others) -> new Findings(defects, gaps, others))),
                findings -> request(topics, findings),
                failure -> postpone(topics, failure));
    }

    /** The next poll tries these topics again. */
    private void postpone(List<LocalTopic> topics, Throwable failure) {
        LOG.atInfo()
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("reason", Texts.reason(failure))
                .log("Cannot read the ledger for the stop receipts; retrying");
        retain(topics, topic -> false);
    }

    private void request(List<LocalTopic> topics, Findings findings) {
        mirror.whenDone(
                leaders.statuses(topics.stream().map(LocalTopic::name).toList(), STATUS_PATIENCE_MS), statuses -> {
                    List<LocalTopic> writable = retain(
                            topics,
                            topic -> statuses.of(topic.name()).stream()
                                            .filter(PartitionStatus::writable)
                                            .count()
                                    == topic.partitions());
                    mirror.whenDone(leaders.stopReports(writable), all -> {
                        Map<Uuid, List<StopReport>> reports = all.stream()
                                .collect(Collectors.groupingBy(
                                        report -> report.id().topicId()));
                        List<LocalTopic> ready = retain(
                                writable,
                                topic -> reports.getOrDefault(topic.topicId(), List.of())
                                                .size()
                                        == topic.partitions());
                        mirror.whenDone(
                                truncations(ready, reports),
                                truncated -> collect(ready, reports, statuses, findings, truncated),
                                failure -> postpone(ready, failure));
                    });
                });
    }

    /** Only the ledger still knows what a consistent failover has truncated, if the leader has changed since. */
    private CompletionStage<Map<PartitionName, Receipt.Truncated>> truncations(
            List<LocalTopic> topics, Map<Uuid, List<StopReport>> reports) {
        List<LedgerEntry> keys = new ArrayList<>();
        for (LocalTopic topic : topics) {
            for (StopReport report : reports.get(topic.topicId())) {
                if (topic.role().lastStop().isConsistent() && report.position() != null) {
                    keys.add(report.id()
                            .ledgerEntry(
                                    -1,
                                    LedgerEntry.Kind.BEYOND_CUT,
                                    report.position().endOffset(),
                                    -1,
                                    topic.desiredIndex(),
                                    -1,
                                    "",
                                    null));
                }
            }
        }
        return mirror.ledger()
                .entries(keys)
                .thenApply(entries -> entries.stream()
                        .collect(Collectors.toMap(
                                entry -> new PartitionName(entry.topic(), entry.partition()),
                                entry -> new Receipt.Truncated(
                                        entry.lastOffset() - entry.firstOffset() + 1, entry.salvaged() != null))));
    }

    /** Returns the topics that are ready, and leaves the others to a later attempt. */
    private List<LocalTopic> retain(List<LocalTopic> topics, Predicate<LocalTopic> ready) {
        Map<Boolean, List<LocalTopic>> parts = topics.stream().collect(Collectors.partitioningBy(ready));
        for (LocalTopic topic : parts.get(false)) {
            inWork.remove(stopOf(topic));
            if (reportedAgain.remove(stopOf(topic))) {
                onWritable(topic.name());
            }
        }
        return parts.get(true);
    }

    private void collect(
            List<LocalTopic> topics,
            Map<Uuid, List<StopReport>> reports,
            StatusSnapshot statuses,
            Findings findings,
            Map<PartitionName, Receipt.Truncated> truncated) {
        Map<MirrorPartition, StopFigures> figures = new HashMap<>();
        List<StopReport> unconfirmed = new ArrayList<>();
        for (LocalTopic topic : topics) {
            for (StopReport report : reports.get(topic.topicId())) {
                Drain confirmed = drained.remove(report.id());
                if (confirmed != null && topic.role().wasDrained()) {
                    figures.put(report.id(), figures(confirmed, report.position()));
                } else {
                    figures.put(report.id(), report.before().figures());
                    unconfirmed.add(report);
                }
            }
        }
        mirror.whenDone(ends.find(topics, unconfirmed), found -> {
            figures.putAll(found);
            unconfirmed.forEach(report -> figures.put(
                    report.id(),
                    lags.recall(
                            report,
                            figures.get(report.id()),
                            truncated.get(report.id().at()))));
            topics.forEach(topic -> mirror.whenDone(syncs.groupOffsets(topic), offsets -> {
                StartOffsets starts = LeftOutRanges.of(mirror, topic, statuses.of(topic.name()));
                List<ReceiptDraft.Partition> partitions = new ArrayList<>();
                for (StopReport report : reports.get(topic.topicId())) {
                    MirrorPartition id = report.id();
                    CopyBack restored = mirror.pushes()
                            .retained()
                            .copyBack(id)
                            .filter(copy -> copy.stopId() == topic.desiredIndex())
                            .orElse(null);
                    partitions.add(new ReceiptDraft.Partition(
                            report,
                            figures.get(id),
                            starts.leftOut(id.partition()),
                            restored,
                            findings.gaps().get(id),
                            truncated.get(id.at())));
                }
                queued.add(draft(topic, partitions, offsets, statuses, findings));
                if (queued.size() == 1) {
                    mirror.executor().post(this::writeQueued);
                }
            }));
        });
    }

    /** The stop happened between the drain's last measurement and now. If the leader's clock contradicts that, the measurement gets the largest possible age. */
    private StopFigures figures(Drain proof, LastPosition stop) {
        long nowMs = mirror.executor().nowMs();
        long ageMs = mirror.executor().elapsedMs() - proof.measuredAtMs();
        long stoppedAtMs = stop == null ? nowMs : stop.stoppedAtMs();
        boolean plausible = stoppedAtMs >= nowMs - ageMs && stoppedAtMs <= nowMs;
        long measuredAtMs = (plausible ? nowMs : stoppedAtMs) - ageMs;
        return new StopFigures(proof.sourceEnd(), measuredAtMs, measuredAtMs, -1, false);
    }

    private static ReceiptGroups groups(List<Row> offsets) {
        return ReceiptGroups.of(offsets.stream()
                .map(row -> new GroupReceipt(
                        row.group(), row.at().partition(), row.offset(), row.ageMs(), row.difference()))
                .toList());
    }

    private void writeQueued() {
        if (writing || queued.isEmpty()) {
            return;
        }
        writing = true;
        List<Receipt> batch = new ArrayList<>();
        long bytes = 0;
        while (!queued.isEmpty() && bytes < BYTES_PER_WRITE) {
            Draft draft = queued.remove();
            bytes += draft.bytes();
            batch.add(draft.receipt());
        }
        attempt(batch, 1);
    }

    private void remember(Receipt receipt) {
        inWork.remove(Stop.of(receipt));
        reportedAgain.remove(Stop.of(receipt));
        latest.put(receipt.topic(), receipt.withoutGroups());
        incomplete = true; // a late receipt can displace that of a later stop
        syncs.receiptWritten(receipt.topic());
        lags.forget(receipt);
        written.accept(receipt.topic());
    }

    private void attempt(List<Receipt> batch, int attempt) {
        if (closed) {
            return;
        }
        mirror.onLoop(
                mirror.ledger().addAll(batch),
                receipts -> {
                    Failpoint.reached("stop:after-receipt");
                    writing = false;
                    writeQueued();
                    receipts.forEach(this::remember);
                },
                failure -> {
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topics", Texts.named(batch, Receipt::topic))
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Failed to write the stop receipt; retrying");
                    long pause = RetryPolicy.backoffMs(
                            attempt,
                            PAUSE_FIRST_MS,
                            PAUSE_MAX_MS,
                            mirror.executor().jitter());
                    mirror.executor().after(pause, () -> attempt(batch, attempt + 1));
                });
    }

    private Draft draft(
            LocalTopic topic,
            List<ReceiptDraft.Partition> partitions,
            List<Row> offsets,
            StatusSnapshot statuses,
            Findings findings) {
        long stoppedAtMs = ReceiptDraft.stoppedAtMs(
                        partitions.stream().map(ReceiptDraft.Partition::report).toList())
                .orElseGet(mirror.executor()::nowMs);
        Receipt.Cut cut = cuts.reached(topic, stoppedAtMs).orElse(null);
        boolean silent = !source.isReachable()
                || partitions.stream().anyMatch(part -> part.figures().silent());
        List<Notice> differences =
                new ArrayList<>(assessor.differences(topic, statuses, findings.defects(), cut != null, silent));
        differences.addAll(findings.omitted().apply(topic.name()));
        differences.addAll(syncs.covered().risks(topic, offsets));
        RegistryNotices.afterFailover(mirror, topic, partitions.get(0).report().marks())
                .ifPresent(differences::add);
        ReceiptGroups groups = groups(offsets);
        ReceiptDraft draft = new ReceiptDraft(mirror.name(), source.pinned(), groups, differences);
        return new Draft(
                draft.ofStop(
                        topic,
                        stoppedAtMs,
                        partitions,
                        cut,
                        cut == null
                                ? assessor.offsetsAgeMs(topic, syncs.covered()::ageMs)
                                : Long.valueOf(assessor.cuts().offsetsAgeMs(cut.ageMs()))),
                groups.bytes() + topic.partitions() * PARTITION_BYTES);
    }

    public void close() {
        closed = true;
    }
}
