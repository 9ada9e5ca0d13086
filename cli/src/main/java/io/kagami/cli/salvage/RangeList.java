package io.kagami.cli.salvage;

import io.kagami.cli.view.Json;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.status.ListedRange;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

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
                    range.cause() + (range.backup() ? " (backup)" : ""),
                    (range.exact() ? "" : "up to ") + Numbers.count(range.records()),
                    Numbers.bytes(range.bytes()),
                    range.id()));
            table.lines().forEach(screen.out()::println);
        }
    }

    private static Map<String, Object> json(ListedRange range) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("id", range.id().toString());
        map.put("mirror", range.mirror().isEmpty() ? null : range.mirror());
        map.put("topic", range.topic());
        map.put("partition", range.partition());
        map.put("firstOffset", range.fromOffset());
        map.put("lastOffset", range.toOffset() - 1);
        map.put("cause", range.cause().name());
        map.put("records", range.records());
        map.put("exact", range.exact());
        map.put("bytes", range.bytes());
        map.put("tailBackup", range.backup());
        return map;
    }
}
