package io.kagami.mirror.coordinator.stop;

import io.kagami.mirror.Failpoint;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.coordinator.cut.ConsistentCuts;
import io.kagami.mirror.coordinator.lag.LagMemory;
import io.kagami.mirror.coordinator.start.LeftOutRanges;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.core.align.CopyBack;
import io.kagami.mirror.core.start.StartOffsets;
import io.kagami.mirror.core.stop.Drain;
import io.kagami.mirror.core.stop.OffsetGap;
import io.kagami.mirror.core.stop.Receipt;
import io.kagami.mirror.core.stop.Receipt.GroupReceipt;
import io.kagami.mirror.core.stop.Receipt.PartitionReceipt;
import io.kagami.mirror.core.stop.ReceiptGroups;
import io.kagami.mirror.core.stop.StopFigures;
import io.kagami.mirror.loop.Batcher;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.StopMarks;
import io.kagami.mirror.ports.LossLedger.Stop;
import io.kagami.mirror.ports.LossLedger.Wait;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.StopReport;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.sync.covered.GroupComparison.Row;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
    private final OffsetGaps gaps;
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
    private record Findings(Defects defects, Map<MirrorPartition, OffsetGap> gaps) {}

    /**
     * @param written a receipt of this topic is there now
     */
    public Receipts(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Syncs syncs,
            LagMemory lags,
            ConsistentCuts cuts,
            Consumer<String> written) {
        this.cuts = cuts;
        this.gaps = new OffsetGaps(mirror, leaders, lags);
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

    public ConsistentCuts cuts() {
        return cuts;
    }

    public OffsetGaps gaps() {
        return gaps;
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
        CompletableFuture<Map<MirrorPartition, OffsetGap>> skipped = gaps.of(topics.stream()
                .flatMap(topic -> mirror.partitionsOf(topic).stream())
                .toList());
        mirror.whenDone(
                Defects.readWithDamage(mirror, topics, Wait.PATIENTLY)
                        .thenCombine(
                                cuts.prepareReceipts(topics).thenRun(() -> noteMissedCuts(topics)),
                                (defects, prepared) -> defects)
                        .thenCombine(skipped, Findings::new),
                findings -> request(topics, findings),
                failure -> {
                    LOG.atInfo()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Cannot read the ledger for the stop receipts; retrying");
                    mirror.executor().after(POLL_MS, () -> retain(topics, topic -> false));
                });
    }

    private void request(List<LocalTopic> topics, Findings findings) {
        leaders.statuses(topics.stream().map(LocalTopic::name).toList(), STATUS_PATIENCE_MS, statuses -> {
            List<LocalTopic> writable = retain(
                    topics,
                    topic -> statuses.of(topic.name()).stream()
                                    .filter(PartitionStatus::writable)
                                    .count()
                            == topic.partitions());
            leaders.stopReports(writable, all -> {
                Map<Uuid, List<StopReport>> reports = all.stream()
                        .collect(Collectors.groupingBy(report -> report.id().topicId()));
                collect(
                        retain(
                                writable,
                                topic -> reports.getOrDefault(topic.topicId(), List.of())
                                                .size()
                                        == topic.partitions()),
                        reports,
                        statuses,
                        findings);
            });
        });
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
            List<LocalTopic> topics, Map<Uuid, List<StopReport>> reports, StatusSnapshot statuses, Findings findings) {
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
        ends.find(topics, unconfirmed, found -> {
            figures.putAll(found);
            unconfirmed.forEach(report -> figures.put(report.id(), lags.recall(report, figures.get(report.id()))));
            topics.forEach(topic -> syncs.groupOffsets(topic, offsets -> {
                ReceiptGroups groups = groups(offsets);
                StartOffsets starts = LeftOutRanges.of(mirror, topic, statuses.of(topic.name()));
                queued.add(new Draft(
                        receipt(
                                topic,
                                reports.get(topic.topicId()),
                                figures,
                                starts,
                                groups,
                                syncs.covered().risks(topic, offsets),
                                findings.defects().differences(topic.name(), statuses),
                                findings.gaps()),
                        groups.bytes() + topic.partitions() * PARTITION_BYTES));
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

    private Receipt receipt(
            LocalTopic topic,
            List<StopReport> all,
            Map<MirrorPartition, StopFigures> figures,
            StartOffsets starts,
            ReceiptGroups groups,
            List<Notice> risks,
            List<String> defects,
            Map<MirrorPartition, OffsetGap> skipped) {
        long stoppedAtMs = stoppedAtMs(all);
        Optional<Receipt.Cut> cut = cuts.reached(topic, stoppedAtMs);
        List<PartitionReceipt> partitions = new ArrayList<>();
        for (StopReport each : all) {
            LastPosition position = each.position();
            String trouble = each.remark();
            if (position != null && position.stopId() != topic.desiredIndex()) {
                trouble = "nothing was mirrored since the previous stop";
            }
            if (each.before().failure() != null) {
                String failed = "failed before the stop: " + each.before().failure();
                trouble = trouble == null ? failed : trouble + "; " + failed;
            }
            StopMarks marks = each.marks() == null ? new StopMarks(-1, List.of(), -1) : each.marks();
            int number = each.id().partition();
            Optional<CopyBack> restored = mirror.pushes()
                    .retained()
                    .copyBack(each.id())
                    .filter(copy -> copy.stopId() == topic.desiredIndex());
            if (restored.isPresent()
                    && restored.get().restoredOffset() >= restored.get().endOffset()) {
                String note = StatusCode.HANDOVER_RESTORED
                        .of(restored.get().endOffset() - 1)
                        .text();
                trouble = trouble == null ? note : note + "; " + trouble;
            }
            long handedOver = restored.filter(copy -> copy.restoredOffset() < copy.endOffset())
                    .map(CopyBack::endOffset)
                    .orElse(-1L);
            PartitionReceipt row = figures.get(each.id())
                    .cutAt(cut.map(reached -> stoppedAtMs - reached.ageMs()).orElse(Long.MAX_VALUE))
                    .atLeast(handedOver)
                    .receipt(
                            number,
                            position,
                            marks.lastTimestampMs(),
                            marks.endOffset(),
                            marks.aborted(),
                            source.pinned() != null,
                            trouble,
                            starts.leftOut(number));
            partitions.add(OffsetGaps.addTo(row, skipped.get(each.id())));
        }
        partitions.sort(Comparator.comparingInt(PartitionReceipt::partition));
        List<String> faults = new ArrayList<>(defects);
        OffsetGaps.differences(topic, partitions).forEach(notice -> faults.add(notice.text()));
        return new Receipt(
                mirror.name(),
                topic.name(),
                topic.topicId(),
                topic.desiredIndex(),
                source.pinned(),
                stoppedAtMs,
                topic.role().wasDrained(),
                topic.role().lastStop().forced(),
                partitions,
                groups.rows(),
                Stream.concat(
                                differences(
                                        topic,
                                        starts,
                                        faults,
                                        notice -> cut.isEmpty() || !concernsSyncedOffsets(notice))
                                        .stream(),
                                risks.stream().map(Notice::text))
                        .toList(),
                groups.omitted(),
                cut.isPresent() ? Long.valueOf(cut.get().ageMs()) : offsetsAgeMs(List.of(topic)),
                false,
                cut.orElse(null),
                cut.isEmpty() && topic.role().lastStop().isConsistent(),
                risks.stream().map(Notice::code).toList());
    }

    /** A consistent failover takes the offsets from its cut instead. */
    static boolean concernsSyncedOffsets(Notice difference) {
        return difference.is(StatusCode.OFFSETS_OUTDATED) || difference.is(StatusCode.OFFSETS_NOT_SYNCED);
    }

    /**
     * When the first partition of the latest stop ended. Each partition's ages count from its own end, so counting back from a later time would
     * leave out records that may be missing.
     */
    private long stoppedAtMs(List<StopReport> reports) {
        return reports.stream()
                .map(StopReport::position)
                .filter(position -> position != null && position.stoppedAtMs() >= 0)
                .min(Comparator.comparingLong(LastPosition::stopId)
                        .reversed()
                        .thenComparingLong(LastPosition::stoppedAtMs))
                .map(LastPosition::stoppedAtMs)
                .orElseGet(mirror.executor()::nowMs);
    }

    /** The age of the oldest offsets that the topics' groups get in a failover; -1 if it is unknown, null if there is no topic or no group is selected. */
    public Long offsetsAgeMs(List<LocalTopic> topics) {
        return offsetsAgeMs(topics, syncs.covered()::ageMs);
    }

    /** @param coveredAgeMs empty if the topic's groups keep their latest offsets */
    Long offsetsAgeMs(List<LocalTopic> topics, Function<LocalTopic, Optional<Long>> coveredAgeMs) {
        if (topics.isEmpty() || mirror.config().syncs().groups().isEmpty()) {
            return null;
        }
        LongSummaryStatistics ages = topics.stream()
                .mapToLong(topic -> coveredAgeMs.apply(topic).orElseGet(() -> syncAgeMs(topic.name())))
                .summaryStatistics();
        return ages.getMin() < 0 ? -1 : ages.getMax();
    }

    long syncAgeMs(String topic) {
        return syncs.offsetsAgeMs(topic, lags::offsetsAgeMs);
    }

    /** Adds what earlier leaders and coordinators have measured, as a receipt would. */
    StatusSnapshot withKnownLag(StatusSnapshot statuses) {
        return lags.recall(statuses);
    }

    /**
     * What a receipt written now would name.
     *
     * @param synced selects among the differences that the syncs report
     */
    List<String> differences(LocalTopic topic, StartOffsets starts, List<String> defects, Predicate<Notice> synced) {
        List<String> differences = new ArrayList<>(defects);
        if (!starts.isEmpty()) {
            differences.add(starts.summary(mirror.compacted(topic.name())));
        }
        differences.addAll(notRestored(topic));
        cuts.differences(topic).forEach(notice -> differences.add(notice.text()));
        syncs.differences(topic.name()).stream()
                .filter(synced)
                .map(Notice::text)
                .forEach(differences::add);
        int partitions = source.partitions(topic.name());
        if (partitions > topic.partitions()) {
            differences.add(
                    "the source has " + partitions + " partitions, of which " + topic.partitions() + " were mirrored");
        }
        return differences;
    }

    /** The handed-over records that the stop has not restored, or that a stop now could not. */
    private List<String> notRestored(LocalTopic topic) {
        Set<Integer> running = new HashSet<>(mirror.leadership().otherBrokers());
        running.add(mirror.leadership().self());
        List<String> partitions = mirror.partitionsOf(topic).stream()
                .flatMap(id -> mirror
                        .pushes()
                        .retained()
                        .copyBack(id)
                        .filter(copy -> copy.isPending()
                                ? Collections.disjoint(copy.holders(), running)
                                : copy.stopId() == topic.desiredIndex() && copy.restoredOffset() < copy.endOffset())
                        .map(copy -> id.partition() + " (up to offset " + (copy.endOffset() - 1) + ", on nodes "
                                + copy.holders() + ")")
                        .stream())
                .toList();
        return partitions.isEmpty()
                ? List.of()
                : List.of(StatusCode.HANDOVER_NOT_RESTORED
                        .of(Texts.some(partitions))
                        .text());
    }

    public void close() {
        closed = true;
    }
}
