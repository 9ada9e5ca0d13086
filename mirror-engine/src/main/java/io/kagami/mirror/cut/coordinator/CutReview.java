package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.protocol.Printable;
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
 * @param running the transactional groups that have members on this cluster
 */
public record CutReview(
        Notice refusal,
        long ageMs,
        boolean counted,
        Map<String, List<CutPlan>> plans,
        List<Notice> warnings,
        Set<Long> producersWithOffsets,
        List<String> running) {
    static CutReview refused(Notice refusal) {
        return new CutReview(refusal, -1, false, Map.of(), List.of(), Set.of(), List.of());
    }

    /**
     * Present if an application on this cluster may have read transactions that the failover drops. Readers wait only for a cut that is not far behind.
     *
     * @param silentMs since the source's last response
     */
    public Optional<Notice> readBeyond(long silentMs) {
        return running.isEmpty()
                        || ageMs - silentMs <= CutHold.READ_DELAY_MS_MAX
                        || sum(plans.keySet(), CutPlan::commits) == 0
                ? Optional.empty()
                : Optional.of(StatusCode.CUT_STATE_AHEAD.of("groups", Texts.named(running, Printable::of)));
    }

    private long sum(String topic, ToLongFunction<CutPlan> figure) {
        return plans.getOrDefault(topic, List.of()).stream().mapToLong(figure).sum();
    }

    private long sum(Collection<String> topics, ToLongFunction<CutPlan> figure) {
        return topics.stream().mapToLong(topic -> sum(topic, figure)).sum();
    }

    /** Adds what lies beyond the cut to the loss of an ordinary failover. */
    public FailoverLoss addTo(FailoverLoss loss, String topic) {
        return loss.atCut(ageMs, sum(topic, CutPlan::offsets));
    }

    public Notice forecast(String topic) {
        return StatusCode.CUT_FORECAST
                .of(
                        "age",
                        LossText.durationRoundedUp(ageMs),
                        "commits",
                        sum(topic, CutPlan::commits),
                        "offsets",
                        sum(topic, CutPlan::offsets),
                        "bytes",
                        sum(topic, CutPlan::bytes),
                        "plainRecords",
                        sum(topic, CutPlan::plainRecords))
                .with("ageMs", ageMs)
                .with("lostCommits", sum(topic, this::lostCommits));
    }

    private long lostCommits(CutPlan plan) {
        return plan.lostCommits(producersWithOffsets);
    }

    /** Present if the failover drops copied records. Any dropped transaction can stay lost, because its input may be missing. */
    public Optional<Notice> loss() {
        return loss(plans.keySet());
    }

    Optional<Notice> loss(Collection<String> topics) {
        long commits = sum(topics, CutPlan::commits);
        long plainRecords = sum(topics, CutPlan::plainRecords);
        return commits + plainRecords == 0
                ? Optional.empty()
                : Optional.of(StatusCode.CUT_LOSES.of(
                        "plainRecords",
                        plainRecords,
                        "commits",
                        commits,
                        "lostCommits",
                        sum(topics, this::lostCommits)));
    }
}
