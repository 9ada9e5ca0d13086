package io.kagami.mirror.failover.stop;

import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The offset gaps that a failover of some topics would leave.
 *
 * @param refusal null if it is possible
 * @param topics by name, in the order of the partitions
 * @param requested false for the gaps that a failover leaves by default, which never delay or refuse it
 */
record GapReview(Notice refusal, Map<String, List<Planned>> topics, List<Notice> warnings, boolean requested) {
    static final GapReview NONE = new GapReview(null, Map.of(), List.of(), false);

    /** @param mirroredEnd as far as it is known now */
    record Planned(OffsetGap gap, long mirroredEnd) {
        long skipped() {
            return gap.endOffset(mirroredEnd) - mirroredEnd;
        }
    }

    /** Adds the mark of a gap to the permits that the stop records. */
    Set<Flag> addTo(Set<Flag> permits) {
        return topics.isEmpty()
                ? permits
                : Stream.concat(permits.stream(), Stream.of(Permit.OFFSET_GAP)).collect(Collectors.toUnmodifiableSet());
    }

    /** Empty for a topic without a gap. */
    List<Notice> forecast(String topic) {
        if (topics.getOrDefault(topic, List.of()).stream().allMatch(planned -> planned.skipped() == 0)) {
            return List.of();
        }
        LongSummaryStatistics skipped =
                topics.get(topic).stream().mapToLong(Planned::skipped).summaryStatistics();
        PushCost cost = new PushCost(skipped.getSum(), 0, 0, skipped.getSum(), skipped.getCount(), 0);
        return List.of(StatusCode.OFFSET_GAP_FORECAST.of(
                "offsets",
                skipped.getSum(),
                "largest",
                skipped.getMax(),
                "seconds",
                cost.holeSeconds(),
                "megabytes",
                cost.holeMegabytes()));
    }
}
