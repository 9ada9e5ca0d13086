package io.kagami.mirror.move;

import io.kagami.protocol.status.MarkerNeed;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.Traces;
import java.util.List;
import java.util.Optional;

/**
 * What the copy of a topic would leave on the target, by the samples of the source. The node finds the same in its buffer, but that has only the start of a
 * large log.
 *
 * @param noFillers why the target's cleaner cannot remove fillers, or null
 */
record SampledOutlook(SourceTopic topic, String noFillers, long nowMs) {
    /** Kafka 4 gets no smaller segments. */
    private static final long SEGMENT_BYTES_MIN = 1 << 20;

    private boolean isCompacted() {
        return topic.hasPolicy("compact");
    }

    private boolean fills(LogSample log) {
        long lagMs = topic.number("min.compaction.lag.ms");
        return isCompacted() && noFillers == null && (lagMs <= 0 || log.cleanedUpToMs() <= nowMs - lagMs);
    }

    private List<Traces> traces() {
        return topic.partitions().stream().map(log -> log.traces(fills(log))).toList();
    }

    Optional<MarkerNeed> markerNeed() {
        return MarkerNeed.of(traces(), hasUnfilledGaps());
    }

    private boolean hasUnfilledGaps() {
        return topic.partitions().stream().anyMatch(log -> log.hasGaps() && !fills(log));
    }

    List<Notice> differences() {
        return Traces.notices(traces());
    }

    Optional<Notice> unfilledGaps() {
        return isCompacted() && hasUnfilledGaps()
                ? Optional.of(
                        StatusCode.PUSH_NEEDS_CLEANER.of("reason", noFillers == null ? Traces.YOUNG_GAPS : noFillers))
                : Optional.empty();
    }

    Optional<Notice> excess() {
        long limit = topic.limit("retention.bytes");
        return limit < 0 ? Optional.empty() : first(Traces::excess, limit);
    }

    Optional<Notice> overflow() {
        return isCompacted()
                ? first(Traces::overflow, Math.max(SEGMENT_BYTES_MIN, topic.number("segment.bytes")))
                : Optional.empty();
    }

    private Optional<Notice> first(Traces.Check check, long limit) {
        return check.first(traces(), number -> topic.partitions().get(number).bytes(), limit);
    }
}
