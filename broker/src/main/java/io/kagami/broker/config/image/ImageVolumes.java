package io.kagami.broker.config.image;

import static io.kagami.broker.config.BrokerKey.LOG_DIR;
import static io.kagami.broker.config.BrokerKey.LOG_DIRS;

import io.kagami.broker.config.Addresses;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.StaticConfig;
import io.kagami.broker.metadata.ClusterReader;
import io.kagami.log.LogDirectories;
import io.kagami.protocol.config.ConfigText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Puts the data on the volume that is mounted where Kagami's image or one of Kafka's keeps it. */
final class ImageVolumes {
    private static final String OWN = "data";

    /** The default log directories of Confluent's, Bitnami's and Apache Kafka's images. */
    private static final List<String> OTHERS =
            List.of("var/lib/kafka/data", "bitnami/kafka/data", "tmp/kraft-combined-logs", "tmp/kafka-logs");

    /** A volume at one of these does not mean that it is for the logs below it. */
    private static final List<String> GENERAL = List.of("", "tmp", "var", "var/lib");

    private final Path root;
    private final List<Path> mounts;
    private final Consumer<String> warnings;

    ImageVolumes(Path root, Consumer<String> warnings) throws IOException {
        this.root = root;
        this.warnings = warnings;
        Path table = root.resolve("proc/self/mountinfo");
        // The fifth field is the mount point, and the sixth has its options.
        mounts = (Files.exists(table) ? Files.readAllLines(table, StandardCharsets.ISO_8859_1) : List.<String>of())
                .stream()
                        .map(line -> line.split(" "))
                        .filter(fields -> fields[4].matches("/[!-~]+") && fields[5].startsWith("rw"))
                        .map(fields -> root.resolve(fields[4].substring(1).replace("\\040", " ")))
                        .toList();
    }

    /**
     * Sets the log directory unless a variable or the user's file does. Data in the default directory keeps it in use.
     *
     * @throws ConfigFault if several volumes could be meant
     */
    void choose(ImageDraft draft, boolean imageFile) {
        Path own = root.resolve(OWN);
        // The user can also mount a file in place of the image's.
        boolean isDefault =
                imageFile && !draft.overrides(LOG_DIRS) && draft.value(LOG_DIRS).equals("/" + OWN);
        if (!isDefault && (draft.has(LOG_DIRS.key()) || draft.has(LOG_DIR.key()))) {
            return;
        }
        if (draft.overrides(LOG_DIR) && !holdsData(own)) {
            draft.set(LOG_DIRS.key(), draft.value(LOG_DIR), draft.origin(LOG_DIR));
            return;
        }
        if (draft.overrides(LOG_DIR) && !draft.value(LOG_DIR).equals(own.toString())) {
            warnings.accept(draft.origin(LOG_DIR) + " is not applied, because " + own + " holds this node's data."
                    + " To change the directory, move the data and set KAFKA_LOG_DIRS");
        }
        List<Path> mounted = mounted();
        List<Path> used = mounted.stream().filter(ImageVolumes::holdsData).toList();
        List<Path> candidates = holdsData(own) || mounted.isEmpty() ? List.of(own) : used.isEmpty() ? mounted : used;
        if (candidates.size() > 1) {
            throw new ConfigFault("volumes are mounted for the log directories " + candidates
                    + "; set KAFKA_LOG_DIRS to the one to use");
        }
        draft.set(LOG_DIRS.key(), candidates.get(0).toString(), "the default of KAFKA_LOG_DIRS");
    }

    /**
     * Warns of a volume that the data misses.
     *
     * @throws ConfigFault if the only log directory cannot be written
     */
    void check(StaticConfig config, ImageDraft draft) {
        String origin = draft.origin(draft.has(LOG_DIRS.key()) ? LOG_DIRS : LOG_DIR);
        List<Path> logDirs = config.logDirs().stream()
                .map(directory -> directory.toAbsolutePath().normalize())
                .toList();
        if (logDirs.size() == 1) {
            requireWritable(logDirs.get(0), origin);
        }
        List<Path> data = Stream.concat(
                        logDirs.stream(),
                        Stream.of(config.metadataDir().toAbsolutePath().normalize()))
                .toList();
        // An engine always mounts a volume at the image's own directory, so that one counts only if the data has none.
        boolean onVolumes = data.stream().allMatch(each -> mounts.stream().anyMatch(each::startsWith));
        Stream.concat(mounted().stream(), Stream.of(root.resolve(OWN)).filter(own -> !onVolumes))
                .forEach(usual -> volumes(usual)
                        .filter(volume -> !onVolumes || data.stream().noneMatch(each -> each.startsWith(volume)))
                        .limit(1)
                        .forEach(volume -> warnings.accept(origin + ": the data in "
                                + ConfigText.escape(data.toString())
                                + " is not all on the volume at " + volume + ", and may be lost with the container."
                                + " To keep it there, stop the broker, move the data to " + usual
                                + " and set KAFKA_LOG_DIRS=" + usual)));
    }

    private static void requireWritable(Path directory, String origin) {
        Path existing = directory;
        while (!Files.exists(existing)) {
            existing = existing.getParent();
        }
        if (!Files.isDirectory(existing) || !Files.isWritable(existing)) {
            throw new ConfigFault(origin + ": the log directory " + ConfigText.escape(directory.toString())
                    + " cannot be written. Mount a volume there and give it to the container's user, which is 10001 by"
                    + " default, or set KAFKA_LOG_DIRS to a writable directory");
        }
    }

    private List<Path> mounted() {
        return OTHERS.stream()
                .map(root::resolve)
                .filter(directory -> volumes(directory).findAny().isPresent())
                .toList();
    }

    private Stream<Path> volumes(Path directory) {
        return mounts.stream()
                .filter(mount -> directory.startsWith(mount)
                        && GENERAL.stream().map(root::resolve).noneMatch(mount::equals));
    }

    private static boolean holdsData(Path directory) {
        return ClusterReader.isMetadata(directory.resolve("cluster_metadata"))
                || Files.exists(directory.resolve(Addresses.PORTS_FILE))
                || (Files.isDirectory(directory) && LogDirectories.holdsLogs(directory));
    }
}
