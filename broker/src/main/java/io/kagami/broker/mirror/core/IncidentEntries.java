package io.kagami.broker.mirror.core;

import io.kagami.broker.metadata.core.Incident;
import io.kagami.broker.metadata.core.Incident.Affected;
import io.kagami.broker.metadata.core.Incidents;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerJson;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * Presents the incidents in the metadata as entries of the loss ledger: one for each named partition, and one without a topic for a recovery
 * or for partitions that are only counted. They follow the entries of {@code __mirror_ledger}, at offsets that its log never reaches.
 */
public final class IncidentEntries {
    /** An incident has this offset plus its number. */
    public static final long FIRST_OFFSET = 1L << 62;

    /** A page ends after the incident with which it reaches this many entries. */
    private static final int PAGE_ENTRIES = 500;

    private static final String IN_POINTS =
            "; the backup's earlier points may have what is lost, so recover one on another node with `kagami bucket recover --at` before they expire";

    /** @param at has an empty topic and the partition -1 if the entry is about the whole cluster */
    public record Entry(Incident incident, Affected at) {
        /** Whether the entry may concern any mirror. */
        public boolean shared() {
            return at.topic().isEmpty() || OwnTopics.contains(at.topic());
        }

        /** Includes the time, because a recovered quorum can reuse a number. */
        public Uuid id() {
            return LedgerIds.hash(
                    incident.number() + "/" + incident.timeMs() + "/" + at.topicId() + "/" + at.partition());
        }

        /** @param backedUp whether the cluster has a backup */
        public String json(boolean backedUp) {
            return write(incident, at, action() + (backedUp ? IN_POINTS : ""));
        }

        private String action() {
            if (!at.topic().isEmpty()) {
                return incident.cause() + (at.leader() < 0 ? "" : "; broker " + at.leader() + " leads")
                        + "; committed records may be lost";
            }
            return incident.cause()
                    + (incident.omitted() == 0
                            ? "; whatever only those nodes had is lost"
                            : "; committed records may be lost in " + incident.omitted()
                                    + " partitions that are not listed");
        }
    }

    /** @param nextOffset -1 at the end */
    public record Page(List<Entry> entries, long nextOffset) {}

    private static final Affected CLUSTER = new Affected("", Uuid.ZERO_UUID, "", -1, -1, -1, -1);

    private IncidentEntries() {}

    public static Page page(Incidents incidents, long fromOffset) {
        List<Entry> entries = new ArrayList<>();
        for (Incident incident : incidents.all()) {
            long offset = FIRST_OFFSET + incident.number();
            if (entries.size() >= PAGE_ENTRIES) {
                return new Page(entries, offset);
            }
            if (offset >= fromOffset) {
                of(incident).forEach(entries::add);
            }
        }
        return new Page(entries, -1);
    }

    /** The number of entries by mirror and kind. Entries that belong to no mirror count under the empty name. */
    public static Map<String, Map<String, Long>> counts(Incidents incidents) {
        Map<String, Map<String, Long>> counts = new TreeMap<>();
        all(incidents).forEach(entry -> counts.computeIfAbsent(entry.at().mirror(), mirror -> new TreeMap<>())
                .merge(entry.incident().kind().name(), 1L, Long::sum));
        return counts;
    }

    public static Stream<Entry> all(Incidents incidents) {
        return incidents.all().stream().flatMap(IncidentEntries::of);
    }

    private static Stream<Entry> of(Incident incident) {
        boolean summary = incident.partitions().isEmpty() || incident.omitted() > 0;
        return Stream.concat(incident.partitions().stream(), summary ? Stream.of(CLUSTER) : Stream.empty())
                .map(at -> new Entry(incident, at));
    }

    /** An incident has the members of any other entry. Its range has no known end, and its mark is the new leader epoch. */
    private static String write(Incident incident, Incident.Affected at, String action) {
        return LedgerJson.write(
                new LedgerEntry(
                        incident.timeMs(),
                        at.mirror(),
                        at.topic(),
                        at.topicId(),
                        at.partition(),
                        null,
                        at.endOffset(),
                        -1,
                        at.leaderEpoch(),
                        -1,
                        action,
                        null,
                        null),
                incident.kind().name());
    }
}
