package io.kagami.log;

import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.disk.FileReason;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The topic id of a partition directory. It is in Kafka's {@code partition.metadata}, and in the name of an empty marker file, which takes
 * precedence. The marker has no content that could be damaged, and the same fsync of the directory makes both durable.
 */
final class TopicIdFiles {
    static final UUID UNKNOWN = new UUID(0, 0);

    private static final Logger LOG = LoggerFactory.getLogger(TopicIdFiles.class);
    private static final String SUFFIX = ".topic-id";
    private static final Pattern MARKER =
            Pattern.compile("(\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12})" + Pattern.quote(SUFFIX));
    private static final Pattern LINE = Pattern.compile("(?m)^topic_id:\\s*([\\w-]{22})(?:==)?\\s*$");

    private TopicIdFiles() {}

    static void write(Disk disk, Path directory, UUID id) throws IOException {
        disk.open(marker(directory, id)).close();
        Checkpoint.writeText(disk, directory.resolve(FileNames.METADATA), text(id));
    }

    /**
     * For a new directory, whose fsync makes the marker durable. The content of {@code partition.metadata} is not flushed, so after a power
     * failure it may be missing until {@link #recover}.
     */
    static void create(Disk disk, Path directory, UUID id) throws IOException {
        disk.open(marker(directory, id)).close();
        try (DiskFile file = disk.open(directory.resolve(FileNames.METADATA))) {
            file.write(StandardCharsets.UTF_8.encode(text(id)), 0);
        }
    }

    /** As {@link #read}, and it completes a {@link #create} that a crash has interrupted. Any other content is damage, which the scrub reports. */
    static Optional<UUID> recover(Disk disk, Path directory) throws IOException {
        Optional<String> text = Checkpoint.readText(disk, directory.resolve(FileNames.METADATA));
        boolean unwritten = text.isPresent() && text.get().chars().allMatch(character -> character == 0);
        Optional<UUID> marked = unwritten ? readMarker(disk, directory) : Optional.empty();
        if (marked.isEmpty()) {
            return read(disk, directory, text);
        }
        try {
            create(disk, directory, marked.get());
        } catch (IOException e) {
            // A full disk must not keep the log offline.
            LOG.warn("The topic id file of {} stays empty until the next scrub: {}", directory, FileReason.of(e));
        }
        return marked;
    }

    /** Empty if neither file has an id. */
    static Optional<UUID> read(Disk disk, Path directory) throws IOException {
        return read(disk, directory, Checkpoint.readText(disk, directory.resolve(FileNames.METADATA)));
    }

    private static Optional<UUID> read(Disk disk, Path directory, Optional<String> text) throws IOException {
        Path file = directory.resolve(FileNames.METADATA);
        Optional<UUID> written = text.flatMap(TopicIdFiles::parse);
        if (written.isPresent() && disk.exists(marker(directory, written.get()))) {
            return written;
        }
        Optional<UUID> marked = readMarker(disk, directory);
        marked.ifPresent(
                id -> LOG.warn("{} is corrupt or missing, so the topic id is taken from {}", file, id + SUFFIX));
        return marked.or(() -> written);
    }

    private static Optional<UUID> readMarker(Disk disk, Path directory) throws IOException {
        return disk.list(directory).stream()
                .map(child -> MARKER.matcher(child.getFileName().toString()))
                .filter(Matcher::matches)
                .map(marker -> UUID.fromString(marker.group(1)))
                .findFirst();
    }

    static boolean isMarker(Path file) {
        return MARKER.matcher(file.getFileName().toString()).matches();
    }

    /** Also gives a log of Kafka or of an earlier format its marker. */
    static void scrub(Disk disk, Path directory, UUID id, FileCheck check) {
        if (id.equals(UNKNOWN)) {
            return;
        }
        Path marker = marker(directory, id);
        if (check.verify(
                        disk,
                        directory.resolve(FileNames.METADATA),
                        text(id),
                        text(id).strip()::equals,
                        () -> write(disk, directory, id))
                && !disk.exists(marker)) {
            check.attempt(marker, () -> disk.open(marker).close());
        }
    }

    private static Path marker(Path directory, UUID id) {
        return directory.resolve(id + SUFFIX);
    }

    private static String text(UUID id) {
        byte[] bytes = ByteBuffer.allocate(16)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array();
        return "version: 0\ntopic_id: "
                + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes) + "\n";
    }

    private static Optional<UUID> parse(String text) {
        Matcher line = LINE.matcher(text);
        if (!line.find()) {
            return Optional.empty();
        }
        ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(line.group(1)));
        return Optional.of(new UUID(bytes.getLong(), bytes.getLong()));
    }
}
