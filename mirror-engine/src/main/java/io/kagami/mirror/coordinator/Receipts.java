package io.kagami.mirror.coordinator;

import io.kagami.mirror.Failpoint;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Drain;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Receipt;
import io.kagami.mirror.core.Receipt.GroupReceipt;
import io.kagami.mirror.core.Receipt.PartitionReceipt;
import io.kagami.mirror.core.ReceiptGroups;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.core.StartOffsets;
import io.kagami.mirror.core.StopFigures;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.StopMarks;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StopReport;
import io.kagami.mirror.sync.GroupComparison.Row;
import io.kagami.mirror.sync.Syncs;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a stop's receipt when all partitions of the topic are writable; the first receipt of a stop is final. Everything but the source's figures comes
 * from durable state, so a receipt can also be written after a crash. Used on the mirror's loop only.
 */
final class Receipts {
    private static final Logger LOG = LoggerFactory.getLogger(Receipts.class);
    private static final long POLL_MS = 1_000;
    private static final long PAUSE_FIRST_MS = 100;
    private static final long PAUSE_MAX_MS = 5_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final SourceEndLookup ends;
    private final Syncs syncs;
    private final Consumer<String> written;
    private final Map<String, Receipt> latest = new HashMap<>();
    private final Set<Key> inWork = new HashSet<>();
    /** What drains have confirmed with the source, until the receipt uses it. */
    private final Map<MirrorPartition, Drain> drained = new HashMap<>();

    /** At most one for each topic. They wait here, because the ledger keeps the JSON of every receipt that it has yet to write. */
    private final Queue<Draft> queued = new ArrayDeque<>();

    private long bytesInFlight;
    private boolean closed;

    private record Key(Uuid topicId, long stopId) {}

    private record Draft(Receipt receipt, int groupBytes, Key key) {}

    /**
     * @param written a receipt of this topic is there now
     */
    Receipts(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Syncs syncs,
            Consumer<String> written) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.ends = new SourceEndLookup(mirror, source);
        this.syncs = syncs;
        this.written = written;
    }

    /** The receipt of the topic's last stop without its group offsets, or null. */
    Receipt of(LocalTopic topic) {
        Receipt receipt = latest.get(topic.name());
        boolean same = receipt != null
                && receipt.stopId() == topic.desiredIndex()
                && receipt.topicId().equals(topic.topicId());
        return same ? receipt : null;
    }

    /** The last partition can become writable while there is no coordinator, and a leader can fail before it has reported. */
    void poll() {
        if (closed) {
            return;
        }
        for (LocalTopic topic : mirror.cluster().topicsOf(mirror.name())) {
            if (topic.desired() == Desired.STOPPED
                    && of(topic) == null
                    && !inWork.contains(new Key(topic.topicId(), topic.desiredIndex()))
                    && isReleased(topic)) {
                onWritable(topic.name());
            }
        }
        mirror.executor().after(POLL_MS, this::poll);
    }

    private boolean isReleased(LocalTopic topic) {
        return mirror.partitionsOf(topic).stream().allMatch(mirror.leadership()::released);
    }

    void onDrained(Map<MirrorPartition, Drain> confirmed) {
        drained.putAll(confirmed);
    }

    /** Writes the topic's receipt if it has none and all its partitions are writable. */
    void onWritable(String name) {
        LocalTopic topic = mirror.cluster()
                .topic(name)
                .filter(local -> local.desired() == Desired.STOPPED)
                .orElse(null);
        // Each leader reports its own partitions, so only the last report is worth a request to all of them.
        if (topic == null || !isReleased(topic)) {
            return;
        }
        leaders.statuses(List.of(name), statuses -> {
            Key key = new Key(topic.topicId(), topic.desiredIndex());
            if (statuses.all().filter(PartitionStatus::writable).count() == topic.partitions()
                    && of(topic) == null
                    && inWork.add(key)) {
                leaders.stopReports(topic, reports -> {
                    if (reports.size() == topic.partitions()) {
                        collect(topic, reports, LeftOutRanges.of(mirror, topic, statuses.of(name)), key);
                    } else {
                        inWork.remove(key);
                    }
                });
            }
        });
    }

    private void collect(LocalTopic topic, List<StopReport> reports, StartOffsets starts, Key key) {
        Map<MirrorPartition, StopFigures> figures = new HashMap<>();
        List<StopReport> unconfirmed = new ArrayList<>();
        for (StopReport report : reports) {
            Drain confirmed = drained.remove(report.id());
            if (confirmed != null && topic.permits().contains(Permit.DRAIN)) {
                figures.put(report.id(), figures(confirmed, report.position()));
            } else {
                figures.put(report.id(), report.before().figures());
                unconfirmed.add(report);
            }
        }
        ends.find(topic, unconfirmed, found -> {
            figures.putAll(found);
            syncs.groupOffsets(topic, offsets -> {
                ReceiptGroups groups = groups(offsets);
                queued.add(new Draft(receipt(topic, reports, figures, starts, groups), groups.bytes(), key));
                writeQueued();
            });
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
        while (!queued.isEmpty() && bytesInFlight < ReceiptGroups.BYTES_MAX) {
            Draft draft = queued.remove();
            bytesInFlight += draft.groupBytes();
            attempt(draft, 1);
        }
    }

    private void attempt(Draft draft, int attempt) {
        if (closed) {
            return;
        }
        mirror.onLoop(
                mirror.ledger().add(draft.receipt()),
                receipt -> {
                    Failpoint.reached("stop:after-receipt");
                    bytesInFlight -= draft.groupBytes();
                    writeQueued();
                    inWork.remove(draft.key());
                    latest.put(draft.receipt().topic(), receipt.withoutGroups());
                    syncs.receiptWritten(draft.receipt().topic());
                    written.accept(draft.receipt().topic());
                },
                failure -> {
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topic", draft.receipt().topic())
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Failed to write the stop receipt; retrying");
                    long pause = RetryPolicy.backoffMs(
                            attempt,
                            PAUSE_FIRST_MS,
                            PAUSE_MAX_MS,
                            mirror.executor().jitter());
                    mirror.executor().after(pause, () -> attempt(draft, attempt + 1));
                });
    }

    private Receipt receipt(
            LocalTopic topic,
            List<StopReport> all,
            Map<MirrorPartition, StopFigures> figures,
            StartOffsets starts,
            ReceiptGroups groups) {
        List<PartitionReceipt> partitions = new ArrayList<>();
        long stoppedAtMs = -1;
        for (StopReport each : all) {
            LastPosition position = each.position();
            String trouble = each.readError();
            if (position != null && position.stopId() != topic.desiredIndex()) {
                trouble = "nothing was mirrored since the previous stop";
            }
            if (each.before().failure() != null) {
                String failed = "failed before the stop: " + each.before().failure();
                trouble = trouble == null ? failed : trouble + "; " + failed;
            }
            stoppedAtMs = Math.max(stoppedAtMs, position == null ? -1 : position.stoppedAtMs());
            StopMarks marks = each.marks() == null ? new StopMarks(-1, List.of(), -1) : each.marks();
            int number = each.id().partition();
            partitions.add(figures.get(each.id())
                    .receipt(
                            number,
                            position,
                            marks.lastTimestampMs(),
                            marks.endOffset(),
                            marks.aborted(),
                            source.pinned() != null,
                            trouble,
                            starts.leftOut(number)));
        }
        partitions.sort(Comparator.comparingInt(PartitionReceipt::partition));
        return new Receipt(
                mirror.name(),
                topic.name(),
                topic.topicId(),
                topic.desiredIndex(),
                source.pinned(),
                stoppedAtMs < 0 ? mirror.executor().nowMs() : stoppedAtMs,
                topic.permits().contains(Permit.DRAIN),
                topic.permits().contains(Permit.FORCE),
                partitions,
                groups.rows(),
                differences(topic, starts),
                groups.omitted(),
                offsetsAgeMs(List.of(topic)));
    }

    Long offsetsAgeMs(List<LocalTopic> topics) {
        return syncs.offsetsAgeMs(topics.stream().map(LocalTopic::name).toList());
    }

    /** What a receipt written now would name. */
    List<String> differences(LocalTopic topic, StartOffsets starts) {
        List<String> differences = new ArrayList<>();
        if (!starts.isEmpty()) {
            differences.add(starts.summary(mirror.compacted(topic.name())));
        }
        differences.addAll(syncs.differences(topic.name()));
        int partitions = source.partitions(topic.name());
        if (partitions > topic.partitions()) {
            differences.add(
                    "the source has " + partitions + " partitions, of which " + topic.partitions() + " were mirrored");
        }
        return differences;
    }

    void close() {
        closed = true;
    }
}
