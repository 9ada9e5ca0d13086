package io.kagami.broker.mirror.ledger;

import io.kagami.protocol.ledger.LedgerEntry;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/** The unacknowledged {@code DAMAGED} entries of one ledger log, oldest first. Thread-safe. */
final class OpenLosses {
    /** Beyond it, a topic's first entry stands for its others. */
    private static final int ENTRIES_MAX = 10_000;

    private final Map<Uuid, LedgerEntry> entries = new LinkedHashMap<>();
    private final Map<Uuid, Integer> countByTopic = new HashMap<>();

    synchronized void add(Uuid id, LedgerEntry entry) {
        if (entry.kind() == LedgerEntry.Kind.DAMAGED
                && (entries.size() < ENTRIES_MAX || !countByTopic.containsKey(entry.topicId()))) {
            entries.put(id, entry);
            countByTopic.merge(entry.topicId(), 1, Integer::sum);
        }
    }

    synchronized void remove(Uuid id) {
        LedgerEntry entry = entries.remove(id);
        if (entry != null) {
            countByTopic.computeIfPresent(entry.topicId(), (topic, count) -> count == 1 ? null : count - 1);
        }
    }

    synchronized List<LedgerEntry> all() {
        return List.copyOf(entries.values());
    }
}
