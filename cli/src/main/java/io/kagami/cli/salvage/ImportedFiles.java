package io.kagami.cli.salvage;

import io.kagami.cli.wire.Refused;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.ledger.LedgerEntry;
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
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Finds the kept ranges that salvage files have become. The ledger and people's notes still name the files. */
final class ImportedFiles {
    private final KeptRanges cluster;
    private List<ListedRange> ranges;

    ImportedFiles(Wire wire) {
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

    /** The ID with the records of a tail's entry. Several tails can have its offsets, so the range must have the bytes of its file. */
    Optional<KeptId> idOf(LedgerEntry entry) {
        return entry.salvaged()
                .keptId()
                .or(() -> ranges().stream()
                        .filter(range -> range.cause() == Cause.TAIL
                                && !range.backup()
                                && range.topicId().equals(entry.topicId())
                                && range.partition() == entry.partition()
                                && range.fromOffset() <= entry.firstOffset()
                                && entry.lastOffset() < range.toOffset())
                        .map(range -> new RangeBatches(
                                cluster, range, new KeptId(range.name(), entry.firstOffset(), entry.lastOffset() + 1)))
                        .filter(batches ->
                                sha256(batches).equals(entry.salvaged().sha256()))
                        .map(RangeBatches::id)
                        .findFirst());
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
