package io.kagami.cli.salvage;

import io.kagami.cli.wire.PartitionWriter;
import io.kagami.protocol.client.blocking.Refused;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The journals of a salvage file. They are beside it, or in the user's home if its directory is read-only. */
final class FileJournals implements Journals {
    private final Path salvageFile;
    private final Path journal;
    private final JournalNames names;
    private final Consumer<String> warnings;

    FileJournals(Path salvageFile, JournalNames beside, Path home, Consumer<String> warnings) {
        this.salvageFile = salvageFile.toAbsolutePath();
        Path directory = this.salvageFile.getParent();
        this.journal = locate(directory, beside, home);
        this.names = isAtHome() ? beside.atHomeFor(directory) : beside;
        this.warnings = warnings;
    }

    static Path directoryIn(Path home) {
        return home.resolve(".local/state/kagami");
    }

    static Path locate(Path directory, JournalNames names, Path home) {
        JournalNames homeNames = names.atHomeFor(directory);
        Path beside = directory.resolve(names.current());
        Path atHome = directoryIn(home).resolve(homeNames.current());
        return Stream.of(
                        directory.resolve(names.ofFormat9()),
                        directoryIn(home).resolve(homeNames.ofFormat9()),
                        beside,
                        atHome)
                .filter(Files::exists)
                .findFirst()
                .orElse(Files.isWritable(directory) ? beside : atHome);
    }

    private boolean isAtHome() {
        return !salvageFile.getParent().equals(journal.getParent());
    }

    @Override
    public Optional<JournalBytes> own(boolean writable) {
        if (writable && isAtHome()) {
            warnings.accept("Warning: the journal is " + journal
                    + ", because the file's directory was read-only. Only this user can repeat the command safely.");
        }
        return writable || Files.exists(journal) ? Optional.of(JournalFile.open(journal, writable)) : Optional.empty();
    }

    @Override
    public List<JournalBytes> earlier() {
        return List.of();
    }

    @Override
    public List<JournalBytes> namesakes() {
        return JournalFile.list(journal.getParent(), names::isNamesake).stream()
                .<JournalBytes>map(file -> JournalFile.open(file, false))
                .toList();
    }

    /** The lock needs no time limit. */
    @Override
    public void beforeWrite(PartitionWriter writer) {}

    /** A node that imports the file copies its journals for the last time when it has deleted the file. */
    @Override
    public void confirmWrite() {
        if (Files.notExists(salvageFile)) {
            throw new Refused(salvageFile + " has been deleted, or has become a kept range. To get that range's ID,"
                    + " repeat the command.");
        }
    }

    @Override
    public String toString() {
        return "the journals in " + journal.getParent();
    }
}
