package io.kagami.cli.view;

import io.kagami.protocol.status.LossText;
import java.util.List;
import java.util.LongSummaryStatistics;

/** The offsets that groups get in a failover, as a fact of an {@link Answer}. Its findings decide whether consumers only repeat work. */
public final class OffsetFacts {
    private static final String LABEL = "Group offsets";

    /**
     * @param ageMs -1 if it is unknown
     * @param unread whether no group has an offset for the topic
     */
    public record Topic(long ageMs, boolean unread, boolean atCut) {}

    private OffsetFacts() {}

    /** @param ageMs -1 if it is unknown, null if the mirror syncs no groups */
    public static void addAge(Answer answer, Long ageMs) {
        if (ageMs != null) {
            add(answer, List.of(new Topic(ageMs, false, false)));
        }
    }

    /** @param topics empty if the mirror syncs no groups */
    public static void add(Answer answer, List<Topic> topics) {
        LongSummaryStatistics ages = agesOutsideCut(topics);
        if (topics.stream().anyMatch(Topic::atCut)) {
            if (ages.getCount() == 0) {
                add(answer, "from the cut", "; only consumers without transactions repeat work");
            } else {
                add(answer, "from the cut, but " + age(ages) + " outside it", "; consumers repeat work");
            }
        } else if (ages.getCount() > 0) {
            add(
                    answer,
                    age(ages),
                    ages.getMin() < 0
                            ? ", so consumers may repeat any amount of work"
                            : "; consumers repeat that work after a failover");
        }
    }

    /** An unread topic counts only if its offsets were never synced, or if there is no other. */
    public static LongSummaryStatistics agesOutsideCut(List<Topic> topics) {
        boolean onlyUnread = topics.stream().allMatch(topic -> topic.unread() && !topic.atCut());
        return topics.stream()
                .filter(topic -> !topic.atCut() && (onlyUnread || !topic.unread() || topic.ageMs() < 0))
                .mapToLong(Topic::ageMs)
                .summaryStatistics();
    }

    private static String age(LongSummaryStatistics ages) {
        return ages.getMin() < 0 ? "of unknown age" : "up to " + LossText.durationRoundedUp(ages.getMax()) + " old";
    }

    private static void add(Answer answer, String origin, String repeats) {
        answer.lateFact(
                LABEL,
                () -> origin + (answer.findings().maySkip() ? "; consumers may SKIP work, or repeat it" : repeats));
    }
}
