package io.kagami.mirror.failover.stop;

import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.cut.coordinator.CutReview;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.status.Notice;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Whether a failover of some topics is possible now. The check and the dry run report it, and the failover acts on it.
 *
 * @param refusals by topic, for all that are not admitted
 * @param cut null unless the admitted topics go to the consistent cut
 */
public record Assessment(
        List<LocalTopic> admitted, Map<String, Notice> refusals, CutReview cut, GapReview gaps, List<Notice> warnings) {
    static Assessment of(List<LocalTopic> topics, Map<String, Notice> refusals) {
        return new Assessment(
                topics.stream()
                        .filter(topic -> !refusals.containsKey(topic.name()))
                        .toList(),
                refusals,
                null,
                GapReview.NONE,
                List.of());
    }

    List<String> names() {
        return admitted.stream().map(LocalTopic::name).toList();
    }

    /** Null unless the topic goes to the consistent cut. */
    CutReview cutOf(LocalTopic topic) {
        return cut != null && cut.plans().containsKey(topic.name()) ? cut : null;
    }

    /** How many offsets the cut removes from a partition. */
    long cutOffsets(LocalTopic topic, int partition) {
        List<CutPlan> plans = cutOf(topic) == null ? List.of() : cut.plans().get(topic.name());
        return partition < plans.size() ? plans.get(partition).offsets() : 0;
    }

    /** Refuses all admitted topics. */
    Assessment refuse(Notice cause) {
        Map<String, Notice> all = new TreeMap<>(refusals);
        names().forEach(name -> all.put(name, cause));
        return of(List.of(), all);
    }

    Assessment warn(List<Notice> more) {
        return new Assessment(
                admitted,
                refusals,
                cut,
                gaps,
                Stream.concat(warnings.stream(), more.stream()).toList());
    }

    Assessment with(CutReview review) {
        return new Assessment(admitted, refusals, review, gaps, warnings);
    }

    Assessment with(GapReview review) {
        return review.refusal() != null
                ? refuse(review.refusal())
                : new Assessment(admitted, refusals, cut, review, warnings).warn(review.warnings());
    }
}
