package io.kagami.cli.view;

import io.kagami.protocol.status.TopicSummary;
import java.util.List;
import java.util.stream.IntStream;

/** The table of a progress panel. It gives up the least important columns first to fit a width. */
final class TopicTable {
    private static final String NOT_APPLICABLE = "-";
    private static final List<String> HEADINGS =
            List.of("TOPIC", "PARTITIONS", "PROGRESS", "RECORDS", "LAG", "RATE", "STATE");

    /** @param stopped whether the topic has failed over, so that progress, lag and rate do not apply */
    record Row(
            String name,
            int partitions,
            double fraction,
            long records,
            long lag,
            double rate,
            String state,
            boolean stopped) {}

    /** @param nameWidthMin the width to which names may be abbreviated before the next layout is tried */
    private record Layout(int barWidth, int nameWidthMin, List<String> omitted) {}

    private static final List<Layout> LAYOUTS = List.of(
            new Layout(24, 60, List.of()),
            new Layout(10, 40, List.of()),
            new Layout(10, 40, List.of("RECORDS")),
            new Layout(10, 24, List.of("RECORDS", "PARTITIONS")),
            new Layout(0, 20, List.of("RECORDS", "PARTITIONS")),
            new Layout(0, 16, List.of("RECORDS", "PARTITIONS", "RATE")),
            new Layout(0, 5, List.of("RECORDS", "PARTITIONS", "RATE", "PROGRESS")));

    private TopicTable() {}

    /** A pushed topic is marked, because FAILED and PAUSED do not tell the direction. */
    static String label(TopicSummary topic) {
        return topic.role() == TopicSummary.Role.PUSHED ? topic.name() + " (push)" : topic.name();
    }

    /** Returns the heading and one line per row. */
    static List<String> lines(List<Row> rows, int width, boolean unicode) {
        int longestName =
                rows.stream().mapToInt(row -> row.name().length()).max().orElse(0);
        List<String> lines = List.of();
        for (Layout layout : LAYOUTS) {
            int excess = widest(lines(rows, layout, longestName, unicode)) - width;
            lines = lines(rows, layout, Math.max(layout.nameWidthMin(), longestName - excess), unicode);
            if (widest(lines) <= width) {
                break;
            }
        }
        return lines.stream()
                .map(line -> TextFit.truncate(line, width, unicode))
                .toList();
    }

    private static List<String> lines(List<Row> rows, Layout layout, int nameWidth, boolean unicode) {
        Table table = new Table(shown(HEADINGS, layout));
        for (Row row : rows) {
            List<String> cells = List.of(
                    TextFit.abbreviate(row.name(), nameWidth, unicode),
                    String.valueOf(row.partitions()),
                    row.stopped()
                            ? NOT_APPLICABLE
                            : Bar.of(row.fraction(), layout.barWidth(), unicode).strip(),
                    Numbers.count(row.records()),
                    row.stopped() ? NOT_APPLICABLE : Numbers.count(row.lag()),
                    row.stopped() ? NOT_APPLICABLE : Numbers.rate(row.rate()),
                    row.state());
            table.row((Object[]) shown(cells, layout));
        }
        return table.lines();
    }

    private static String[] shown(List<String> cells, Layout layout) {
        return IntStream.range(0, cells.size())
                .filter(column -> !layout.omitted().contains(HEADINGS.get(column)))
                .mapToObj(cells::get)
                .toArray(String[]::new);
    }

    private static int widest(List<String> lines) {
        return lines.stream().mapToInt(String::length).max().orElse(0);
    }
}
