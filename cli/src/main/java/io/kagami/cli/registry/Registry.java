package io.kagami.cli.registry;

import io.kagami.cli.registry.RegistryRecord.Schema;
import io.kagami.cli.registry.RegistryRecord.SubjectDeletion;
import io.kagami.cli.registry.RegistryRecord.Tombstone;
import io.kagami.cli.registry.RegistryRecord.Version;
import io.kagami.cli.wire.LeaderReader;
import io.kagami.cli.wire.Refused;
import io.kagami.protocol.Printable;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.RecordView;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** The IDs and versions that a schema registry has issued, according to its topic. Not thread-safe. */
public final class Registry {
    private static final int INFLATED_BYTES_MAX = 256 << 20;
    private static final String RESERVED_SUBJECT = "kagami-skipped-ids";

    private record Id(String context, long number) {
        static Id of(Schema schema) {
            return new Id(schema.version().context(), schema.id());
        }
    }

    /** @param schemaId the ID that the refused record would have issued, if any */
    public record Conflict(long offset, Optional<Long> schemaId, String reason) {}

    /** A deleted schema keeps its entry, because data can still refer to its ID. */
    private final Map<Id, Schema> byId = new HashMap<>();

    private final Map<Version, Schema> byVersion = new HashMap<>();
    private final Map<String, Long> highestByContext = new TreeMap<>(Map.of("", 0L));
    private final Set<Version> refusedVersions = new HashSet<>();
    private boolean hasOwnRecords;
    private boolean hasForeignRecords;
    private boolean endsWithReservation;

    private Registry() {}

    /** Reads the whole partition. Like the registries, it does not hide aborted records. */
    public static Registry read(LeaderReader partition) {
        Registry registry = new Registry();
        long endOffset = partition.highWatermark();
        for (long offset = partition.startOffset(); offset < endOffset; ) {
            for (BatchView batch : partition.batches(offset)) {
                registry.replay(batch);
                offset = batch.lastOffset() + 1;
            }
        }
        return registry;
    }

    private void replay(BatchView batch) {
        endsWithReservation = false;
        if (batch.control()) {
            return;
        }
        try {
            batch.forEach(INFLATED_BYTES_MAX, record -> {
                Optional<RegistryRecord> parsed = RegistryRecord.parse(record);
                hasOwnRecords |= parsed.isPresent();
                hasForeignRecords |= parsed.isEmpty();
                endsWithReservation = parsed.orElse(null) instanceof Schema schema && isReservation(schema);
                parsed.ifPresent(this::apply);
            });
        } catch (MalformedRecords e) {
            throw new Refused("The topic is corrupt at offset " + batch.baseOffset() + ": " + e.getMessage(), e);
        }
    }

    private void apply(RegistryRecord record) {
        if (record instanceof Schema schema) {
            byId.put(Id.of(schema), schema);
            byVersion.put(schema.version(), schema);
            highestByContext.merge(schema.version().context(), schema.id(), Math::max);
        } else if (record instanceof Tombstone tombstone) {
            byVersion.remove(tombstone.version());
        }
    }

    /** Whether the topic has records, and none of them is a registry's. */
    public boolean isForeign() {
        return hasForeignRecords && !hasOwnRecords;
    }

    public boolean isEmpty() {
        return !hasForeignRecords && !hasOwnRecords;
    }

    /** Whether nothing has followed the last {@link #reservations}, not even the control record of another failover. */
    public boolean endsWithReservation() {
        return endsWithReservation;
    }

    /** The highest ID of each context, by its prefix. The default context is always present. */
    public Map<String, Long> highestIds() {
        return new TreeMap<>(highestByContext);
    }

    /** Adds a context whose schemas may all be lost. Its name has no leading dot. */
    public void expectContext(String name) {
        endsWithReservation &= highestByContext.putIfAbsent(":." + name + ":", 0L) != null;
    }

    /**
     * The records that make a registry skip this many IDs in each context. Both registries continue after the highest ID that they have read,
     * also if its schema is soft-deleted, which hides it from their listings.
     */
    public List<RecordView> reservations(int count, long timestamp) {
        return highestIds().entrySet().stream()
                .map(highest -> reservation(highest.getKey(), highest.getValue() + count))
                .map(schema -> schema.asDeleted(timestamp))
                .toList();
    }

    /** The ID is also the version, so that no reservation replaces another. No application registers this schema. */
    private static Schema reservation(String context, long id) {
        String text = "{\"type\":\"fixed\",\"name\":\"KagamiSkippedTo" + id + "\",\"size\":1}";
        return new Schema(new Version(context + RESERVED_SUBJECT, id), id, text, List.of(), Map.of());
    }

    private static boolean isReservation(Schema schema) {
        return schema.version().subject().equals(schema.version().context() + RESERVED_SUBJECT);
    }

    /** Adds a record of another history of the topic, unless it would give an ID or a version a second meaning. Call it in offset order. */
    public Optional<Conflict> merge(RecordView view) {
        RegistryRecord record = RegistryRecord.parse(view).orElseGet(RegistryRecord.Other::new);
        Optional<String> reason = objection(record);
        if (reason.isEmpty()) {
            apply(record);
            return Optional.empty();
        }
        Optional<Long> schemaId = Optional.empty();
        if (record instanceof Schema schema) {
            refusedVersions.add(schema.version());
            schemaId = Optional.of(schema.id());
        }
        return Optional.of(new Conflict(view.offset(), schemaId, reason.get()));
    }

    private Optional<String> objection(RegistryRecord record) {
        if (record instanceof Schema schema) {
            return objection(schema).map(reason -> name(schema.version()) + " has ID " + schema.id() + ", " + reason);
        }
        boolean deletesOther = record instanceof Tombstone tombstone
                ? refusedVersions.contains(tombstone.version())
                : record instanceof SubjectDeletion deletion
                        && refusedVersions.stream()
                                .anyMatch(version -> version.subject().equals(deletion.subject()));
        return deletesOther ? Optional.of("a deletion would remove the topic's own version") : Optional.empty();
    }

    private Optional<String> objection(Schema schema) {
        Schema sameId = byId.get(Id.of(schema));
        if (sameId != null
                && !(sameId.text().equals(schema.text()) && sameId.traits().equals(schema.traits()))) {
            return Optional.of("which the topic gives to " + name(sameId.version()));
        }
        Schema sameVersion = byVersion.get(schema.version());
        if (sameVersion != null && sameVersion.id() != schema.id()) {
            return Optional.of("but the topic has that version with ID " + sameVersion.id());
        }
        return schema.references().stream()
                .filter(refusedVersions::contains)
                .findFirst()
                .map(version -> "and refers to the conflicting " + name(version));
    }

    private static String name(Version version) {
        return "version " + version.number() + " of " + Printable.of(version.subject());
    }
}
