package io.kagami.cli.view;

import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.status.PushState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** One mirror at a glance: its state, its topics by state and its worst lag. */
public final class MirrorSummary {
    private static final String STOPPED = "STOPPED";
    private static final String MIRRORING = "MIRRORING";
    private static final int TOPIC_ROWS_MIN = 5;
    private static final int NAME_COLUMNS_MIN = 16;

    /** @param state the worst of its partitions */
    private record Topic(String name, String state, int partitions, long lag, long lagMs) {}

    private final MirrorDescription mirror;
    /** The worst comes first. */
    private final List<Topic> topics;

    public MirrorSummary(MirrorDescription mirror) {
        this.mirror = mirror;
        this.topics = Stream.concat(
                        mirror.unpushedTopics().stream().map(topic -> topic(topic.topic(), topic)),
                        mirror.pushes().stream().map(topic -> topic(topic.topic() + MirrorProgress.PUSH_SUFFIX, topic)))
                .sorted(Comparator.comparingInt((Topic topic) -> MirrorProgress.rank(topic.state()))
                        .thenComparingLong(topic -> topic.lag() < 0 ? Long.MIN_VALUE : -topic.lag())
                        .thenComparing(Topic::name))
                .toList();
    }

    private static Topic topic(String name, MirrorTopicDescription topic) {
        List<MirrorPartitionDescription> active = topic.partitions().stream()
                .filter(partition -> !partition.state().equals(STOPPED))
                .toList();
        String state = topic.partitions().stream()
                .map(topic::shownState)
                .min(Comparator.comparingInt(MirrorProgress::rank))
                .orElse("UNKNOWN");
        return new Topic(
                name,
                state,
                topic.partitions().size(),
                MirrorProgress.sum(
                        active.stream().map(MirrorPartitionDescription::lag).toList()),
                max(active.stream().mapToLong(MirrorPartitionDescription::lagMs)));
    }

    /** -1 if there is no value, or one is unknown. */
    private static long max(LongStream values) {
        LongSummaryStatistics all = values.summaryStatistics();
        return all.getCount() == 0 || all.getMin() < 0 ? -1 : all.getMax();
    }

    private Stream<Topic> active() {
        return topics.stream().filter(topic -> !topic.state().equals(STOPPED));
    }

    public MirrorDescription description() {
        return mirror;
    }

    public boolean hasFailedOver() {
        return !topics.isEmpty() && active().findAny().isEmpty();
    }

    private String state() {
        String worst = topics.isEmpty() ? "EMPTY" : topics.get(0).state();
        if ((worst.equals(MIRRORING) || worst.equals(PushState.PUSHING.name()))
                && mirror.health() != null
                && !mirror.health().isConnected()) {
            return "DISCONNECTED";
        }
        return hasFailedOver() ? "FAILED_OVER" : worst;
    }

    private Map<String, Long> topicsByState() {
        return topics.stream().collect(Collectors.groupingBy(Topic::state, LinkedHashMap::new, Collectors.counting()));
    }

    private String counts() {
        return topics.isEmpty()
                ? "none"
                : topicsByState().entrySet().stream()
                        .map(count -> count.getValue() + " " + count.getKey().toLowerCase(Locale.ROOT))
                        .collect(Collectors.joining(", "));
    }

    private String worstLag() {
        return active().findAny().isEmpty()
                ? "-"
                : lag(max(active().mapToLong(Topic::lag)), max(active().mapToLong(Topic::lagMs)));
    }

    private static String lag(long records, long ms) {
        return Numbers.count(records) + (records == 0 || ms < 0 ? "" : " (" + Numbers.seconds(ms) + ")");
    }

    private String source() {
        return Objects.requireNonNullElse(mirror.sourceBootstrapServers(), Numbers.UNKNOWN)
                .replaceFirst(",.*", ",...");
    }

    public static Table table(Collection<MirrorSummary> summaries) {
        Table table = new Table("MIRROR", "STATE", "TOPICS", "WORST-LAG", "SOURCE");
        summaries.forEach(
                each -> table.row(each.mirror.mirror(), each.state(), each.counts(), each.worstLag(), each.source()));
        return table;
    }

    public void addTo(Map<String, Object> json) {
        json.put("state", state());
        json.put("topicsByState", topicsByState());
        json.put("worstLag", Json.known(max(active().mapToLong(Topic::lag))));
        json.put("worstLagMs", Json.known(max(active().mapToLong(Topic::lagMs))));
    }

    /** The totals, and as many topics as fit in about this many rows. */
    public List<String> lines(Screen screen, int rows) {
        List<String> lines =
                new ArrayList<>(screen.fit("Mirror " + mirror.mirror() + " of " + source() + ": " + state()));
        String total = active().findAny().isEmpty()
                ? "-"
                : lag(MirrorProgress.sum(active().map(Topic::lag).toList()), max(active().mapToLong(Topic::lagMs)));
        lines.addAll(screen.fit("Topics: " + counts() + ". Partitions: "
                + topics.stream().mapToInt(Topic::partitions).sum() + ". Total lag: " + total));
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
                        TextFit.abbreviate(topic.name(), nameColumns, screen.unicode()),
                        topic.partitions(),
                        topic.state(),
                        topic.state().equals(STOPPED) ? "-" : lag(topic.lag(), topic.lagMs())));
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
