package io.kagami.broker.mirror.ledger;

import io.kagami.mirror.ports.LossLedger.SalvageQuery;
import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import io.kagami.protocol.ledger.LedgerEntry;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/** What brokers ask of the leader of {@code __mirror_ledger}. An entry other than a finding is refused unless its sender leads the entry's partition. */
public interface LedgerCalls {
    /** One entry or receipt, as JSON. */
    record Line(String mirror, String topic, String text) {}

    /** @param nextOffset where the next page begins, or -1 at the end */
    record Page(List<Line> lines, long nextOffset) {}

    /** @param acknowledged by the name of the kind; unlike {@code entries}, it includes incidents */
    record Counts(Map<LedgerEntry.Kind, Long> entries, Map<String, Long> acknowledged) {
        static final Counts NONE = new Counts(Map.of(), Map.of());
    }

    /** Completes with the JSON of the first entry that has this identity. */
    CompletionStage<String> addEntry(int sender, LedgerEntry entry);

    CompletionStage<Void> takeBack(int sender, LedgerEntry entry, long nowMs);

    CompletionStage<Void> addFinding(LedgerEntry finding);

    CompletionStage<Void> withdrawFindings(List<LedgerEntry> findings, String how);

    /** Includes the acknowledged ones. */
    CompletionStage<List<LedgerEntry>> findings(Uuid topicId, int partition);

    /** See {@link io.kagami.mirror.ports.LossLedger#defects}. */
    CompletionStage<List<LedgerEntry>> defects(List<Uuid> topicIds);

    /** See {@link io.kagami.mirror.ports.LossLedger#salvages}. */
    CompletionStage<List<LedgerEntry>> salvages(SalvageQuery query);

    /** Takes the JSON of receipts by identity, and completes with the identities that already had another one. */
    CompletionStage<Set<String>> addReceipts(Map<String, String> receipts);

    /** The offsets of the records that have these identities, if any. */
    CompletionStage<List<Long>> locate(Set<String> identities);

    /**
     * Takes a {@code DAMAGED} entry from any replica. Offsets that are lost again after an acknowledgement get another entry.
     *
     * @param copied whether the replica has only copied the placeholders of an earlier loss
     */
    CompletionStage<Void> addLoss(LedgerEntry loss, boolean copied);

    /** Takes a {@code DAMAGED} entry unless it is known, and completes with whether it is acknowledged. */
    CompletionStage<Boolean> proposeLoss(LedgerEntry loss);

    /** The unacknowledged {@code DAMAGED} entries. */
    CompletionStage<List<LedgerEntry>> openLosses();

    CompletionStage<Counts> count(String mirror);

    /** Completes with the entries that were the mirror's and not acknowledged yet. */
    CompletionStage<List<LedgerEntryState>> acknowledge(String mirror, List<Uuid> entryIds);

    CompletionStage<List<LedgerEntryState>> states(List<Uuid> entryIds);

    /** Reads one bounded chunk of the log. */
    CompletionStage<Page> read(long fromOffset, boolean receipts);
}
