package io.kagami.broker.core.group;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import org.apache.kafka.common.config.ConfigException;

/** The values of {@code share.auto.offset.reset}. */
public final class OffsetReset {
    public static final String LATEST = "latest";
    public static final String EARLIEST = "earliest";
    private static final String BY_DURATION = "by_duration:";

    private OffsetReset() {}

    static void validate(String key, Object value) {
        String text = (String) value;
        if (!text.equals(LATEST) && !text.equals(EARLIEST) && ageMs(text) < 0) {
            throw new ConfigException(key, value, "It must be earliest, latest or by_duration:PnDTnHnMn.nS.");
        }
    }

    /** The age of the first record to deliver; negative for a value without a valid duration. */
    public static long ageMs(String value) {
        try {
            return value.startsWith(BY_DURATION)
                    ? Duration.parse(value.substring(BY_DURATION.length())).toMillis()
                    : -1;
        } catch (DateTimeParseException | ArithmeticException invalid) {
            return -1;
        }
    }
}
