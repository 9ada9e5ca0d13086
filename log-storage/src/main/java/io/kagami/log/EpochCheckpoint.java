package io.kagami.log;

import io.kagami.log.core.EpochHistory;
import io.kagami.log.disk.CheckedText;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The leader epochs of a log at its last clean shutdown. Kafka's format has no place for a checksum, and the batches cannot confirm the epoch
 * of an empty log or a start offset that was compacted away, so a copy with a checksum takes precedence.
 */
final class EpochCheckpoint {
    private EpochCheckpoint() {}

    static Optional<List<String>> read(Disk disk, Path directory) throws IOException {
        Path file = directory.resolve(FileNames.EPOCHS);
        // A small log without the file is shut down without one, so its copy could become outdated.
        if (!disk.exists(file)) {
            return Optional.empty();
        }
        Optional<List<String>> copied =
                Checkpoint.readText(disk, Checkpoint.copyOf(file)).flatMap(Checkpoint::parseTable);
        return copied.isPresent() ? copied : Checkpoint.readTable(disk, file);
    }

    /** Empty if an entry is malformed or out of order. */
    static Optional<EpochHistory> parse(List<String> entries) {
        EpochHistory history = EpochHistory.EMPTY;
        try {
            for (String entry : entries) {
                String[] fields = entry.split(" ");
                history = history.assign(Integer.parseInt(fields[0]), Long.parseLong(fields[1]));
            }
        } catch (NumberFormatException | ArrayIndexOutOfBoundsException corrupt) {
            return Optional.empty();
        }
        return history.entries().size() == entries.size() ? Optional.of(history) : Optional.empty();
    }

    static List<String> entries(EpochHistory epochs) {
        return epochs.entries().stream()
                .map(entry -> entry.epoch() + " " + entry.startOffset())
                .toList();
    }

    /** Writes nothing if both files are current. */
    static void write(Disk disk, Path directory, List<String> entries) throws IOException {
        Path file = directory.resolve(FileNames.EPOCHS);
        String text = Checkpoint.table(entries);
        String copy = CheckedText.of(text);
        if (!Checkpoint.readText(disk, file).equals(Optional.of(text))
                || !Checkpoint.readText(disk, Checkpoint.copyOf(file)).equals(Optional.of(copy))) {
            Checkpoint.writeWithCopy(disk, file, text, copy);
        }
    }
}
