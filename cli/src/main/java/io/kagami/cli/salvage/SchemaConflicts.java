package io.kagami.cli.salvage;

import io.kagami.cli.registry.Registry;
import io.kagami.cli.registry.Registry.Conflict;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.wire.LeaderReader;
import io.kagami.protocol.Printable;
import io.kagami.protocol.records.RecordView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The salvaged records of a schema registry that would give an ID or a version of the target topic a second meaning. */
final class SchemaConflicts {
    static final String OPTION = "--skip-schema-conflicts";
    private static final int NAMED_MAX = 10;

    private record Position(SavedBatches source, long offset) {}

    private final Map<Integer, Registry> byPartition = new HashMap<>();
    private final Set<Position> positions = new HashSet<>();
    private final List<Conflict> conflicts = new ArrayList<>();

    /** Takes the records in the order in which they would be produced. The first one of a partition reads that partition. */
    void check(int partition, LeaderReader reader, SavedBatches source, RecordView record) {
        byPartition
                .computeIfAbsent(partition, any -> Registry.read(reader))
                .merge(record)
                .ifPresent(conflict -> {
                    positions.add(new Position(source, record.offset()));
                    conflicts.add(conflict);
                });
    }

    boolean isEmpty() {
        return conflicts.isEmpty();
    }

    long count(SavedBatches source) {
        return positions.stream()
                .filter(position -> position.source().equals(source))
                .count();
    }

    boolean contains(SavedBatches source, RecordView record) {
        return !isEmpty() && positions.contains(new Position(source, record.offset()));
    }

    /** The conflicts, and what they mean for the data of other topics. */
    List<String> lines(String topic) {
        List<String> lines = new ArrayList<>();
        lines.add(Numbers.of(conflicts.size(), "salvaged record") + " would change the schemas that " + topic
                + " has now:");
        conflicts.stream()
                .limit(NAMED_MAX)
                .forEach(conflict -> lines.add("  offset " + conflict.offset() + ": " + conflict.reason()));
        if (conflicts.size() > NAMED_MAX) {
            lines.add("  ... and " + (conflicts.size() - NAMED_MAX) + " more");
        }
        List<Long> ids = conflicts.stream()
                .flatMap(conflict -> conflict.schemaId().stream())
                .distinct()
                .toList();
        lines.add(
                "Records that were written on the source with these schema IDs get the wrong schema here, or none: "
                        + Printable.list(ids, String::valueOf, NAMED_MAX)
                        + ". Review the other topics' salvaged records before you append them; see docs/mirror/schema-registry.md.");
        return lines;
    }
}
