package io.kagami.broker.tools;

import static io.kagami.log.disk.DiskSpace.mebibytes;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.tools.command.CommandSyntax;
import io.kagami.broker.tools.command.StorageTool;
import io.kagami.log.OfflineTrim;
import io.kagami.log.OfflineTrim.Cut;
import io.kagami.log.disk.DiskSpace.Measurement;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.disk.FileReason;
import io.kagami.protocol.command.StorageOptions;
import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * {@code kagami storage free}: deletes the oldest records of a topic, so that a node on a completely full disk can start. Exit codes: 0 for a
 * listing, a plan or enough space, 1 if it fails or too little is free afterwards, 2 for wrong usage.
 */
public final class FreeSpaceCommand {
    private static final StorageTool TOOL = new StorageTool("free", "--config FILE [--topic NAME] [--yes]");

    /** Enough for a start, a failover and the reserve files. */
    private static final long WANTED_BYTES = 16 << 20;

    private static final int TOPICS_LISTED = 10;

    record Arguments(Path config, Optional<String> topic, boolean yes) {}

    private final Arguments arguments;
    private final PrintStream out;

    FreeSpaceCommand(Arguments arguments, PrintStream out) {
        this.arguments = arguments;
        this.out = out;
    }

    public static void main(String[] args) {
        System.exit(TOOL.run(
                () -> parse(args),
                arguments -> new FreeSpaceCommand(arguments, System.out)
                        .free(BrokerConfig.load(arguments.config(), List.of())),
                System.err));
    }

    static Arguments parse(String[] args) {
        StorageOptions.Free options = CommandSyntax.parseNonEmpty(new StorageOptions.Free(), args);
        Optional<String> topic = Optional.ofNullable(options.topic);
        if (topic.isEmpty() && options.yes) {
            throw new IllegalArgumentException("--yes needs --topic NAME");
        }
        if (topic.filter(OwnTopics::contains).isPresent()) {
            throw new IllegalArgumentException(
                    "the records of an internal topic cannot be deleted; name another topic");
        }
        return new Arguments(Platform.current().path(options.config), topic, options.yes);
    }

    void free(BrokerConfig config) throws IOException {
        boolean full = false;
        boolean cut = false;
        for (Path directory : config.logDirs()) {
            // Measured in turn, because log directories can share a file system.
            long missing = missingBytes(directory);
            if (missing > 0) {
                full = true;
                out.println(directory + " has " + mebibytes(WANTED_BYTES - missing) + " free.");
                cut |= free(directory, missing);
            }
        }
        if (full && arguments.topic().isEmpty()) {
            out.println("Nothing has been changed. Name a topic whose oldest records may be deleted with --topic.");
        } else if (full && !cut) {
            throw new IOException(
                    "the topic " + ConfigText.escape(arguments.topic().orElseThrow())
                            + " has no records in a full log directory, or is offloaded. To list the other topics, leave out --topic");
        } else if (full && !arguments.yes()) {
            out.println("Nothing has been changed. To delete these records, run the command again with --yes."
                    + " The other replicas delete them too once this node leads the partition.");
        } else {
            requireRoom(config);
            out.println(
                    "The disks have room for a start. If the node is stopped, start it with: kagami server --config "
                            + arguments.config());
        }
    }

    /** Returns whether the topic has records to delete. */
    boolean free(Path directory, long bytes) throws IOException {
        try (OfflineTrim trim = new OfflineTrim(new FileDisk(), directory)) {
            if (arguments.topic().isEmpty()) {
                list(trim.bytesByTopic());
                return false;
            }
            List<Cut> cuts = trim.plan(arguments.topic().get(), bytes);
            if (arguments.yes() && !cuts.isEmpty()) {
                trim.apply(cuts);
            }
            for (Cut cut : cuts) {
                out.println("  " + cut.log() + ": " + (arguments.yes() ? "deleted" : "would delete") + " offsets "
                        + cut.fromOffset() + " to " + (cut.toOffset() - 1) + " (" + mebibytes(cut.bytes()) + ")");
            }
            return !cuts.isEmpty();
        } catch (IOException e) {
            throw new IOException("cannot free space in " + directory + ": " + FileReason.of(e), e);
        }
    }

    private void list(Map<String, Long> bytesByTopic) {
        bytesByTopic.entrySet().stream()
                .filter(topic -> topic.getValue() > 0 && !OwnTopics.contains(topic.getKey()))
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(TOPICS_LISTED)
                .forEach(topic ->
                        out.println("  " + ConfigText.escape(topic.getKey()) + ": " + mebibytes(topic.getValue())));
    }

    /** Half is accepted, because the checkpoints that were just written take some of the freed space. */
    private static void requireRoom(BrokerConfig config) throws IOException {
        for (Path directory : config.logDirs()) {
            if (missingBytes(directory) > WANTED_BYTES / 2) {
                throw new IOException(directory + " still has less than " + mebibytes(WANTED_BYTES / 2)
                        + " free. If the node does not start, run the command with another topic");
            }
        }
        if (missingBytes(config.metadataDir()) > WANTED_BYTES / 2) {
            throw new IOException(
                    "the disk of the metadata directory " + config.metadataDir()
                            + " is full, and has no records to delete. Enlarge it, or move the directory and set metadata.log.dir");
        }
    }

    private static long missingBytes(Path directory) {
        Measurement space = Measurement.of(directory);
        return space.capacityBytes() == 0 ? 0 : WANTED_BYTES - space.freeBytes();
    }
}
