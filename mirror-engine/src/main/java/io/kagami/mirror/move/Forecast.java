package io.kagami.mirror.move;

import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.PlanSummary;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushCost;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What the copy of some topics will take, and which of them the source's retention threatens.
 *
 * @param noFillers by compacted topic, why its gaps cannot become cheap fillers
 * @param roundTripMs to the target
 * @param bytesPerSecond of the copy
 */
record Forecast(
        List<SourceTopic> topics, Map<String, Notice> noFillers, long nowMs, long roundTripMs, long bytesPerSecond) {
    /** The topics are created and configured, and their logs checked. */
    private static final long PREPARATION_MS = 2_000;

    private static final long PREPARATION_ROUND_TRIPS = 60;
    /** The target and the buffer each create and flush the files of a log. */
    private static final long PARTITION_MS = 8;

    /** Kafka's cleaner looks for work every 15 seconds, and a sweep changes the topic's configs three times. */
    private static final long SWEEP_MS = 15_000;

    private static final long SWEEP_ROUND_TRIPS = 100;
    /** Kafka applies its retention every five minutes by default. */
    private static final long RETENTION_DELAY_MS = 150_000;

    private static final long URGENT_MARGIN_MS = 3_600_000;

    PushCost cost(SourceTopic topic) {
        return cost(topic, getsFillers(topic));
    }

    private boolean getsFillers(SourceTopic topic) {
        return topic.hasPolicy("compact") && !noFillers.containsKey(topic.name());
    }

    private static PushCost cost(SourceTopic topic, boolean fillers) {
        return topic.partitions().stream().map(sample -> sample.cost(fillers)).reduce(PushCost.NONE, PushCost::plus);
    }

    PushCost cost() {
        return topics.stream().map(this::cost).reduce(PushCost.NONE, PushCost::plus);
    }

    /** All partitions share the link and the target's CPU, and each waits for its own round trips. */
    long durationMs() {
        PushCost cost = cost();
        double slowestMs = topics.stream()
                .flatMapToDouble(topic -> topic.partitions().stream()
                        .mapToDouble(log -> log.cost(getsFillers(topic)).markerMs(roundTripMs)
                                + log.roundTrips(nowMs) * roundTripMs))
                .max()
                .orElse(0);
        return PREPARATION_MS
                + PREPARATION_ROUND_TRIPS * roundTripMs
                + PARTITION_MS
                        * topics.stream()
                                .mapToLong(topic -> topic.partitions().size())
                                .sum()
                + Math.max(
                        Math.round(1000.0 * cost.bytes() / bytesPerSecond) + PlanSummary.unusedOffsetsMs(cost),
                        Math.round(slowestMs))
                + (cost.fillers() > 0 ? SWEEP_MS + SWEEP_ROUND_TRIPS * roundTripMs : 0);
    }

    /** Those whose oldest records may expire before everything is copied. */
    List<SourceTopic> urgent() {
        long limitMs = 2 * durationMs() + URGENT_MARGIN_MS;
        return topics.stream()
                .filter(topic -> topic.partitions().stream().anyMatch(log -> slackMs(topic, log) < limitMs))
                .toList();
    }

    Set<String> urgentNames() {
        return urgent().stream().map(SourceTopic::name).collect(Collectors.toSet());
    }

    /** The time until the source may delete the partition's first record. */
    private long slackMs(SourceTopic topic, LogSample log) {
        if (log.offsets() == 0) {
            return Long.MAX_VALUE;
        }
        long bytes = topic.limit("retention.bytes");
        long ms = topic.limit("retention.ms");
        // The log is assumed to keep growing at its average rate.
        double bySize =
                bytes < 0 ? Double.MAX_VALUE : (double) ageMs(log) * (bytes - log.bytes()) / Math.max(1, log.bytes());
        double byTime = ms < 0 ? Double.MAX_VALUE : (double) ms - ageMs(log);
        return (long) Math.max(0, Math.min(bySize, byTime));
    }

    private long ageMs(LogSample log) {
        return log.oldestMs() < 0 ? 0 : Math.max(0, nowMs - log.oldestMs());
    }

    /** Retention wins if it reaches the first record before the copy begins, or the last one before the copy ends. */
    List<Finding> retentionWarnings() {
        List<SourceTopic> urgent = urgent();
        long urgentMs = new Forecast(urgent, noFillers, nowMs, roundTripMs, bytesPerSecond).durationMs();
        List<Finding> warnings = new ArrayList<>();
        for (SourceTopic topic : urgent) {
            long beginMs = PlanSummary.unusedOffsetsMs(
                    PushCost.NONE.withLeading(cost(topic).leading()));
            if (topic.partitions().stream()
                    .anyMatch(log ->
                            Math.max(beginMs, urgentMs - ageMs(log)) - RETENTION_DELAY_MS > slackMs(topic, log))) {
                warnings.add(
                        Code.RETENTION_MAY_WIN.of(
                                topic.name(),
                                "the source's retention will probably delete records before they are copied. To keep them, raise it there until the move has finished"));
            }
        }
        return warnings;
    }

    List<Finding> warnings() {
        List<Finding> warnings = new ArrayList<>(retentionWarnings());
        for (SourceTopic topic : topics) {
            PushCost cost = cost(topic);
            cost.overload(roundTripMs).ifPresent(notice -> warnings.add(Findings.of(topic.name(), notice)));
            if (noFillers.containsKey(topic.name()) && cost(topic, true).fillers() > 0) {
                warnings.add(Findings.of(topic.name(), noFillers.get(topic.name())));
            }
        }
        return warnings;
    }
}
