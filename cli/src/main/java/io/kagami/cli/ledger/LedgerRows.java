package io.kagami.cli.ledger;

import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Table;
import io.kagami.cli.wire.ListedEntry;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.status.LossText;
import io.kagami.protocol.status.StatusCode;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** Ledger entries and receipts as tables. Members that are missing show as unknown. */
public final class LedgerRows {
    private LedgerRows() {}

    public static Table entries(Collection<ListedEntry> entries) {
        Table table = new Table(
                "TIME",
                "MIRROR",
                "TOPIC",
                "PARTITION",
                "KIND",
                "FIRST",
                "LAST",
                "BYTES",
                "ACTION",
                "SALVAGED",
                "BROKER");
        for (ListedEntry listed : entries) {
            LedgerEntry entry = listed.value();
            Salvaged salvaged = entry.salvaged();
            // Some entries name a place, not a range.
            table.row(
                    time(entry.timeMs()),
                    name(entry.mirror()),
                    name(entry.topic()),
                    "".equals(entry.topic()) ? "-" : entry.partition(),
                    listed.kind(),
                    Numbers.plain(entry.firstOffset()),
                    entry.lastOffset() < entry.firstOffset() ? "-" : Numbers.plain(entry.lastOffset()),
                    Numbers.plain(entry.bytes()),
                    text(entry.action()) + (listed.isAcknowledged() ? " (acknowledged)" : ""),
                    salvaged == null ? "-" : salvaged.path(),
                    salvaged == null || salvaged.keptId().isPresent() ? "-" : salvaged.broker());
        }
        return table;
    }

    /** An entry about the cluster has no mirror and no topic. */
    private static String name(String value) {
        return "".equals(value) ? "-" : text(value);
    }

    /** One line for each partition. */
    public static Table receipts(Collection<Receipt> receipts) {
        Table table = new Table(
                "STOPPED",
                "MIRROR",
                "TOPIC",
                "PARTITION",
                "MIRRORED-TO",
                "END-OFFSET",
                "SOURCE-END",
                "RECORDS-BEHIND",
                "BYTES-BEHIND",
                "SECONDS-BEHIND",
                "ABORTED",
                "REMARK");
        for (Receipt receipt : receipts) {
            for (PartitionReceipt partition : receipt.partitions()) {
                table.row(
                        time(receipt.stoppedAtMs()),
                        text(receipt.mirror()),
                        text(receipt.topic()),
                        partition.partition(),
                        Numbers.plain(partition.lastMirroredOffset()),
                        Numbers.plain(partition.endOffset()),
                        Numbers.plain(partition.sourceEndOffset()),
                        atLeast(partition, partition.recordsBehind()),
                        atLeast(partition, partition.bytesBehind()),
                        seconds(partition.msBehind()),
                        partition.aborted().size(),
                        remark(partition));
            }
        }
        return table;
    }

    /** As {@link #receipts}, but narrow enough for a terminal. */
    static Table offsets(Collection<Receipt> receipts) {
        Table table = new Table("PARTITION", "MIRRORED-TO", "END-OFFSET", "SOURCE-END", "BEHIND", "ABORTED");
        for (Receipt receipt : receipts) {
            for (PartitionReceipt partition : receipt.partitions()) {
                table.row(
                        text(receipt.topic()) + "-" + partition.partition(),
                        Numbers.plain(partition.lastMirroredOffset()),
                        Numbers.plain(partition.endOffset()),
                        Numbers.plain(partition.sourceEndOffset()),
                        atLeast(partition, partition.recordsBehind()),
                        partition.aborted().size());
            }
        }
        return table;
    }

    static String cut(Receipt.Cut cut) {
        return StatusCode.CUT_REACHED
                        .of("age", LossText.durationRoundedUp(cut.ageMs()))
                        .text()
                + (cut.counted() ? "; " + StatusCode.CUT_COUNTED.of().text() : "");
    }

    /** The age of the consistent cut, or else of the group offsets. Empty if the mirror synced no groups, or an earlier release wrote the receipt. */
    public static Optional<String> offsetsAge(Receipt receipt) {
        if (receipt.cut() != null) {
            return Optional.of(text(receipt.topic()) + ": " + cut(receipt.cut()));
        }
        return Optional.ofNullable(receipt.offsetsAgeMs())
                .map(ageMs -> text(receipt.topic())
                        + (ageMs < 0
                                ? ": the age of the group offsets is unknown"
                                : ": group offsets were up to " + seconds(ageMs) + " s old"));
    }

    /** Of a source that was gone nobody knows what it got in the end. */
    private static String atLeast(PartitionReceipt partition, long figure) {
        String known = Numbers.plain(figure);
        return partition.sourceSilent() && !known.equals(Numbers.UNKNOWN) ? known + "+" : known;
    }

    private static String remark(PartitionReceipt partition) {
        List<String> remarks = new ArrayList<>();
        if (partition.sourceSilent()) {
            remarks.add("source unreachable: SOURCE-END was measured " + seconds(partition.sourceEndAgeMs())
                    + " s before failover; any later records are missing and not counted");
        }
        if (!partition.leftOut().isEmpty()) {
            remarks.add(
                    "the start position left out offsets " + partition.leftOut().startOffset() + " to "
                            + (partition.leftOut().endOffset() - 1));
        }
        if (partition.remark() != null) {
            remarks.add(partition.remark());
        }
        return remarks.isEmpty() ? "-" : String.join("; ", remarks);
    }

    static String time(long ms) {
        return ms >= 0
                ? Instant.ofEpochMilli(ms).truncatedTo(ChronoUnit.SECONDS).toString()
                : Numbers.UNKNOWN;
    }

    private static String seconds(long ms) {
        return ms >= 0 ? String.format(java.util.Locale.ROOT, "%.1f", ms / 1000.0) : Numbers.UNKNOWN;
    }

    private static String text(String value) {
        return value == null ? Numbers.UNKNOWN : value;
    }
}
