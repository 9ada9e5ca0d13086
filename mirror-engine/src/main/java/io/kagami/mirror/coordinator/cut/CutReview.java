package io.kagami.mirror.coordinator.cut;

import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.LossText;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * What a consistent failover of some topics would do.
 *
 * @param refusal null if it is possible; otherwise the other components say nothing
 * @param counted see {@link ProvenCut#counted}
 */
public record CutReview(
        Notice refusal,
        long ageMs,
        boolean counted,
        Map<String, List<CutPlan>> plans,
        List<Notice> warnings,
        Set<Long> producersWithOffsets) {
    static CutReview refused(Notice refusal) {
        return new CutReview(refusal, -1, false, Map.of(), List.of(), Set.of());
    }

    private long sum(String topic, ToLongFunction<CutPlan> figure) {
        return plans.getOrDefault(topic, List.of()).stream().mapToLong(figure).sum();
    }

    /** Adds what lies beyond the cut to the loss of an ordinary failover. */
    public FailoverLoss addTo(FailoverLoss loss, String topic) {
        long windowMs = loss.windowMs() < 0 ? -1 : Math.max(loss.windowMs(), ageMs);
        return new FailoverLoss(-1, false, loss.records() + sum(topic, CutPlan::offsets), loss.exact(), windowMs, 0);
    }

    public Notice forecast(String topic) {
        return StatusCode.CUT_FORECAST
                .of(
                        LossText.durationRoundedUp(ageMs),
                        sum(topic, CutPlan::commits),
                        sum(topic, CutPlan::offsets),
                        sum(topic, CutPlan::bytes),
                        sum(topic, CutPlan::plainRecords))
                .with("ageMs", ageMs)
                .with("lostCommits", sum(topic, this::lostCommits));
    }

    private long lostCommits(CutPlan plan) {
        return plan.lostCommits(producersWithOffsets);
    }

    /** Present if the failover drops copied records that no application computes again. */
    public Optional<Notice> loss() {
        return loss(plans.keySet());
    }

    Optional<Notice> loss(Collection<String> topics) {
        long commits = topics.stream()
                .mapToLong(topic -> sum(topic, this::lostCommits))
                .sum();
        long plainRecords = topics.stream()
                .mapToLong(topic -> sum(topic, CutPlan::plainRecords))
                .sum();
        return commits + plainRecords == 0
                ? Optional.empty()
                : Optional.of(StatusCode.CUT_LOSES.of(plainRecords, commits));
    }
}
