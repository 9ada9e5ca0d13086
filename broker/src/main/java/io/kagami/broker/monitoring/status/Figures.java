package io.kagami.broker.monitoring.status;

import io.kagami.protocol.command.Sizes;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.Lag;
import io.kagami.protocol.status.LossText;
import io.kagami.protocol.status.TopicSummary;
import java.util.List;
import java.util.Locale;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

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

    /** The state of all partitions, or the number of partitions in each state. */
    static String states(TopicSummary topic) {
        return topic.partitionsByState().size() <= 1
                ? topic.stateName()
                : topic.partitionsByState().entrySet().stream()
                        .map(each -> each.getValue() + " " + each.getKey())
                        .collect(Collectors.joining(", "));
    }

    static String counted(long number, String noun) {
        return count(number) + " " + noun + (number == 1 ? "" : "s");
    }

    /** For an upper bound, which rounding must not lower. */
    static String durationRoundedUp(long ms) {
        return LossText.durationRoundedUp(ms);
    }

    /** Without a current measurement, the time since the destination last had every record is an upper bound. */
    static String timeBehind(Lag millis, FailoverLoss loss) {
        return loss.exact() || loss.windowMs() < 0
                ? lag(millis, Figures::duration)
                : "≤ " + durationRoundedUp(loss.windowMs());
    }

    /** The lag; after a failover, the lag that it left behind. */
    static String recordsBehind(Lag records, FailoverLoss loss) {
        if (loss.stoppedAtMs() < 0 && (records.hasValue() || loss.records() == 0)) {
            return lag(records, Figures::count);
        }
        return lag(new Lag(loss.records(), 1, loss.exact() ? 0 : 1), Figures::count);
    }

    static String producers(List<Long> ids, boolean known) {
        return names(ids.stream().map(id -> id < 0 ? "without ID" : "ID " + id).toList(), known);
    }

    /** @param known whether an empty list means that there are none */
    static String names(List<String> names, boolean known) {
        if (names.isEmpty()) {
            return known ? NOT_APPLICABLE : UNKNOWN;
        }
        return String.join(", ", names);
    }

    static String bytes(long bytes) {
        return bytes < 0 ? UNKNOWN : Sizes.format(bytes);
    }
}
