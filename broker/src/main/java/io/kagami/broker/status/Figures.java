package io.kagami.broker.status;

import java.util.Locale;
import java.util.function.LongFunction;

/** Numbers as the page shows them. */
final class Figures {
    static final String UNKNOWN = "unknown";
    static final String NOT_APPLICABLE = "–";

    private Figures() {}

    static String count(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    static String duration(long ms) {
        long seconds = ms / 1000;
        if (ms > 0 && ms < 1000) {
            return ms + " ms";
        }
        if (seconds < 120) {
            return seconds + " s";
        }
        return seconds < 7200 ? seconds / 60 + " min" : count(seconds / 3600) + " h";
    }

    static String lag(Lag lag, LongFunction<String> unit) {
        if (!lag.hasValue()) {
            return lag.partitions() == 0 ? NOT_APPLICABLE : UNKNOWN;
        }
        return (lag.unknown() > 0 ? "≥ " : "") + unit.apply(lag.value());
    }
}
