package io.kagami.log;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The offsets [from, to) of a log, which are saved in a salvage file. The file's path states all of these values. It has whole batches, which can
 * exceed the offsets, and may begin with the name of a pin that keeps its first batches in the bucket.
 *
 * @param file absolute
 */
public record SavedRange(LogName log, UUID topicId, long from, long to, Reason reason, Path file) {
    public enum Reason {
        /** The records were truncated, deleted or refused, or only the other cluster had them. */
        SALVAGE,
        /** Other salvage files have the same records. */
        DUPLICATE,
        /** A failover did not restore these records of a handover. */
        HANDOVER,
        /** Recovery has truncated these bytes from a damaged log, so batches can be missing between them. A check reports the file. */
        RECOVERY
    }

    /** Beside the partition directories. It has no dash, so that it is not taken for one. */
    static final String DIRECTORY = "salvage";

    static final String BATCHES_ENDING = ".batches";
    static final String TORN_ENDING = ".torn";
    static final String RECOVERY_SUFFIX = "-recovery";
    static final String HANDOVER_SUFFIX = "-handover";

    private static final Pattern NAME = Pattern.compile("([\\w-]{22})-(\\d{1,19})-(\\d{1,19})"
            + "((?:-tailbackup|-recovery|-handover\\d+)?(?:-\\p{XDigit}{16})?\\.(?:batches|torn))");

    static Path directoryIn(Path root) {
        return root.toAbsolutePath().normalize().resolve(DIRECTORY);
    }

    /**
     * @param tail a suffix for the reason, if it has one, and the ending
     * @throws IllegalArgumentException if the file would be outside the salvage directory
     */
    static SavedRange in(Path root, LogName log, UUID topicId, long from, long to, String tail) {
        byte[] id = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(topicId.getMostSignificantBits())
                .putLong(topicId.getLeastSignificantBits())
                .array();
        Path salvage = directoryIn(root);
        Path directory = salvage.resolve(log.toString()).normalize();
        if (!salvage.equals(directory.getParent())) {
            throw new IllegalArgumentException("batches of '" + log + "' would be salvaged outside of " + salvage);
        }
        Path file = directory.resolve(
                Base64.getUrlEncoder().withoutPadding().encodeToString(id) + "-" + from + "-" + to + tail);
        return new SavedRange(log, topicId, from, to, reasonOf(tail), file);
    }

    /** Empty for any other file, such as an incomplete copy or a journal. */
    public static Optional<SavedRange> parse(Path file) {
        Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
        if (!name.matches() || file.getParent() == null) {
            return Optional.empty();
        }
        ByteBuffer id = ByteBuffer.wrap(Base64.getUrlDecoder().decode(name.group(1)));
        return DirectoryNames.parse(String.valueOf(file.getParent().getFileName()))
                .map(log -> new SavedRange(
                        log,
                        new UUID(id.getLong(), id.getLong()),
                        Long.parseUnsignedLong(name.group(2)),
                        Long.parseUnsignedLong(name.group(3)),
                        reasonOf(name.group(4)),
                        file));
    }

    private static Reason reasonOf(String tail) {
        if (tail.startsWith(RECOVERY_SUFFIX)) {
            return Reason.RECOVERY;
        }
        if (tail.startsWith(HANDOVER_SUFFIX)) {
            return Reason.HANDOVER;
        }
        return tail.startsWith("-tailbackup") ? Reason.DUPLICATE : Reason.SALVAGE;
    }

    /** False if it has bytes that are no valid batches. */
    public boolean hasBatches() {
        return file.toString().endsWith(BATCHES_ENDING);
    }

    /** The name for other bytes of the same range. */
    Path fileWith(String digest) {
        String name = file.getFileName().toString();
        int dot = name.lastIndexOf('.');
        return file.resolveSibling(name.substring(0, dot) + "-" + digest.substring(0, 16) + name.substring(dot));
    }
}
