package io.kagami.mirror.failover.stop.core;

import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.mirror.core.failover.StopFigures;
import io.kagami.mirror.failover.core.ReceiptGroups;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.StopMarks;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.status.StopReport;
import io.kagami.protocol.Printable;
import io.kagami.protocol.ledger.LeftOut;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Builds the receipt of a stop or a handover from what the coordinator has read.
 *
 * @param sourceClusterId null if the mirror never reached its source
 */
public record ReceiptDraft(String mirror, String sourceClusterId, ReceiptGroups groups, List<Notice> differences) {
    private static final int PARTITIONS_NAMED = 20;

    /**
     * @param copyBack what this stop had to restore of a handover, or null
     * @param gap null if none was stored
     * @param truncated null unless the failover has truncated the log
     */
    public record Partition(
            StopReport report,
            StopFigures figures,
            LeftOut leftOut,
            CopyBack copyBack,
            OffsetGap gap,
            Receipt.Truncated truncated) {}

    /**
     * When the first partition of the latest stop ended. Each partition's ages count from its own end, so counting back from a later time would
     * leave out records that may be missing.
     */
    public static Optional<Long> stoppedAtMs(List<StopReport> reports) {
        return reports.stream()
                .map(StopReport::position)
                .filter(position -> position != null && position.stoppedAtMs() >= 0)
                .min(Comparator.comparingLong(LastPosition::stopId)
                        .reversed()
                        .thenComparingLong(LastPosition::stoppedAtMs))
                .map(LastPosition::stoppedAtMs);
    }

    /** A recopy or a repair is no remedy once the topic is writable. */
    public static String text(Notice difference) {
        return Consequence.of(difference) == Consequence.LOSES ? difference.cause() : difference.text();
    }

    /** @param cut null unless the failover has reached it */
    public Receipt ofStop(
            LocalTopic topic, long stoppedAtMs, List<Partition> partitions, Receipt.Cut cut, Long offsetsAgeMs) {
        long cutAtMs = cut == null ? Long.MAX_VALUE : stoppedAtMs - cut.ageMs();
        List<PartitionReceipt> rows = partitions.stream()
                .map(part -> row(part, topic.desiredIndex(), cut == null && part.truncated() != null ? -1 : cutAtMs))
                .sorted(Comparator.comparingInt(PartitionReceipt::partition))
                .toList();
        List<Notice> all = new ArrayList<>(differences);
        if (topic.role().lastStop().hasOffsetGap()) {
            all.addAll(gapDifferences(rows));
        }
        boolean cutMissed = all.stream().anyMatch(notice -> notice.is(StatusCode.CUT_MISSED));
        return new Receipt(
                mirror,
                topic.name(),
                topic.topicId(),
                topic.desiredIndex(),
                sourceClusterId,
                stoppedAtMs,
                topic.role().wasDrained(),
                topic.role().lastStop().forced(),
                rows,
                groups.rows(),
                all.stream().map(ReceiptDraft::text).toList(),
                groups.omitted(),
                offsetsAgeMs,
                false,
                cut,
                cutMissed,
                maySkip(all),
                codes(all));
    }

    /** @param endOffsets by partition; they are equal on both clusters */
    public Receipt ofHandover(PushedTopic topic, List<Long> endOffsets, boolean forced, long nowMs) {
        List<PartitionReceipt> rows = new ArrayList<>();
        for (long end : endOffsets) {
            LastPosition position = new LastPosition(topic.push().index(), mirror, -1, end, nowMs);
            rows.add(new StopFigures(end, nowMs, nowMs, -1, false)
                    .receipt(rows.size(), position, -1, end, List.of(), true, null, LeftOut.NONE));
        }
        return new Receipt(
                mirror,
                topic.name(),
                topic.topicId(),
                topic.push().index(),
                sourceClusterId,
                nowMs,
                true,
                forced,
                rows,
                groups.rows(),
                differences.stream().map(Notice::cause).toList(),
                groups.omitted(),
                null,
                true,
                null,
                false,
                maySkip(differences),
                codes(differences));
    }

    private static List<String> maySkip(List<Notice> notices) {
        return notices.stream()
                .filter(notice -> Consequence.of(notice) == Consequence.SKIPS)
                .map(Notice::code)
                .distinct()
                .toList();
    }

    private static List<Receipt.Difference> codes(List<Notice> notices) {
        return notices.stream()
                .map(notice -> new Receipt.Difference(notice.code(), Consequence.of(notice)))
                .toList();
    }

    /** @param cutAtMs -1 if the log was truncated for a cut that was then missed, so that no time bounds the loss */
    private PartitionReceipt row(Partition part, long stopId, long cutAtMs) {
        StopReport report = part.report();
        StopFigures figures = part.figures().cutAt(cutAtMs);
        List<String> remarks = new ArrayList<>();
        CopyBack copy = part.copyBack();
        if (copy != null && copy.restoredOffset() < copy.endOffset()) {
            figures = figures.atLeast(copy.endOffset());
        } else if (copy != null) {
            remarks.add(StatusCode.HANDOVER_RESTORED
                    .of("lastOffset", copy.endOffset() - 1)
                    .text());
        }
        if (report.position() != null && report.position().stopId() != stopId) {
            remarks.add("nothing was mirrored since the previous stop");
        } else if (report.remark() != null) {
            remarks.add(report.remark());
        }
        if (report.before().failure() != null) {
            remarks.add("failed before the stop: " + report.before().failure());
        }
        StopMarks marks = report.marks() == null ? new StopMarks(-1, List.of(), -1) : report.marks();
        PartitionReceipt row = figures.receipt(
                report.id().partition(),
                report.position(),
                marks.lastTimestampMs(),
                marks.endOffset(),
                marks.aborted(),
                sourceClusterId != null,
                remarks.isEmpty() ? null : String.join("; ", remarks),
                part.leftOut());
        return row.with(gap(row, part.gap(), marks.reservations()), part.truncated());
    }

    /** A log that ends below its gap has not got it. */
    private static Receipt.Gap gap(PartitionReceipt row, OffsetGap gap, int reservations) {
        if (gap == null || row.lastMirroredOffset() < 0) {
            return null;
        }
        long endOffset = gap.endOffset(row.lastMirroredOffset());
        return row.endOffset() >= 0 && row.endOffset() < endOffset
                ? null
                : new Receipt.Gap(
                        row.lastMirroredOffset(), Math.max(endOffset, row.endOffset() - reservations), gap.estimated());
    }

    private static List<Notice> gapDifferences(List<PartitionReceipt> rows) {
        if (rows.stream().anyMatch(row -> row.offsetGap() == null)) {
            return List.of(StatusCode.OFFSET_GAP_MISSED.of());
        }
        List<Integer> exceeded = rows.stream()
                .filter(row -> row.sourceEndOffset() > row.offsetGap().endOffset())
                .map(PartitionReceipt::partition)
                .toList();
        return exceeded.isEmpty()
                ? List.of()
                : List.of(StatusCode.OFFSET_GAP_EXCEEDED.of(
                        "names", Printable.list(exceeded, String::valueOf, PARTITIONS_NAMED)));
    }
}
