package io.kagami.cli.view;

import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.status.Lag;
import io.kagami.protocol.status.Rank;
import io.kagami.protocol.status.TopicSummary;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/** One mirror at a glance: its state, its topics by state and its worst lag. */
public final class MirrorSummary {
    private static final int TOPIC_ROWS_MIN = 5;
    /** Findings are omitted before fewer topics than these are shown. */
    private static final int WORST_TOPICS_MIN = 3;

    private static final int NAME_COLUMNS_MIN = 16;
    /** The heading, the count of omitted topics and an empty line. */
    private static final int TABLE_FRAME_ROWS = 3;

    private final MirrorDescription mirror;
    /** The worst comes first. */
    private final List<TopicSummary> topics;

    public MirrorSummary(MirrorDescription mirror) {
        this.mirror = mirror;
        this.topics = TopicSummary.all(mirror);
    }

    public MirrorDescription description() {
        return mirror;
    }

    public boolean hasFailedOver() {
        return !topics.isEmpty() && isIdle();
    }

    private boolean isIdle() {
        return topics.stream().allMatch(TopicSummary::isStopped);
    }

    private String state() {
        if (isIdle()) {
            return topics.isEmpty() ? "EMPTY" : "FAILED_OVER";
        }
        TopicSummary worst = Collections.min(
                topics, Comparator.comparing(topic -> topic.state().rank()));
        boolean disconnected = mirror.health() != null && !mirror.health().isConnected();
        if (worst.state().rank() != Rank.COPYING || !disconnected) {
            return worst.stateName();
        }
        return mirror.health().isFrozen() ? "FROZEN" : "DISCONNECTED";
    }

    private Map<String, Long> topicsByState() {
        return topics.stream()
                .collect(Collectors.groupingBy(TopicSummary::stateName, LinkedHashMap::new, Collectors.counting()));
    }

    private String counts() {
        return topics.isEmpty()
                ? "none"
                : topicsByState().entrySet().stream()
                        .map(count -> count.getValue() + " " + count.getKey().toLowerCase(Locale.ROOT))
                        .collect(Collectors.joining(", "));
    }

    private Lag worstLag() {
        return topics.stream().map(TopicSummary::records).reduce(Lag.NONE, Lag::max);
    }

    private static String lag(Lag records, Lag millis) {
        if (records.partitions() == 0) {
            return "-";
        }
        return Numbers.count(records.exact())
                + (records.exact() == 0 || millis.exact() < 0 ? "" : " (" + Numbers.seconds(millis.exact()) + ")");
    }

    private Lag longestMillis() {
        return TopicSummary.longestMillis(topics);
    }

    private String source() {
        return Objects.requireNonNullElse(mirror.sourceBootstrapServers(), Numbers.UNKNOWN)
                .replaceFirst(",.*", ",...");
    }

    public static Table table(Collection<MirrorSummary> summaries) {
        Table table = new Table("MIRROR", "STATE", "TOPICS", "WORST-LAG", "SOURCE");
        summaries.forEach(each -> table.row(
                each.mirror.mirror(),
                each.state(),
                each.counts(),
                lag(each.worstLag(), each.longestMillis()),
                each.source()));
        return table;
    }

    public SummaryJson json() {
        return new SummaryJson(
                state(),
                topicsByState(),
                Json.known(worstLag().exact()),
                Json.known(longestMillis().exact()));
    }

    public record SummaryJson(String state, Map<String, Long> topicsByState, Long worstLag, Long worstLagMs) {}

    /** The totals, and as many topics as fit in about this many rows. */
    public List<String> lines(Screen screen, int rows) {
        List<String> lines =
                new ArrayList<>(screen.fit("Mirror " + mirror.mirror() + " of " + source() + ": " + state()));
        String total = lag(TopicSummary.totalRecords(topics), longestMillis());
        lines.addAll(screen.fit("Topics: " + counts() + ". Partitions: "
                + topics.stream().mapToInt(TopicSummary::partitions).sum() + ". Total lag: " + total));
        lines.add("");
        if (topics.isEmpty()) {
            return lines;
        }
        int tables = mirror.forwards().isEmpty() ? 1 : 2;
        int shown = Math.max(TOPIC_ROWS_MIN, (rows - lines.size()) / tables - 2);
        lines.addAll(fitted(screen, topics.size() - shown, columns -> topicRows(screen, shown, columns)));
        if (!mirror.forwards().isEmpty()) {
            lines.addAll(
                    fitted(screen, mirror.forwards().size() - shown, columns -> forwardRows(screen, shown, columns)));
        }
        return lines;
    }

    /** The verdict, the totals and the tables, to which the caller adds the cost and the findings. */
    public Answer answer(Screen screen, boolean withForwards) {
        Answer answer =
                new Answer(screen).verdict("Mirror " + mirror.mirror() + " of " + source() + " is " + state() + ".");
        int partitions = topics.stream().mapToInt(TopicSummary::partitions).sum();
        answer.fact("Topics", counts() + " (" + Numbers.of(partitions, "partition") + ")");
        Lag total = TopicSummary.totalRecords(topics);
        if (total.partitions() > 0 && total.exact() >= 0) {
            answer.fact("Total lag", lag(total, longestMillis()));
        }
        return topics.isEmpty() ? answer : answer.table(rows -> tables(screen, rows, withForwards));
    }

    private List<String> tables(Screen screen, int rows, boolean withForwards) {
        int forwarded = withForwards ? mirror.forwards().size() : 0;
        int forwardsShown = Math.max(1, rows / 2 - TABLE_FRAME_ROWS);
        List<String> forwards = forwarded == 0
                ? List.of()
                : fitted(screen, forwarded - forwardsShown, columns -> forwardRows(screen, forwardsShown, columns));
        int room = rows - forwards.size() - 1;
        int shown = topics.size() <= room ? topics.size() : Math.max(WORST_TOPICS_MIN, room - 1);
        List<String> lines =
                new ArrayList<>(fitted(screen, topics.size() - shown, columns -> topicRows(screen, shown, columns)));
        lines.addAll(forwards);
        return lines.subList(0, lines.size() - 1);
    }

    /** @param table its lines, for a width of the names */
    private static List<String> fitted(Screen screen, int omitted, IntFunction<List<String>> table) {
        int narrowest = table.apply(NAME_COLUMNS_MIN).stream()
                .mapToInt(String::length)
                .max()
                .orElseThrow();
        int spare = Math.max(0, screen.size().get().panelColumns() - narrowest);
        List<String> lines = new ArrayList<>(table.apply(NAME_COLUMNS_MIN + spare));
        if (omitted > 0) {
            lines.add("... and " + Numbers.of(omitted, "more topic") + "; --by-partition lists all");
        }
        lines.add("");
        return lines;
    }

    private List<String> topicRows(Screen screen, int shown, int nameColumns) {
        Table table = new Table("TOPIC", "PARTITIONS", "STATE", "LAG");
        topics.stream()
                .limit(shown)
                .forEach(topic -> table.row(
                        TextFit.abbreviate(TopicTable.label(topic), nameColumns, screen.unicode()),
                        topic.partitions(),
                        topic.stateName(),
                        lag(topic.records(), topic.millis())));
        return table.lines();
    }

    private List<String> forwardRows(Screen screen, int shown, int nameColumns) {
        Table table = new Table("FORWARDED-TOPIC", "STATE", "DIRECT-SHARE", "MOVED");
        mirror.forwards().stream()
                .sorted(ForwardedTopic.worstFirst())
                .limit(shown)
                .forEach(topic -> table.row(
                        TextFit.abbreviate(topic.topic(), nameColumns, screen.unicode()),
                        topic.shownState(),
                        ForwardCells.directShare(topic),
                        ForwardCells.moved(topic)));
        return table.lines();
    }
}
