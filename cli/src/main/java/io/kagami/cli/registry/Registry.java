package io.kagami.cli.registry;

import io.kagami.cli.registry.RegistryRecord.Schema;
import io.kagami.cli.registry.RegistryRecord.SubjectDeletion;
import io.kagami.cli.registry.RegistryRecord.Tombstone;
import io.kagami.cli.registry.RegistryRecord.Version;
import io.kagami.cli.wire.LeaderReader;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.RecordView;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** The IDs and versions that a schema registry has issued, according to its topic. Not thread-safe. */
public final class Registry {
    private static final int INFLATED_BYTES_MAX = 256 << 20;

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

    private final Set<Version> refusedVersions = new HashSet<>();

    private Registry() {}

    /** Reads the whole partition. Like the registries, it does not hide aborted records. */
    public static Registry read(LeaderReader partition) {
        Registry registry = new Registry();
        replay(
                partition,
                batch -> batch.forEach(
                        INFLATED_BYTES_MAX,
                        record -> RegistryRecord.parse(record).ifPresent(registry::apply)));
        return registry;
    }

    /** Passes on every batch of the partition, and refuses one that is corrupt. */
    public static void replay(LeaderReader partition, Consumer<BatchView> reader) {
        long endOffset = partition.highWatermark();
        for (long offset = partition.startOffset(); offset < endOffset; ) {
            for (BatchView batch : partition.batches(offset)) {
                try {
                    reader.accept(batch);
                } catch (MalformedRecords e) {
                    throw new Refused(
                            "The topic is corrupt at offset " + batch.baseOffset() + ": " + e.getMessage(), e);
                }
                offset = batch.lastOffset() + 1;
            }
        }
    }

    private void apply(RegistryRecord record) {
        if (record instanceof Schema schema) {
            byId.put(Id.of(schema), schema);
            byVersion.put(schema.version(), schema);
        } else if (record instanceof Tombstone tombstone) {
            byVersion.remove(tombstone.version());
        }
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
