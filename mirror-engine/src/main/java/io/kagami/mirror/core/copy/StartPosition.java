package io.kagami.mirror.core.copy;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;

/**
 * Where the copy of a new mirror topic begins: the value of {@code topics.start.position}.
 *
 * @param timestamp as in a ListOffsets request: -2 for earliest, -1 for latest, or epoch milliseconds
 */
public record StartPosition(long timestamp) {
    public static final StartPosition EARLIEST = new StartPosition(-2);
    public static final StartPosition LATEST = new StartPosition(-1);

    /** @throws IllegalArgumentException with a message that continues the name of the config */
    public static StartPosition parse(String text) {
        if (text.equalsIgnoreCase("earliest")) {
            return EARLIEST;
        }
        if (text.equalsIgnoreCase("latest")) {
            return LATEST;
        }
        long epochMs = epochMs(text);
        if (epochMs < 0) {
            throw new IllegalArgumentException("must not be before 1970-01-01T00:00:00Z, but is \"" + text + "\"");
        }
        return new StartPosition(epochMs);
    }

    private static long epochMs(String text) {
        try {
            return text.matches("-?[0-9]+")
                    ? Long.parseLong(text)
                    : OffsetDateTime.parse(text).toInstant().toEpochMilli();
        } catch (NumberFormatException | DateTimeParseException | ArithmeticException e) {
            throw new IllegalArgumentException(
                    "must be earliest, latest, epoch milliseconds or an ISO-8601 time with a zone offset, such as "
                            + "2025-01-31T08:00:00Z, not \"" + text + "\"",
                    e);
        }
    }

    public boolean isEarliest() {
        return equals(EARLIEST);
    }

    public boolean isLatest() {
        return equals(LATEST);
    }

    /** A form that {@link #parse} accepts. */
    @Override
    public String toString() {
        return isEarliest()
                ? "earliest"
                : isLatest() ? "latest" : Instant.ofEpochMilli(timestamp).toString();
    }
}
