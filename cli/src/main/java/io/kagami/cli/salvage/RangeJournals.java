package io.kagami.cli.salvage;

import io.kagami.cli.wire.Ledger;
import io.kagami.cli.wire.PartitionWriter;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.ListedRange;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The journals of a partition's kept ranges, which the keeping cluster stores. They include those of the files that the ranges once were. */
final class RangeJournals implements Journals {
    private final JournalLog log;
    private final String targetTopic;
    private final JournalNames names;
    private final Path homeJournals;

    /** The directories of the partition's salvage files, if this user has any journal at home. No node could import those. */
    private final Set<String> directories = new HashSet<>();

    RangeJournals(
            Wire wire,
            ListedRange range,
            String targetTopic,
            JournalNames names,
            Path home,
            Consumer<String> warnings) {
        this.log = new JournalLog(wire, range.name());
        this.targetTopic = targetTopic;
        this.names = names;
        this.homeJournals = FileJournals.directoryIn(home);
        if (!JournalFile.list(homeJournals, name -> name.startsWith(JournalNames.PREFIX))
                .isEmpty()) {
            new Ledger(wire, warnings)
                    .entries(
                            range.mirror().isEmpty() ? null : range.mirror(),
                            range.topic()::equals,
                            listed -> addDirectory(listed.value(), range.partition()));
        }
    }

    private void addDirectory(LedgerEntry entry, int partition) {
        if (entry.partition() == partition
                && entry.salvaged() != null
                && entry.salvaged().keptId().isEmpty()) {
            String path = entry.salvaged().path();
            directories.add(path.substring(0, Math.max(0, path.lastIndexOf('/'))));
        }
    }

    private String ownName() {
        return targetTopic + "/" + names.current();
    }

    @Override
    public Optional<JournalBytes> own(boolean writable) {
        return Optional.of(log.open(ownName()));
    }

    @Override
    public List<JournalBytes> earlier() {
        return others(JournalNames::isOwn);
    }

    @Override
    public List<JournalBytes> namesakes() {
        return others(JournalNames::isNamesake);
    }

    /** The writer of another topic can give its journal any name, so only the imported ones and those of this topic count. */
    private List<JournalBytes> others(BiPredicate<JournalNames, String> which) {
        Stream<JournalBytes> inCluster = List.copyOf(log.names()).stream()
                .filter(name -> name.startsWith("/") || name.startsWith(targetTopic + "/"))
                .filter(name -> !name.equals(ownName()) && which.test(names, name.substring(name.lastIndexOf('/') + 1)))
                .map(log::open);
        Stream<JournalBytes> atHome = directories.stream()
                .map(directory -> names.atHomeFor(Path.of(directory)))
                .flatMap(scoped -> JournalFile.list(homeJournals, name -> which.test(scoped, name)).stream())
                .map(file -> JournalFile.open(file, false));
        return Stream.concat(inCluster, atHome).toList();
    }

    /** No lock keeps another command from repeating a write that it cannot find, so the write must not arrive after that. */
    @Override
    public void beforeWrite(PartitionWriter writer) {
        writer.sendOnlyFor(JournalLog.SEND_TIME);
    }

    /** The append has fenced all other commands. */
    @Override
    public void confirmWrite() {}

    @Override
    public String toString() {
        return "the cluster's journal";
    }
}
