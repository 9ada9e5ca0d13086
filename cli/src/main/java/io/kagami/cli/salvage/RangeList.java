package io.kagami.cli.salvage;

import io.kagami.cli.view.Json;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.status.ListedRange;
import java.util.List;

/** Kept ranges as a table and as JSON. */
record RangeList(List<ListedRange> ranges) {
    void print(Screen screen, boolean json) {
        if (json) {
            screen.out().println(Json.write(ranges.stream().map(RangeList::json).toList()));
        } else if (ranges.isEmpty()) {
            screen.err().println("The cluster keeps no ranges of the selected topics that you may read.");
        } else {
            Table table = new Table("TOPIC", "PARTITION", "FIRST", "LAST", "CAUSE", "RECORDS", "SIZE", "ID");
            ranges.forEach(range -> table.row(
                    range.topic(),
                    range.partition(),
                    range.fromOffset(),
                    range.toOffset() - 1,
                    range.cause() + (range.backup() ? " (second copy)" : ""),
                    (range.exact() ? "" : "up to ") + Numbers.count(range.records()),
                    Numbers.bytes(range.bytes()),
                    range.id()));
            table.lines().forEach(screen.out()::println);
        }
    }

    private static RangeJson json(ListedRange range) {
        return new RangeJson(
                range.id().toString(),
                range.mirror().isEmpty() ? null : range.mirror(),
                range.topic(),
                range.partition(),
                range.fromOffset(),
                range.toOffset() - 1,
                range.cause().name(),
                range.records(),
                range.exact(),
                range.bytes(),
                range.backup());
    }

    private record RangeJson(
            String id,
            String mirror,
            String topic,
            int partition,
            long firstOffset,
            long lastOffset,
            String cause,
            long records,
            boolean exact,
            long bytes,
            boolean tailBackup) {}
}
