package io.kagami.cli.ledger;

import io.kagami.cli.view.LossTable;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.FailoverLoss;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;

/** The receipts of a mirror for a terminal: the total loss, the largest losses, and each difference once. */
final class ReceiptSummary {
    private ReceiptSummary() {}

    static List<String> lines(Screen screen, String mirror, Map<String, Map<String, Object>> receipts) {
        Map<String, FailoverLoss> losses = new LinkedHashMap<>();
        TopicNotes notes = new TopicNotes();
        LongSummaryStatistics times = new LongSummaryStatistics();
        LongSummaryStatistics ages = new LongSummaryStatistics();
        receipts.forEach((topic, receipt) -> {
            List<Map<?, ?>> partitions = LedgerRows.objects(receipt.get("partitions"));
            losses.put(
                    topic,
                    partitions.stream()
                            .map(each -> loss(receipt, each))
                            .reduce(FailoverLoss::plus)
                            .orElse(FailoverLoss.UNKNOWN));
            partitions.stream()
                    .filter(each -> each.get("remark") != null)
                    .map(each -> each.get("remark").toString())
                    .distinct()
                    .forEach(remark -> notes.add(topic, remark));
            times.accept(number(receipt, "stoppedAtMs"));
            if (receipt.get("offsetsAgeMs") instanceof Long ageMs) {
                ages.accept(ageMs);
            }
            if (receipt.get("differences") instanceof List<?> differences) {
                differences.forEach(text -> notes.add(topic, "differs from the source: " + text));
            }
        });
        String first = LedgerRows.time(times.getMin());
        String last = LedgerRows.time(times.getMax());
        List<String> lines = new ArrayList<>();
        lines.add("Failed over " + (first.equals(last) ? "at " : "between " + first + " and ") + last + ".");
        lines.addAll(LossTable.lines(screen, losses));
        if (ages.getCount() > 0) {
            lines.add(
                    ages.getMin() < 0
                            ? "The age of some group offsets is unknown."
                            : "Group offsets were up to " + Numbers.seconds(ages.getMax()) + " old.");
        }
        notes.lines("  ").forEach(note -> lines.addAll(screen.fit(note)));
        lines.add("For offsets, run: " + CommandText.of("kagami mirrors receipt {mirror} --by-partition", mirror));
        return lines;
    }

    private static FailoverLoss loss(Map<?, ?> receipt, Map<?, ?> partition) {
        return FailoverLoss.ofReceipt(
                number(receipt, "stoppedAtMs"),
                Boolean.TRUE.equals(receipt.get("drained")),
                number(partition, "recordsBehind"),
                Boolean.TRUE.equals(partition.get("sourceSilent")),
                number(partition, "sourceEndAgeMs"),
                number(partition, "msBehind"),
                LedgerRows.objects(partition.get("aborted")).size());
    }

    private static long number(Map<?, ?> object, String key) {
        return object.get(key) instanceof Long value ? value : -1;
    }
}
