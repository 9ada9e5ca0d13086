package io.kagami.mirror.ports;

import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.Receipt;
import io.kagami.protocol.MirrorMessages.MirrorLoss;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;

/** What was lost, and what every stop left behind; append-only. Stages complete when the entry is on disk. */
public interface LossLedger {
    /** An entry with the same identity is not written twice: the stage completes with the first one. */
    CompletionStage<LedgerEntry> add(LedgerEntry entry);

    /** Says that the cut which an entry told of was not made. Should it be made later, it is told of again. */
    CompletionStage<Void> takeBack(LedgerEntry entry, long nowMs);

    /** One per (topic id, stop id); the stage completes with the one that counts, the first. */
    CompletionStage<Receipt> add(Receipt receipt);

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
