package io.kagami.cli.view;

import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.LossText;
import io.kagami.protocol.status.StoredFailover;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The cost of a failover, before or after it, as facts of an {@link Answer}. */
public final class LossFacts {
    private static final int LARGEST_MAX = 3;

    private LossFacts() {}

    /** Unknown if there is no topic. */
    public static FailoverLoss total(Collection<FailoverLoss> losses) {
        return losses.stream().reduce(FailoverLoss::plus).orElse(FailoverLoss.UNKNOWN);
    }

    /** The missing offsets, and the upper bound in time if there may be more. */
    public static String records(FailoverLoss loss) {
        if (loss.exact()) {
            return loss.records() == 0 ? "none" : "those in " + LossText.offsets(loss);
        }
        String bound = loss.windowMs() < 0 ? "unknown" : LossText.amount(loss);
        if (loss.records() > 0) {
            return bound + "; " + LossText.offsets(loss);
        }
        return loss.windowMs() < 0 ? bound : "none known; " + bound;
    }

    /** Adds the total loss, and the topics that have lost most. */
    public static void addLoss(Answer answer, Map<String, FailoverLoss> byTopic) {
        FailoverLoss loss = total(byTopic.values());
        boolean later = loss.exact() && !loss.drained();
        answer.fact("Records lost", records(loss) + (later ? "; later writes to the source are not counted" : ""));
        addUnbounded(answer, byTopic);
        if (!loss.exact() || loss.records() > 0) {
            FailoverLoss.missingSince(byTopic.values())
                    .ifPresent(time -> answer.fact("Loss begins", "no earlier than " + time));
        }
        if (byTopic.size() > 1 && loss.records() > 0) {
            answer.fact(
                    "Most in",
                    byTopic.entrySet().stream()
                            .filter(topic -> topic.getValue().records() > 0)
                            .sorted(Map.Entry.comparingByValue(LossTable.WORST_FIRST))
                            .limit(LARGEST_MAX)
                            .map(topic -> topic.getKey() + " ("
                                    + Numbers.count(topic.getValue().records())
                                    + (topic.getValue().exact() ? ")" : "+)"))
                            .collect(Collectors.joining(", ")));
        }
        if (loss.aborted() > 0) {
            answer.fact("Aborted", Numbers.of(loss.aborted(), "open transaction") + ", counted per partition");
        }
    }

    /** A few topics without an upper bound must not hide that of the others. */
    private static void addUnbounded(Answer answer, Map<String, FailoverLoss> byTopic) {
        Map<Boolean, List<String>> bounded = byTopic.keySet().stream()
                .collect(Collectors.partitioningBy(topic ->
                        byTopic.get(topic).exact() || byTopic.get(topic).windowMs() >= 0));
        if (!bounded.get(false).isEmpty() && !bounded.get(true).isEmpty()) {
            answer.fact(
                    "Unknown for",
                    TopicNotes.names(bounded.get(false)) + "; in the other topics: "
                            + records(total(
                                    bounded.get(true).stream().map(byTopic::get).toList())));
        }
    }

    /** As {@link #records}, before a failover. Only its dry run counts what a failover to the cut truncates. */
    public static String atRisk(FailoverLoss loss, CutStatus cut, StoredFailover stored) {
        boolean truncates = StoredFailover.usesCut(stored) && cut != null && cut.isProven();
        return records(loss) + (truncates ? "; the count excludes what the cut truncates" : "");
    }
}
