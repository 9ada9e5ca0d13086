package io.kagami.broker.mirror.ledger;

import io.kagami.mirror.ports.LossLedger.SalvageQuery;
import io.kagami.protocol.ledger.LedgerEntry;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/** The ledger's entries for the files that have another cluster's records, without backups. Thread-safe. */
final class SalvageIndex {
    private record Key(Uuid topicId, int partition) {}

    private final Map<Key, Set<LedgerEntry>> entries = new HashMap<>();

    synchronized void add(LedgerEntry entry) {
        if (entry.kind() == LedgerEntry.Kind.TAIL_SALVAGED || entry.kind() == LedgerEntry.Kind.TARGET_SALVAGED) {
            entries.computeIfAbsent(new Key(entry.topicId(), entry.partition()), key -> new LinkedHashSet<>())
                    .add(entry);
        }
    }

    synchronized void remove(LedgerEntry entry) {
        entries.computeIfPresent(new Key(entry.topicId(), entry.partition()), (key, known) -> {
            known.remove(entry);
            return known.isEmpty() ? null : known;
        });
    }

    /** See {@link io.kagami.mirror.ports.LossLedger#salvages}. */
    synchronized List<LedgerEntry> find(SalvageQuery query) {
        List<LedgerEntry> ahead = entries.getOrDefault(new Key(query.topicId(), query.partition()), Set.of()).stream()
                .filter(entry -> query.firstMark() <= entry.mark() && entry.mark() < query.endMark())
                .filter(entry -> entry.lastOffset() >= query.offset())
                .toList();
        return Stream.concat(
                        ahead.stream().filter(entry -> entry.firstOffset() <= query.offset()),
                        ahead.stream()
                                .filter(entry -> entry.firstOffset() > query.offset())
                                .min(Comparator.comparingLong(LedgerEntry::firstOffset))
                                .stream())
                .toList();
    }
}
