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
        /** The records were truncated, deleted or refused, or only the other cluster has them. */
        SALVAGE,
        /** Other salvage files have the same records. */
        DUPLICATE,
        /** A failover did not restore these records of a handover. */
        HANDOVER,
        /** Recovery has truncated these batches from a damaged log, so that batches can be missing between them. */
        RECOVERY,
        /** Recovery has truncated these bytes, which are not valid batches. */
        TORN
    }

    private static final Pattern NAME = Pattern.compile("([\\w-]{22})-(\\d{1,18})-(\\d{1,19})"
            + "(-tailbackup|-recovery|-handover\\d+)?(?:-\\p{XDigit}{16})?\\.(batches|torn)");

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
                        Long.parseLong(name.group(2)),
                        Long.parseUnsignedLong(name.group(3)),
                        name.group(5).equals("torn") ? Reason.TORN : reasonOf(name.group(4)),
                        file));
    }

    private static Reason reasonOf(String suffix) {
        return switch (suffix == null ? "" : suffix) {
            case "" -> Reason.SALVAGE;
            case "-tailbackup" -> Reason.DUPLICATE;
            case "-recovery" -> Reason.RECOVERY;
            default -> Reason.HANDOVER;
        };
    }
}
