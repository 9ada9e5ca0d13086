package io.kagami.cli.salvage;

import io.kagami.cli.wire.ListedEntry;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.records.SalvageName;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.ListedRange;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** Finds the kept ranges that salvage files have become. The stored ledger entries and people's notes still name the files. */
public final class ImportedFiles {
    private final KeptRanges cluster;
    private List<ListedRange> ranges;

    public ImportedFiles(Wire wire) {
        this.cluster = new KeptRanges(wire);
    }

    /** An earlier release has none. */
    private List<ListedRange> ranges() {
        if (ranges == null) {
            try {
                ranges = cluster.all();
            } catch (Refused e) {
                if (!Wire.isUnsupported(e)) {
                    throw e;
                }
                ranges = List.of();
            }
        }
        return ranges;
    }

    /** The ID with the records of an entry. Several files can have its offsets, so the range must have the bytes of its file. */
    Optional<KeptId> idOf(LedgerEntry entry) {
        return entry.salvaged().keptId().or(() -> withBytesOf(entry, candidates(entry)));
    }

    /**
     * Gives each entry whose file has become a range that range's ID. It reads a range only if its offsets leave a doubt. The ledger is needed most
     * during an outage, so a failure is only a warning.
     *
     * @param entries must include all those of their mirrors and topics
     */
    public void relocate(List<ListedEntry> entries, Consumer<String> warnings) {
        List<ListedEntry> saved = entries.stream()
                .filter(listed -> listed.value().salvaged() != null)
                .toList();
        Map<TopicPartition, List<LedgerEntry>> byPartition =
                saved.stream().map(ListedEntry::value).collect(Collectors.groupingBy(ImportedFiles::partitionOf));
        try {
            for (ListedEntry listed : saved) {
                LedgerEntry entry = listed.value();
                List<RangeBatches> candidates = candidates(entry);
                boolean certain = candidates.size() == 1
                        && candidates.getFirst().range().mirror().equals(entry.mirror())
                        && byPartition.get(partitionOf(entry)).stream().noneMatch(other -> isRival(other, entry));
                (certain ? Optional.of(candidates.getFirst().id()) : withBytesOf(entry, candidates))
                        .ifPresent(listed::setKept);
            }
        } catch (Refused e) {
            warnings.accept(
                    "Warning: some of the listed files may have become kept ranges, which 'kagami salvage list' shows. "
                            + e.getMessage());
        }
    }

    private static TopicPartition partitionOf(LedgerEntry entry) {
        return new TopicPartition(entry.topic(), entry.partition());
    }

    /** Whether the other entry has saved some of the same offsets elsewhere. */
    private static boolean isRival(LedgerEntry other, LedgerEntry entry) {
        SalvageName theirs = nameOf(other);
        SalvageName own = nameOf(entry);
        return !other.salvaged().equals(entry.salvaged())
                && theirs.fromOffset() < own.toOffset()
                && own.fromOffset() < theirs.toOffset();
    }

    /** The saved offsets can differ from the entry's own, as those before a retention gap do. */
    private static SalvageName nameOf(LedgerEntry entry) {
        String path = String.valueOf(entry.salvaged().path());
        return entry.salvaged()
                .keptId()
                .map(id -> new SalvageName(id.fromOffset(), id.toOffset(), false, false))
                .orElseGet(() -> SalvageName.parse(path.substring(path.lastIndexOf('/') + 1)));
    }

    /** The ranges that have the offsets of the entry's file. A file with damaged bytes is not imported, and no import makes a purge or a handover of an entry. */
    private List<RangeBatches> candidates(LedgerEntry entry) {
        if (entry.salvaged().keptId().isPresent()
                || entry.kind() == Kind.QUARANTINED
                || entry.kind() == Kind.DAMAGED
                || entry.isFinding()) {
            return List.of();
        }
        SalvageName name = nameOf(entry);
        return ranges().stream()
                .filter(range -> !range.cause().endsByItself()
                        && range.cause() != Cause.HANDOVER
                        && range.backup() == name.backup()
                        && range.topicId().equals(entry.topicId())
                        && range.partition() == entry.partition()
                        && range.fromOffset() <= name.fromOffset()
                        && name.toOffset() <= range.toOffset())
                .map(range ->
                        new RangeBatches(cluster, range, new KeptId(range.name(), name.fromOffset(), name.toOffset())))
                .toList();
    }

    private static Optional<KeptId> withBytesOf(LedgerEntry entry, List<RangeBatches> candidates) {
        return candidates.stream()
                .filter(batches -> sha256(batches).equals(entry.salvaged().sha256()))
                .map(RangeBatches::id)
                .findFirst();
    }

    private static String sha256(RangeBatches batches) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            batches.read(batches.id().fromOffset(), batches.id().toOffset(), batch -> digest.update(batch.bytes()));
            return HexFormat.of().formatHex(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /** @throws Refused that says where the records are, if a broker's file does not exist */
    static void requirePresent(Path file, Supplier<Wire> connection) {
        String fileName = String.valueOf(file.getFileName());
        SalvageName name = SalvageName.parse(fileName);
        if (name.toOffset() == Long.MAX_VALUE || name.recovery() || !Files.notExists(file)) {
            return;
        }
        String missing = "Cannot read " + file + ": no such file. ";
        String otherwise =
                "A node moves the records of its files into kept ranges, which 'kagami salvage list' shows. ";
        int partition = new FileBatches(null, file).partition().orElse(-1);
        String ids;
        try (Wire wire = connection.get()) {
            ids = new ImportedFiles(wire)
                    .ranges().stream()
                            .filter(range -> fileName.startsWith(range.topicId() + "-")
                                    && (partition < 0 || range.partition() == partition)
                                    && range.backup() == name.backup()
                                    && range.fromOffset() < name.toOffset()
                                    && name.fromOffset() < range.toOffset())
                            .map(range -> new KeptId(
                                            range.name(),
                                            Math.max(range.fromOffset(), name.fromOffset()),
                                            Math.min(range.toOffset(), name.toOffset()))
                                    .toString())
                            .collect(Collectors.joining(" and "));
        } catch (Refused e) {
            throw new Refused(missing + otherwise + e.getMessage(), e);
        }
        throw new Refused(missing
                + (ids.isEmpty()
                        ? otherwise + "This cluster has none with these offsets that you may read."
                        : "The cluster now keeps its offsets in " + ids + ". Give an ID in place of the file."));
    }
}
