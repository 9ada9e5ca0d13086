package io.kagami.mirror.ports;

import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import io.kagami.protocol.MirrorMessages.MirrorLoss;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;

/** What was lost, and what every stop left behind; append-only. Stages complete when the entry is on disk. */
public interface LossLedger {
    /** How long a read waits for the ledger's leader. */
    enum Wait {
        /** For a command that reports the ledger as unreadable rather than wait for an election. */
        BRIEFLY,
        /** For work that cannot finish without the result. With a short timeout, every retry would fail on a slow leader. */
        PATIENTLY
    }

    /** An entry with the same identity is not written twice: the stage completes with the first one. */
    CompletionStage<LedgerEntry> add(LedgerEntry entry);

    /** Says that the cut which an entry told of was not made. Should it be made later, it is told of again. */
    CompletionStage<Void> takeBack(LedgerEntry entry, long nowMs);

    /** Adds a {@link LedgerEntry#isFinding finding} from any node, unless the ledger has it already. */
    CompletionStage<Void> addFinding(LedgerEntry finding);

    /** Withdraws the partition's findings that match, also acknowledged ones. */
    CompletionStage<Void> repaired(Uuid topicId, int partition, Predicate<LedgerEntry> which, String how);

    /** The {@link LedgerEntry#isDefect defects} of these topics that are neither acknowledged nor withdrawn. */
    CompletionStage<List<LedgerEntry>> defects(List<Uuid> topicIds, Wait wait);

    /** Selects a partition's entries with a mark in [firstMark, endMark). */
    record SalvageQuery(Uuid topicId, int partition, long firstMark, long endMark, long offset) {}

    /**
     * The {@code TAIL_SALVAGED} and {@code TARGET_SALVAGED} entries that cover the offset, and the first one above it, acknowledged or not. There
     * are none before format version 9.
     */
    CompletionStage<List<LedgerEntry>> salvages(SalvageQuery query);

    /** The stored entries that have the identity of one of these, acknowledged or not. */
    CompletionStage<List<LedgerEntry>> entries(List<LedgerEntry> keys);

    /** Counts the unacknowledged entries that match, by kind. It reads the whole ledger. */
    CompletionStage<Map<LedgerEntry.Kind, Long>> countUnacknowledged(Predicate<LedgerEntry> which);

    /** The unacknowledged entries that match, oldest first. It reads the whole ledger. */
    CompletionStage<List<LedgerEntry>> unacknowledged(Predicate<LedgerEntry> which);

    /** Acknowledges the mirror's entries that match. It reads the whole ledger. */
    CompletionStage<Void> acknowledge(String mirror, Predicate<LedgerEntry> which);

    /** Acknowledges the mirror's entries that have these IDs. */
    CompletionStage<List<LedgerEntryState>> acknowledge(String mirror, List<Uuid> entryIds);

    record FileEntry(Uuid id, LedgerEntry entry, boolean acknowledged) {}

    /** The entries of all mirrors that name a salvage file, oldest first. It reads the whole ledger. */
    CompletionStage<List<FileEntry>> entriesWithFiles();

    /** Damage that a replica has not repaired, and unacknowledged losses by damage, by topic. The internal topics share the empty name. */
    CompletionStage<Map<String, List<Notice>>> damage(Wait wait);

    /** One per (topic id, stop id); the stage completes with the one that counts, the first. */
    CompletionStage<Receipt> add(Receipt receipt);

    /** The identity of a receipt. */
    record Stop(Uuid topicId, long stopId) {
        public static Stop of(Receipt receipt) {
            return new Stop(receipt.topicId(), receipt.stopId());
        }
    }

    /** As {@link #add(Receipt)} for distinct stops. The results are in any order, and may lack their group offsets. */
    default CompletionStage<List<Receipt>> addAll(List<Receipt> receipts) {
        return Tasks.all(receipts.stream()
                .map(receipt -> add(receipt).toCompletableFuture())
                .toList());
    }

    /** The stored receipts of these stops, without their group offsets. A ledger may omit any, because adding a receipt also returns the stored one. */
    default CompletionStage<List<Receipt>> receipts(List<Stop> stops) {
        return CompletableFuture.completedFuture(List.of());
    }

    /** Number of entries that a mirror has; kinds without any are left out. Never blocks. */
    Map<LedgerEntry.Kind, Long> count(String mirror);

    /** Number of entries for losses on the destination itself, such as unclean elections, by the name of their kind. Never blocks. */
    Map<String, Long> countIncidents(String mirror);

    /** Number of acknowledged entries, by the name of their kind. Never blocks. */
    default Map<String, Long> countAcknowledged(String mirror) {
        return Map.of();
    }

    /** All counts together, ordered by the name of the kind. */
    default List<MirrorLoss> losses(String mirror) {
        SortedMap<String, Long> all = new TreeMap<>(countIncidents(mirror));
        count(mirror).forEach((kind, entries) -> all.put(kind.name(), entries));
        Map<String, Long> acknowledged = countAcknowledged(mirror);
        return all.entrySet().stream()
                .map(kind ->
                        new MirrorLoss(kind.getKey(), kind.getValue(), acknowledged.getOrDefault(kind.getKey(), 0L)))
                .toList();
    }

    /** Number of unacknowledged entries of all kinds that have any. */
    default SortedMap<String, Long> countAll(String mirror) {
        SortedMap<String, Long> open = new TreeMap<>();
        losses(mirror).stream()
                .filter(loss -> loss.unacknowledged() > 0)
                .forEach(loss -> open.put(loss.kind(), loss.unacknowledged()));
        return open;
    }

    /** Brings {@link #count} up to date, if the ledger is on another node. */
    CompletionStage<Void> refreshCount(String mirror);
}
