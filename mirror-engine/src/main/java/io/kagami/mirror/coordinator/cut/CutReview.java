package io.kagami.mirror.coordinator.cut;

import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * What a consistent failover of some topics would do.
 *
 * @param refusal null if it is possible; otherwise the other components say nothing
 * @param counted see {@link ProvenCut#counted}
 */
public record CutReview(Notice refusal, long ageMs, boolean counted, Map<String, List<CutPlan>> plans) {
    static CutReview refused(Notice refusal) {
        return new CutReview(refusal, -1, false, Map.of());
    }

    public long sum(String topic, ToLongFunction<CutPlan> figure) {
        return plans.getOrDefault(topic, List.of()).stream().mapToLong(figure).sum();
    }

    public Notice forecast(String topic) {
        return StatusCode.CUT_FORECAST.of(
                ageMs,
                sum(topic, CutPlan::commits),
                sum(topic, CutPlan::offsets),
                sum(topic, CutPlan::bytes),
                sum(topic, CutPlan::plainRecords));
    }
}
