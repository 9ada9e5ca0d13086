package io.kagami.broker.mirror.ledger;

import io.kagami.protocol.ledger.LedgerEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;

/** The {@link LedgerEntry#isDefect defects} in one ledger log, by partition. Thread-safe. */
final class DefectIndex {
    /** For each partition and kind. The check and the receipt need only some of them to name the partition. */
    static final int ENTRIES_MAX = 8;

    private record Defect(Uuid id, LedgerEntry entry) {}

    private final Map<Uuid, Map<Integer, List<Defect>>> topics = new HashMap<>();
    private final Predicate<Uuid> acknowledged;

    DefectIndex(Predicate<Uuid> acknowledged) {
        this.acknowledged = acknowledged;
    }

    private List<Defect> of(Uuid topicId, int partition) {
        return topics.getOrDefault(topicId, Map.of()).getOrDefault(partition, List.of());
    }

    private boolean isOpen(Defect defect) {
        return !acknowledged.test(defect.id());
    }

    /** At the limit, it drops the oldest entry of the kind, preferably an acknowledged one. */
    synchronized void add(Uuid id, LedgerEntry entry) {
        List<Defect> defects = topics.computeIfAbsent(entry.topicId(), key -> new TreeMap<>())
                .computeIfAbsent(entry.partition(), key -> new ArrayList<>());
        List<Defect> alike = defects.stream()
                .filter(each -> each.entry().kind() == entry.kind())
                .toList();
        if (alike.size() == ENTRIES_MAX) {
            defects.remove(
                    alike.stream().filter(each -> !isOpen(each)).findFirst().orElse(alike.get(0)));
        }
        defects.add(new Defect(id, entry));
    }

    synchronized void remove(Uuid id, Uuid topicId, int partition) {
        if (!of(topicId, partition).isEmpty()) {
            of(topicId, partition).removeIf(each -> each.id().equals(id));
        }
    }

    /** Whether there is room for the finding, and it is not merely a batch that the mirror has quarantined. */
    synchronized boolean admits(LedgerEntry finding) {
        List<Defect> defects = of(finding.topicId(), finding.partition());
        boolean quarantined = finding.kind() != LedgerEntry.Kind.COPY_SUSPECT
                && defects.stream()
                        .map(Defect::entry)
                        .anyMatch(entry -> entry.kind() == LedgerEntry.Kind.QUARANTINED
                                && entry.firstOffset() <= finding.firstOffset()
                                && finding.firstOffset() <= entry.lastOffset());
        return !quarantined
                && defects.stream()
                                .filter(each -> each.entry().kind() == finding.kind() && isOpen(each))
                                .count()
                        < ENTRIES_MAX;
    }

    synchronized List<LedgerEntry> findings(Uuid topicId, int partition) {
        return of(topicId, partition).stream()
                .map(Defect::entry)
                .filter(LedgerEntry::isFinding)
                .toList();
    }

    synchronized List<LedgerEntry> open(Collection<Uuid> topicIds) {
        return topicIds.stream()
                .flatMap(id -> topics.getOrDefault(id, Map.of()).values().stream())
                .flatMap(List::stream)
                .filter(this::isOpen)
                .map(Defect::entry)
                .toList();
    }

    synchronized List<LedgerEntry> openFindings() {
        return open(topics.keySet()).stream().filter(LedgerEntry::isFinding).toList();
    }

    /** Forgets the deleted topics whose findings are all closed. */
    synchronized void retain(Predicate<Uuid> exists) {
        topics.keySet()
                .removeIf(id -> !exists.test(id) && open(List.of(id)).stream().noneMatch(LedgerEntry::isFinding));
    }
}
