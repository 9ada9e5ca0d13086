package io.kagami.cli.mirrors.report;

import io.kagami.cli.view.ForwardCells;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.NoticeJson;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.PlanLines;
import io.kagami.cli.view.Table;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.CommandContext;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The forwarded topics of mirrors and who has not moved, as a table and as JSON. */
public final class ForwardRows {
    private record Row(String mirror, ForwardedTopic topic) {}

    private final List<Row> rows;

    public ForwardRows(List<MirrorDescription> mirrors) {
        this.rows = mirrors.stream()
                .flatMap(mirror -> mirror.forwards().stream().map(topic -> new Row(mirror.mirror(), topic)))
                .sorted(Comparator.comparing(Row::mirror).thenComparing(Row::topic, ForwardedTopic.worstFirst()))
                .toList();
    }

    public Table table() {
        Table table = new Table("MIRROR", "FORWARDED-TOPIC", "STATE", "FORWARDED", "DIRECT", "DIRECT-SHARE", "MOVED");
        for (Row row : rows) {
            ForwardedTopic topic = row.topic();
            table.row(
                    row.mirror(),
                    topic.topic(),
                    topic.shownState(),
                    Numbers.plain(count(topic, topic.forwardedRecords())),
                    Numbers.plain(count(topic, topic.directRecords())),
                    ForwardCells.directShare(topic),
                    ForwardCells.moved(topic));
        }
        return table;
    }

    /** Names the producers and groups, and the partitions that cannot forward. */
    public List<String> remarks(CommandContext context) {
        return PlanLines.of(
                rows.stream()
                        .map(row -> new TopicResult(
                                row.topic().topic(),
                                (short) 0,
                                null,
                                row.topic().notes()))
                        .toList(),
                "forwarding of ",
                context);
    }

    List<Map<String, Object>> json() {
        return rows.stream().map(Row::topic).map(ForwardRows::json).toList();
    }

    private static Map<String, Object> json(ForwardedTopic topic) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("topic", topic.topic());
        map.put("state", topic.shownState());
        map.put("moved", topic.moved().orElse(null));
        map.put("forwardedRecords", Json.known(count(topic, topic.forwardedRecords())));
        map.put("directRecords", Json.known(count(topic, topic.directRecords())));
        map.put("directProducers", seen(topic.directProducers(), topic.writersKnown()));
        map.put("transactionalProducers", seen(topic.transactionalProducers(), topic.writersKnown()));
        map.put("sourceGroups", seen(topic.sourceGroups(), topic.groupsKnown()));
        map.put("notes", NoticeJson.of(topic.notes()));
        return map;
    }

    private static long count(ForwardedTopic topic, long records) {
        return topic.writersKnown() ? records : -1;
    }

    /** An empty list would claim that there are none. */
    private static List<?> seen(List<?> clients, boolean complete) {
        return clients.isEmpty() && !complete ? null : clients;
    }
}
