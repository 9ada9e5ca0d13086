package io.kagami.log;

import io.kagami.log.disk.Disk;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.UUID;

/** Names and identity of partition directories, as Apache Kafka writes them. */
public final class DirectoryNames {
    /** The metadata log of Apache Kafka, which lies among the logs of topics and is none. */
    private static final String KAFKA_METADATA = "__cluster_metadata-0";

    static final String DELETED = "-delete";

    static final Comparator<LogName> ORDER =
            Comparator.comparing(LogName::topic).thenComparingInt(LogName::partition);

    private static final String STRAY = "-stray";

    private static final String FUTURE = "-future";

    /** A dot and the digits of a random id. */
    private static final int ID_CHARACTERS = 33;

    private static final int NAME_MAX = 255;

    private DirectoryNames() {}

    /** {@code topic-partition}: the partition is behind the last dash, topics may have dashes and dots themselves. */
    public static Optional<LogName> parse(String directory) {
        int dash = directory.lastIndexOf('-');
        if (dash <= 0 || directory.endsWith(DELETED) || directory.equals(KAFKA_METADATA)) {
            return Optional.empty();
        }
        String digits = directory.substring(dash + 1);
        if (digits.isEmpty() || digits.length() > 10 || !digits.chars().allMatch(c -> c >= '0' && c <= '9')) {
            return Optional.empty();
        }
        long partition = Long.parseLong(digits);
        boolean canonical = partition <= Integer.MAX_VALUE && digits.equals(Long.toString(partition));
        return canonical ? Optional.of(new LogName(directory.substring(0, dash), (int) partition)) : Optional.empty();
    }

    /** The name that a deleted log gets until its files are gone. */
    static String deleted(Disk disk, LogName name) {
        return renamed(disk, name, DELETED);
    }

    /** The name that a log of no known topic gets for good. */
    static String stray(Disk disk, LogName name) {
        return renamed(disk, name, STRAY);
    }

    /** The name of a copy that is to take the log's place; whole, since it is all that tells whose copy it is. */
    static String future(Disk disk, LogName name) {
        return name + suffix(disk, FUTURE);
    }

    /** Whether the name of the log leaves room for that. */
    public static boolean hasFuture(LogName name) {
        return name.toString().length() + ID_CHARACTERS + FUTURE.length() <= NAME_MAX;
    }

    /** The log whose copy is in a directory of this name; empty for any other name. */
    static Optional<LogName> parseFuture(String directory) {
        int end = directory.length() - FUTURE.length() - ID_CHARACTERS;
        boolean named = end > 0 && directory.endsWith(FUTURE) && directory.charAt(end) == '.';
        return named ? parse(directory.substring(0, end)) : Optional.empty();
    }

    private static String suffix(Disk disk, String ending) {
        return "." + disk.threads().uniqueIds().get().toString().replace("-", "") + ending;
    }

    private static String renamed(Disk disk, LogName name, String ending) {
        String suffix = suffix(disk, ending);
        String full = name.toString();
        return full.substring(0, Math.min(full.length(), NAME_MAX - suffix.length())) + suffix;
    }

    /** Empty when there is no such file. */
    public static Optional<UUID> readTopicId(Disk disk, Path directory) throws IOException {
        Path file = directory.resolve(FileNames.METADATA);
        Optional<UUID> id = TopicIdFiles.read(disk, directory);
        if (id.isEmpty() && disk.exists(file)) {
            throw new IOException(file + " has no readable topic_id line");
        }
        return id;
    }
}
