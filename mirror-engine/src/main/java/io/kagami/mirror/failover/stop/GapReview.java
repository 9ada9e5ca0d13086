package io.kagami.mirror.failover.stop;

import io.kagami.mirror.failover.core.OffsetGap;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;

/**
 * The offset gaps that a failover of some topics would leave.
 *
 * @param refusal null if it is possible
 * @param topics by name, in the order of the partitions
 */
record GapReview(Notice refusal, Map<String, List<Planned>> topics, List<Notice> warnings) {
    static final GapReview NONE = new GapReview(null, Map.of(), List.of());

    /** @param mirroredEnd as far as it is known now */
    record Planned(OffsetGap gap, long mirroredEnd) {
        long skipped() {
            return gap.endOffset(mirroredEnd) - mirroredEnd;
        }
    }

    /** Empty for a topic without a gap. */
    List<Notice> forecast(String topic) {
        if (!topics.containsKey(topic)) {
            return List.of();
        }
        LongSummaryStatistics skipped =
                topics.get(topic).stream().mapToLong(Planned::skipped).summaryStatistics();
        PushCost cost = new PushCost(skipped.getSum(), 0, 0, skipped.getSum(), skipped.getCount(), 0);
        return List.of(StatusCode.OFFSET_GAP_FORECAST.of(
                skipped.getSum(), skipped.getMax(), cost.holeSeconds(), cost.holeMegabytes()));
    }
}
