package io.kagami.cli.ledger;

import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Table;
import io.kagami.cli.view.TopicNotes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** The receipts of handovers. Unlike a failover, a handover has no loss to report. */
final class HandoverReceipts {
    private HandoverReceipts() {}

    static boolean isHandover(Map<String, Object> receipt) {
        return Boolean.TRUE.equals(receipt.get("handover"));
    }

    static Table table(Collection<Map<String, Object>> receipts) {
        Table table = new Table("HANDED-OVER", "MIRROR", "TOPIC", "PARTITION", "END-OFFSET");
        for (Map<String, Object> receipt : receipts) {
            for (Map<?, ?> partition : LedgerRows.objects(receipt.get("partitions"))) {
                table.row(
                        LedgerRows.time(receipt.get("stoppedAtMs")),
                        receipt.get("mirror"),
                        receipt.get("topic"),
                        partition.get("partition"),
                        partition.get("endOffset"));
            }
        }
        return table;
    }

    /** When the topics were handed over, and what the target did not get. */
    static List<String> summary(Collection<Map<String, Object>> receipts) {
        List<String> topics = new ArrayList<>();
        TreeSet<String> times = new TreeSet<>();
        TopicNotes notes = new TopicNotes();
        for (Map<String, Object> receipt : receipts) {
            String topic = String.valueOf(receipt.get("topic"));
            topics.add(topic);
            times.add(LedgerRows.time(receipt.get("stoppedAtMs")));
            if (Boolean.TRUE.equals(receipt.get("forced"))) {
                notes.add(topic, "the handover was forced");
            }
            if (receipt.get("differences") instanceof List<?> differences) {
                differences.forEach(text -> notes.add(topic, String.valueOf(text)));
            }
        }
        List<String> lines = new ArrayList<>();
        lines.add("Handed over " + Numbers.of(topics.size(), "topic")
                + (times.size() == 1 ? " at " : " between " + times.first() + " and ") + times.last() + ": "
                + TopicNotes.names(topics));
        lines.addAll(notes.lines("  "));
        lines.add("The target had every visible record, and the same end offsets. --json lists the group offsets.");
        return lines;
    }
}
