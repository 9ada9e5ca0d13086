package io.kagami.cli.ledger;

import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Table;
import io.kagami.cli.view.TopicNotes;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/** The receipts of handovers. Unlike a failover, a handover has no loss to report. */
final class HandoverReceipts {
    private HandoverReceipts() {}

    static Table table(Collection<Receipt> receipts) {
        Table table = new Table("HANDED-OVER", "MIRROR", "TOPIC", "PARTITION", "END-OFFSET");
        for (Receipt receipt : receipts) {
            for (PartitionReceipt partition : receipt.partitions()) {
                table.row(
                        LedgerRows.time(receipt.stoppedAtMs()),
                        receipt.mirror(),
                        receipt.topic(),
                        partition.partition(),
                        partition.endOffset());
            }
        }
        return table;
    }

    /** When the topics were handed over, and what the target did not get. */
    static List<String> summary(Collection<Receipt> receipts) {
        List<String> topics = new ArrayList<>();
        TreeSet<String> times = new TreeSet<>();
        TopicNotes notes = new TopicNotes();
        for (Receipt receipt : receipts) {
            String topic = receipt.topic();
            topics.add(topic);
            times.add(LedgerRows.time(receipt.stoppedAtMs()));
            if (receipt.forced()) {
                notes.add(topic, "the handover was forced");
            }
            receipt.differences().forEach(text -> notes.add(topic, text));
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
