package io.kagami.broker.mirror.ledger;

import io.kagami.mirror.core.LedgerEntry;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** What brokers ask of the leader of {@code __mirror_ledger}. An entry is refused unless its sender leads the entry's partition. */
public interface LedgerCalls {
    /** One entry or receipt, as JSON. */
    record Line(String mirror, String topic, String text) {}

    /** @param nextOffset where the next page begins, or -1 at the end */
    record Page(List<Line> lines, long nextOffset) {}

    /** Completes with the JSON of the first entry that has this identity. */
    CompletionStage<String> addEntry(int sender, LedgerEntry entry);

    CompletionStage<Void> takeBack(int sender, LedgerEntry entry, long nowMs);

    /** Completes with the JSON of the stop's first receipt. */
    CompletionStage<String> addReceipt(String json);

    CompletionStage<Map<LedgerEntry.Kind, Long>> count(String mirror);

    /** Reads one bounded chunk of the log. */
    CompletionStage<Page> read(long fromOffset, boolean receipts);
}
