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
import java.util.List;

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

    List<ForwardJson> json() {
        return rows.stream().map(Row::topic).map(ForwardRows::json).toList();
    }

    private static ForwardJson json(ForwardedTopic topic) {
        return new ForwardJson(
                topic.topic(),
                topic.shownState(),
                topic.moved().orElse(null),
                Json.known(count(topic, topic.forwardedRecords())),
                Json.known(count(topic, topic.directRecords())),
                seen(topic.directProducers(), topic.writersKnown()),
                seen(topic.transactionalProducers(), topic.writersKnown()),
                seen(topic.sourceGroups(), topic.groupsKnown()),
                NoticeJson.of(topic.notes()));
    }

    record ForwardJson(
            String topic,
            String state,
            Boolean moved,
            Long forwardedRecords,
            Long directRecords,
            List<?> directProducers,
            List<?> transactionalProducers,
            List<?> sourceGroups,
            List<NoticeJson> notes) {}

    private static long count(ForwardedTopic topic, long records) {
        return topic.writersKnown() ? records : -1;
    }

    /** An empty list would claim that there are none. */
    private static List<?> seen(List<?> clients, boolean complete) {
        return clients.isEmpty() && !complete ? null : clients;
    }
}
