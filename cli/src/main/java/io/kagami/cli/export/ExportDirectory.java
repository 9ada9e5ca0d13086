package io.kagami.cli.export;

import io.kagami.protocol.client.blocking.Refused;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;

/** The output of an export. It is written to {@code incomplete}, which becomes {@code partitions} once everything is durable. */
public final class ExportDirectory implements Closeable {
    private static final String SUMMARY = "export.json";

    private final Path root;
    private final Path incomplete;

    /** @throws Refused if the directory is not empty */
    public ExportDirectory(Path root) throws IOException {
        if (!Files.isDirectory(root)) {
            Files.createDirectories(root);
        }
        try (Stream<Path> entries = Files.list(root)) {
            if (entries.findAny().isPresent()) {
                throw new Refused(root + " is not empty. Choose a new directory, or delete the earlier export.");
            }
        }
        this.root = root;
        // This fails for the second of two concurrent exports.
        this.incomplete = Files.createDirectory(root.resolve("incomplete"));
    }

    /** Where the partitions of a complete export are. */
    public Path partitions() {
        return root.resolve("partitions");
    }

    /** Where a partition is written. */
    Path staged(TopicPartition partition) {
        return incomplete.resolve(partition.toString());
    }

    void discard(TopicPartition partition) throws IOException {
        Utils.delete(staged(partition).toFile());
    }

    public void publish(String summary) throws IOException {
        fsync(Files.writeString(incomplete.resolve(SUMMARY), summary + "\n"));
        fsync(incomplete);
        Files.move(incomplete, partitions(), StandardCopyOption.ATOMIC_MOVE);
        Files.move(partitions().resolve(SUMMARY), root.resolve(SUMMARY), StandardCopyOption.ATOMIC_MOVE);
        fsync(root);
    }

    static void fsync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Deletes what was not published, so that the same command can run again. */
    @Override
    public void close() throws IOException {
        Utils.delete(incomplete.toFile());
    }
}
