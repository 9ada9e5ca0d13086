package io.kagami.broker.mirror.ledger;

import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * Which entries of one ledger log are acknowledged. An entry's ID is a hash of its content, so an acknowledgement cannot cover another entry, even if an
 * unclean election reuses its offset. Thread-safe.
 */
final class Acknowledgements {
    private static final String KEY_PREFIX = "acknowledged/";

    /** What an entry is counted under. */
    record Subject(String mirror, String kind) {}

    /** It is stored as a key without a value, which releases without acknowledgements skip. */
    record Acknowledgement(Uuid entryId, long timeMs) {
        String key() {
            return KEY_PREFIX + entryId + "/" + timeMs;
        }

        static Optional<Acknowledgement> ofKey(String key) {
            String[] parts = key.split("/", -1);
            return key.startsWith(KEY_PREFIX)
                    ? Optional.of(new Acknowledgement(Uuid.fromString(parts[1]), Long.parseLong(parts[2])))
                    : Optional.empty();
        }
    }

    private final Map<Uuid, Subject> entries = new HashMap<>();
    private final Map<Uuid, Long> times = new HashMap<>();
    private final Map<Subject, Long> counts = new HashMap<>();

    synchronized void onEntry(Uuid id, Subject subject) {
        entries.put(id, subject);
    }

    /** The entry's truncation was cancelled, so it no longer counts. */
    synchronized void onWithdrawn(Uuid id) {
        Subject subject = entries.remove(id);
        if (times.remove(id) != null && subject != null) {
            counts.merge(subject, -1L, Long::sum);
        }
    }

    /** The log's index has dropped the entry to bound its memory. It stays counted as it is. */
    synchronized void forget(Uuid id) {
        entries.remove(id);
        times.remove(id);
    }

    synchronized void apply(Acknowledgement done) {
        if (times.putIfAbsent(done.entryId(), done.timeMs()) == null && entries.containsKey(done.entryId())) {
            counts.merge(entries.get(done.entryId()), 1L, Long::sum);
        }
    }

    /** Whether the ID is that of a counted entry or an incident of this mirror, and is not acknowledged. */
    synchronized boolean isOpen(String mirror, Uuid id, Map<Uuid, Subject> incidents) {
        Subject subject = entries.getOrDefault(id, incidents.get(id));
        return subject != null && subject.mirror().equals(mirror) && !times.containsKey(id);
    }

    synchronized boolean contains(Uuid id) {
        return times.containsKey(id);
    }

    synchronized LedgerEntryState state(Uuid id) {
        return new LedgerEntryState(id, times.getOrDefault(id, -1L));
    }

    /** The numbers of acknowledged entries, including these incidents. */
    synchronized Map<Subject, Long> counts(Map<Uuid, Subject> incidents) {
        Map<Subject, Long> all = new HashMap<>(counts);
        incidents.forEach((id, subject) -> all.merge(subject, times.containsKey(id) ? 1L : 0L, Long::sum));
        return all;
    }
}
