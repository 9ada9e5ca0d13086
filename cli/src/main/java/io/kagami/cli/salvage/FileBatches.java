package io.kagami.cli.salvage;

import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.SalvageName;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A salvage file, whose path tells what it has. */
record FileBatches(SalvageReader reader, Path file) implements SavedBatches {
    private static final Pattern LOG_NAME = Pattern.compile("(?:(.*)-)?(\\d{1,9})");

    /** A quarantined batch is alone in its file. If its base offset is wrong, it misses the named range, or is that range shifted. */
    @Override
    public SalvageName name() {
        SalvageName name = SalvageName.parse(String.valueOf(file.getFileName()));
        boolean misplaced = SalvagedBatches.only(file)
                .filter(batch -> batch.lastOffset() < name.fromOffset()
                        || batch.baseOffset() >= name.toOffset()
                        || batch.lastOffset() + 1 - batch.baseOffset() == name.toOffset() - name.fromOffset())
                .isPresent();
        return misplaced ? new SalvageName(0, Long.MAX_VALUE, name.backup(), name.recovery()) : name;
    }

    /** Matches the topic and the partition in the name of the file's directory. */
    private Optional<Matcher> log() {
        return Optional.ofNullable(file.toAbsolutePath().getParent())
                .map(directory -> LOG_NAME.matcher(String.valueOf(directory.getFileName())))
                .filter(Matcher::matches);
    }

    @Override
    public OptionalInt partition() {
        return log().map(log -> OptionalInt.of(Integer.parseInt(log.group(2)))).orElse(OptionalInt.empty());
    }

    @Override
    public boolean isFrom(ClusterMetadata.Topic topic) {
        return log().map(log -> log.group(1)).map(topic.name()::equals).orElse(true)
                || file.getFileName().toString().startsWith(topic.topicId() + "-");
    }

    @Override
    public void read(OffsetOptions offsets, Consumer<BatchView> consumer) {
        reader.read(file, consumer);
    }

    @Override
    public String toString() {
        return file.toString();
    }
}
