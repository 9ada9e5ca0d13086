package io.kagami.cli.view;

import io.kagami.protocol.status.FailoverLoss;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** What a failover has lost: the total, and the topics with the largest losses. */
public final class LossTable {
    public static final int TOPICS_MAX = 10;

    private static final int NAME_COLUMNS = 36;

    /** An unknown loss may be the largest, but a known one can be acted on. */
    static final Comparator<FailoverLoss> WORST_FIRST = Comparator.comparingLong(FailoverLoss::records)
            .thenComparing(LossTable::isUnbounded)
            .thenComparingInt(FailoverLoss::aborted)
            .thenComparing(loss -> !loss.exact())
            .thenComparingLong(FailoverLoss::windowMs)
            .reversed();

    private LossTable() {}

    /** @param byTopic not empty */
    public static List<String> lines(Screen screen, Map<String, FailoverLoss> byTopic) {
        Table table = new Table("TOPIC", "RECORDS-BEHIND", "SECONDS-BEHIND", "ABORTED");
        FailoverLoss total =
                byTopic.values().stream().reduce(FailoverLoss::plus).orElseThrow();
        addRow(table, "(total of " + Numbers.of(byTopic.size(), "topic") + ")", total);
        byTopic.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(WORST_FIRST))
                .limit(TOPICS_MAX)
                .forEach(topic -> addRow(
                        table, TextFit.abbreviate(topic.getKey(), NAME_COLUMNS, screen.unicode()), topic.getValue()));
        List<String> lines = new ArrayList<>(table.lines());
        if (byTopic.size() > TOPICS_MAX) {
            lines.add("... and " + Numbers.of(byTopic.size() - TOPICS_MAX, "more topic") + "; --json lists all");
        }
        FailoverLoss.missingSince(byTopic.values())
                .ifPresent(time -> lines.add("The failover can have lost only records written since " + time + "."));
        if (total.records() > 0) {
            lines.add("RECORDS-BEHIND counts offsets, including transaction markers.");
        }
        if (!total.exact()) {
            lines.add("A + or ? means that the source may have had more records.");
        }
        if (total.aborted() > 0) {
            lines.add("ABORTED counts a transaction once in each of its partitions.");
        }
        return lines;
    }

    private static boolean isUnbounded(FailoverLoss loss) {
        return !loss.exact() && loss.windowMs() < 0;
    }

    private static void addRow(Table table, String name, FailoverLoss loss) {
        table.row(
                name,
                loss.records() == 0 && isUnbounded(loss) ? Numbers.UNKNOWN : loss.records() + (loss.exact() ? "" : "+"),
                loss.windowMs() < 0 ? Numbers.UNKNOWN : String.valueOf((loss.windowMs() + 999) / 1000),
                loss.aborted());
    }
}
