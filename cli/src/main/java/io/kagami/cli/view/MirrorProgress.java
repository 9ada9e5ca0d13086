package io.kagami.cli.view;

import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.CopyState;
import io.kagami.protocol.status.Rank;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.TopicSummary;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * How far mirrors are, from one description after another and the times they were taken at. Rates are averages over the last few
 * descriptions. Nothing here waits or prints; not thread-safe.
 */
public final class MirrorProgress {
    private static final String NOT_APPLICABLE = "-";
    /** Leaves room for a heading and an indent on a standard terminal. */
    private static final TerminalSize EMBEDDED = new TerminalSize(74, 23);

    /** Limits both the number of sources and the lines of each. */
    private static final int SOURCE_LINES_MAX = 3;

    private static final int ROWS_PER_SOURCE = 8;
    private static final int SUMMARY_LINES_MAX = 2;
    /** Descriptions that a rate is averaged over. */
    private static final int WINDOW = 8;

    private record Sample(long nowMs, Map<String, Long> bytesOfTopic) {}

    /** @param records the offsets to copy, of which {@code fraction} are done */
    private record Line(String key, TopicSummary topic, double fraction, long records, long bytes) {}

    private final boolean unicode;
    private final Deque<Sample> samples = new ArrayDeque<>();
    private List<MirrorDescription> mirrors = List.of();
    private List<Line> topics = List.of();

    public MirrorProgress(boolean unicode) {
        this.unicode = unicode;
    }

    public void onDescribed(List<MirrorDescription> described, long nowMs) {
        mirrors = List.copyOf(described);
        topics = worstFirst();
        Map<String, Long> bytes = new TreeMap<>();
        topics.forEach(line -> bytes.put(line.key(), line.bytes()));
        samples.addLast(new Sample(nowMs, bytes));
        if (samples.size() > WINDOW) {
            samples.removeFirst();
        }
    }

    /** Records behind over all partitions that are not stopped; -1 when one of them is unknown or there are none. */
    public long lag() {
        return TopicSummary.totalRecords(topics.stream().map(Line::topic).toList())
                .exact();
    }

    /** Bytes appended by mirrors since the server started; -1 when unknown. */
    public long bytes() {
        // what is stopped may no longer be counted by anyone
        return sum(topics.stream()
                .filter(line -> !line.topic().isStopped() || line.bytes() >= 0)
                .map(Line::bytes)
                .toList());
    }

    public int partitions() {
        return topics.stream().mapToInt(line -> line.topic().partitions()).sum();
    }

    /** Bytes a second over all topics, or -1 before two descriptions have been seen. */
    public double rate() {
        List<Line> lines = mirrored();
        double total = 0;
        for (Line line : lines) {
            double rate = rate(line.key());
            if (rate < 0) {
                return -1;
            }
            total += rate;
        }
        return lines.isEmpty() ? -1 : total;
    }

    /** The panel as a part of other output. */
    public List<String> panel() {
        return panel(EMBEDDED);
    }

    /** As many topics as fit, the worst first, followed by the state of the sources and the totals. */
    public List<String> panel(TerminalSize size) {
        int width = size.panelColumns();
        List<String> footer = sources(width, Math.max(1, Math.min(SOURCE_LINES_MAX, size.rows() / ROWS_PER_SOURCE)));
        footer.addAll(TextFit.wrap(summary(), width, SUMMARY_LINES_MAX, unicode));
        int room = size.panelRows() - footer.size() - 1;
        int shown = topics.size() <= room ? topics.size() : Math.min(topics.size(), Math.max(1, room - 1));
        List<TopicTable.Row> rows = topics.subList(0, shown).stream()
                .map(line -> new TopicTable.Row(
                        line.key(),
                        line.topic().partitions(),
                        line.fraction(),
                        line.records(),
                        line.topic().records().exact(),
                        rate(line.key()),
                        state(line.topic()),
                        line.topic().isStopped()))
                .toList();
        List<String> text = new ArrayList<>(TopicTable.lines(rows, width, unicode));
        if (shown < topics.size()) {
            text.add(omitted(topics.subList(shown, topics.size())));
        }
        text.addAll(footer);
        return text.stream()
                .limit(size.panelRows())
                .map(line -> TextFit.truncate(line, width, unicode))
                .toList();
    }

    private static String omitted(List<Line> lines) {
        long failed = lines.stream()
                .filter(line -> line.topic().rank() == Rank.FAILED)
                .count();
        return "... and " + Numbers.of(lines.size(), "more topic")
                + (failed == 0 ? "" : ", " + Numbers.count(failed) + " of them FAILED");
    }

    private List<String> sources(int width, int limit) {
        List<String> lines = new ArrayList<>();
        List<MirrorDescription> sorted = mirrors.stream()
                .sorted(Comparator.comparing(MirrorProgress::connected)
                        .thenComparing(mirror ->
                                mirror.health() != null && mirror.health().isConnected())
                        .thenComparing(MirrorDescription::mirror))
                .toList();
        int shown = Math.min(sorted.size(), limit);
        for (MirrorDescription mirror : sorted.subList(0, shown)) {
            lines.addAll(source(mirror, width, limit));
        }
        if (shown < sorted.size()) {
            lines.add("... and " + Numbers.of(sorted.size() - shown, "more source")
                    + (connected(sorted.get(shown)) ? ", all connected" : ""));
        }
        return lines;
    }

    /** The state of the connection, and as many whole notes as fit. */
    private List<String> source(MirrorDescription mirror, int width, int limit) {
        String label = "Source of " + mirror.mirror() + ": ";
        String text = label + status(mirror);
        List<String> notes = mirror.health() == null
                ? List.of()
                : mirror.health().remarks(CommandContext.NONE).toList();
        for (int shown = Math.min(notes.size() - 1, limit);
                shown >= 0 && TextFit.wrap(text, width, limit + 1, unicode).size() > limit;
                shown--) {
            text = label + mirror.health().source().text()
                    + notes.stream().limit(shown).map(note -> "; " + note).collect(Collectors.joining())
                    + "; describe shows " + Numbers.of(notes.size() - shown, "more finding");
        }
        return TextFit.wrap(text, width, limit, unicode);
    }

    /** The summary, followed by the state of every source that has a problem. */
    public String summaryWithSources() {
        return summary()
                + mirrors.stream()
                        .filter(mirror -> !connected(mirror))
                        .map(mirror -> TerminalText.escape("; source of " + mirror.mirror() + ": " + status(mirror)))
                        .collect(Collectors.joining());
    }

    private static boolean connected(MirrorDescription mirror) {
        return mirror.health() != null && mirror.health().isHealthy();
    }

    private static String status(MirrorDescription mirror) {
        return mirror.sourceStatus() == null ? "unknown" : mirror.sourceStatus();
    }

    /** One line for logs and for output that is no terminal. */
    public String summary() {
        boolean stopped = !topics.isEmpty() && mirrored().isEmpty();
        return String.format(
                Locale.ROOT,
                "%s, %s, lag %s, %s %s, %s%s",
                Numbers.of(topics.size(), "topic"),
                Numbers.of(partitions(), "partition"),
                stopped ? NOT_APPLICABLE : Numbers.count(lag()),
                Numbers.bytes(bytes()),
                mirrors.stream().allMatch(mirror -> mirror.pushes().isEmpty()) ? "mirrored" : "copied",
                stopped ? NOT_APPLICABLE : Numbers.rate(rate()),
                mention(CopyState.FAILED) + mention(CopyState.UNKNOWN) + forwarding());
    }

    private String forwarding() {
        List<ForwardedTopic> all =
                mirrors.stream().flatMap(mirror -> mirror.forwards().stream()).toList();
        long moved = all.stream().filter(topic -> topic.moved().orElse(false)).count();
        long unavailable = all.stream()
                .filter(topic -> topic.has(StatusCode.FORWARD_UNAVAILABLE))
                .count();
        return all.isEmpty()
                ? ""
                : ", " + moved + " of " + Numbers.of(all.size(), "forwarded topic") + " moved"
                        + (unavailable == 0 ? "" : ", " + unavailable + " UNAVAILABLE");
    }

    private String mention(CopyState state) {
        int count = topics.stream()
                .mapToInt(line -> line.topic().partitionsIn(state))
                .sum();
        return count == 0 ? "" : ", " + Numbers.of(count, "partition") + " " + state;
    }

    private List<Line> mirrored() {
        return topics.stream().filter(line -> !line.topic().isStopped()).toList();
    }

    private List<Line> worstFirst() {
        List<Line> lines = new ArrayList<>();
        for (MirrorDescription mirror : mirrors) {
            String prefix = mirrors.size() > 1 ? mirror.mirror() + "/" : "";
            TopicSummary.all(mirror).forEach(topic -> lines.add(line(prefix + TopicTable.label(topic), topic)));
        }
        lines.sort(Comparator.comparing(Line::topic, TopicSummary.WORST_FIRST).thenComparing(Line::key));
        return lines;
    }

    private static Line line(String name, TopicSummary topic) {
        boolean pushed = topic.role() == TopicSummary.Role.PUSHED;
        List<Long> bytes = new ArrayList<>();
        List<Long> wanted = new ArrayList<>();
        long done = 0;
        for (MirrorPartitionDescription p : topic.description().partitions()) {
            if (CopyState.of(p) == CopyState.STOPPED) {
                long records = p.destinationOffset() < 0
                        ? -1
                        : p.destinationOffset() - Math.max(0, p.destinationStartOffset());
                wanted.add(records);
                done += Math.max(0, records);
                if (p.mirroredBytes() >= 0) {
                    bytes.add(p.mirroredBytes());
                }
                continue;
            }
            bytes.add(p.mirroredBytes());
            long start = Math.max(0, pushed ? p.destinationStartOffset() : p.sourceStartOffset());
            long end = pushed ? p.destinationOffset() : p.sourceOffset();
            wanted.add(end < 0 ? -1 : Math.max(0, end - start));
            done += Math.max(0, (pushed ? p.sourceOffset() : p.destinationOffset()) - start);
        }
        long all = sum(wanted);
        long lag = topic.records().exact();
        double fraction = all < 0 || lag < 0 ? -1 : all == 0 ? 1 : Math.min(1, (double) done / all);
        // rounding or a start offset that moves must not claim completion while records are missing
        double honest = lag > 0 ? Math.min(fraction, 0.999) : fraction;
        return new Line(name, topic, topic.isStopped() ? 1 : honest, all, sum(bytes));
    }

    /** The worst state, with the share of the partitions that are in it unless all are. */
    private static String state(TopicSummary topic) {
        Map<String, Integer> states = topic.partitionsByState();
        return states.size() <= 1
                ? topic.stateName()
                : states.get(topic.stateName()) + "/" + topic.partitions() + " " + topic.stateName();
    }

    private double rate(String key) {
        Sample first = samples.peekFirst();
        Sample last = samples.peekLast();
        if (first == null || last == null || last.nowMs() <= first.nowMs()) {
            return -1;
        }
        long from = first.bytesOfTopic().getOrDefault(key, 0L);
        long to = last.bytesOfTopic().getOrDefault(key, -1L);
        if (from < 0 || to < 0) {
            return -1;
        }
        // a server that restarted counts from zero again
        return Math.max(0, to - from) * 1000.0 / (last.nowMs() - first.nowMs());
    }

    /** The sum, or -1 when there is nothing to sum or a part is unknown. */
    private static long sum(List<Long> parts) {
        return parts.isEmpty() || parts.stream().anyMatch(part -> part < 0)
                ? -1
                : parts.stream().mapToLong(Long::longValue).sum();
    }
}
