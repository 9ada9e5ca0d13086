package io.kagami.protocol.status;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.regex.Pattern;

/** The cluster-wide broker config that marks a frozen cluster. DescribeConfigs returns it only by name, and deleting it is the take-over. */
public final class FrozenMark {
    /** Its value is the time of the point, in milliseconds since the epoch. */
    public static final String KEY = "bucket.frozen.at.ms";

    /** Earlier releases have stored any value for an unknown key. */
    private static final Pattern TIME = Pattern.compile("\\d{1,18}");

    private FrozenMark() {}

    /** @param value null if the config is not set */
    public static Optional<Instant> pointOf(String value) {
        return Optional.ofNullable(value)
                .filter(text -> TIME.matcher(text).matches())
                .map(text -> Instant.ofEpochMilli(Long.parseLong(text)).truncatedTo(ChronoUnit.SECONDS));
    }
}
