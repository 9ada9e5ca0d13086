package io.kagami.mirror.failover.core;

import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToLongFunction;

/** A receipt in one line: what an operator has to know at the failover. */
public final class ReceiptText {
    private ReceiptText() {}

    /** What is missing, how old the newest common state is, what was aborted; words instead of a number that is not known. */
    public static String line(Receipt receipt) {
        List<String> parts = new ArrayList<>();
        parts.add(receipt.handover() ? "handed over at equal end offsets" : behind(receipt));
        truncated(receipt).ifPresent(parts::add);
        long aborted = receipt.partitions().stream()
                .flatMap(each -> each.aborted().stream())
                .map(open -> Map.entry(open.producerId(), open.producerEpoch()))
                .distinct()
                .count();
        if (aborted > 0) {
            parts.add(aborted + (aborted == 1 ? " transaction aborted" : " transactions aborted"));
        }
        if (receipt.drained() && !receipt.handover()) {
            parts.add("drained");
        }
        if (receipt.forced()) {
            parts.add("forced");
        }
        offsetGap(receipt).ifPresent(parts::add);
        if (receipt.cut() != null) {
            parts.add("at a consistent cut " + seconds(receipt.cut().ageMs()) + " before failover"
                    + (receipt.cut().counted()
                            ? " (" + StatusCode.CUT_COUNTED.of().cause() + ")"
                            : ""));
        } else if (receipt.offsetsAgeMs() != null && !receipt.drained()) {
            parts.add(offsetsAge(receipt.offsetsAgeMs()));
        }
        return String.join(", ", parts)
                + remarks(receipt.partitions())
                + (receipt.differences().isEmpty()
                        ? ""
                        : "; differences from the source: " + String.join("; ", receipt.differences()));
    }

    private static Optional<String> truncated(Receipt receipt) {
        long offsets = sum(receipt, PartitionReceipt::truncatedOffsets);
        boolean salvaged = receipt.partitions().stream()
                .allMatch(each -> each.truncated() == null || each.truncated().salvaged());
        return offsets == 0
                ? Optional.empty()
                : Optional.of(offsets + (offsets == 1 ? " mirrored offset" : " mirrored offsets") + " truncated and "
                        + (salvaged ? "salvaged" : "not salvaged"));
    }

    private static Optional<String> offsetGap(Receipt receipt) {
        return receipt.partitions().stream()
                .map(PartitionReceipt::offsetGap)
                .filter(Objects::nonNull)
                .max(Comparator.comparingLong(gap -> gap.endOffset() - gap.startOffset()))
                .map(gap -> "up to " + (gap.endOffset() - gap.startOffset()) + " offsets skipped per partition"
                        + (gap.estimated() ? " (an estimate, not a bound)" : ""));
    }

    /** @param ageMs -1 if it is unknown */
    public static String offsetsAge(long ageMs) {
        return ageMs < 0 ? "group offsets of unknown age" : "group offsets up to " + seconds(ageMs) + " old";
    }

    /** What is known of an unknown lag. */
    public static String atLeast(long records) {
        return records > 0 ? ", but at least " + records : "";
    }

    private static String behind(Receipt receipt) {
        long records = sum(receipt, PartitionReceipt::lag);
        long behindMs = largest(receipt, PartitionReceipt::msBehind);
        long ageMs = largest(receipt, PartitionReceipt::sourceEndAgeMs);
        // After a consistent failover, this time can be that of the cut.
        String hadAll = receipt.cut() != null || behindMs < 0 || records == 0
                ? ""
                : ", last caught up " + seconds(behindMs) + " before failover";
        if (records < 0) {
            return "lag unknown" + atLeast(sum(receipt, each -> Math.max(0, each.lag()))) + hadAll;
        }
        if (receipt.partitions().stream().anyMatch(PartitionReceipt::sourceSilent)) {
            // a zero would be taken for "nothing is lost"
            return "lag at failover unknown: the lag was " + records + " at the source's last response, "
                    + seconds(ageMs) + " before failover; later records are missing and not counted";
        }
        if (receipt.drained() && records == 0) {
            // The source was idle, so the age adds nothing, and all topics of a drain share one note.
            return "lag 0 as of the failover";
        }
        return "lag " + records + " as of " + seconds(ageMs) + " before failover" + hadAll;
    }

    /** Once for all partitions where it is the same for all. */
    private static String remarks(List<PartitionReceipt> partitions) {
        List<PartitionReceipt> remarked =
                partitions.stream().filter(each -> each.remark() != null).toList();
        if (remarked.isEmpty()) {
            return "";
        }
        PartitionReceipt first = remarked.get(0);
        Set<String> texts = new TreeSet<>();
        remarked.forEach(each -> texts.add(each.remark()));
        if (texts.size() == 1 && remarked.size() == partitions.size()) {
            return "; " + first.remark();
        }
        int more = remarked.size() - 1;
        return "; partition " + first.partition() + ": " + first.remark()
                + (more == 0 ? "" : "; the receipt has remarks on " + more + " more");
    }

    /** -1 as soon as one is unknown. */
    private static long sum(Receipt receipt, ToLongFunction<PartitionReceipt> figure) {
        long sum = 0;
        for (PartitionReceipt each : receipt.partitions()) {
            long value = figure.applyAsLong(each);
            if (value < 0) {
                return -1;
            }
            sum += value;
        }
        return sum;
    }

    private static long largest(Receipt receipt, ToLongFunction<PartitionReceipt> figure) {
        long largest = 0;
        for (PartitionReceipt each : receipt.partitions()) {
            long value = figure.applyAsLong(each);
            if (value < 0) {
                return -1;
            }
            largest = Math.max(largest, value);
        }
        return largest;
    }

    private static String seconds(long ms) {
        return String.format(Locale.ROOT, "%.1f s", ms / 1000.0);
    }
}
