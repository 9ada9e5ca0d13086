package io.kagami.cli.mirrors.report;

import io.kagami.cli.view.Json;
import io.kagami.cli.view.NoticeJson;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.PlanLines;
import io.kagami.cli.view.Table;
import io.kagami.protocol.JsonText.IfSet;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.CopyState;
import io.kagami.protocol.status.Notice;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The pushed partitions of mirrors, as tables and as JSON. */
public final class PushRows {
    private static final int COMMANDS_MAX = 5;

    private record Row(String mirror, MirrorTopicDescription topic, MirrorPartitionDescription partition) {
        CommandContext in(CommandContext context) {
            return context.withMirror(mirror).withTopic(topic.topic());
        }
    }

    private final List<Row> rows;

    public PushRows(List<MirrorDescription> mirrors) {
        this.rows = mirrors.stream()
                .flatMap(mirror -> mirror.pushes().stream()
                        .flatMap(topic -> topic.partitions().stream()
                                .map(partition -> new Row(mirror.mirror(), topic, partition))))
                .sorted(Comparator.comparing(Row::mirror)
                        .thenComparing(row -> row.topic().topic())
                        .thenComparingInt(row -> row.partition().partition()))
                .toList();
    }

    public boolean isEmpty() {
        return rows.isEmpty();
    }

    private Stream<Row> failed() {
        return rows.stream().filter(row -> CopyState.of(row.partition()) == CopyState.FAILED);
    }

    public Table offsets() {
        Table table =
                new Table("MIRROR", "PUSHED-TOPIC", "PARTITION", "HIGH-WATERMARK", "TARGET-OFFSET", "LAG", "STATE");
        for (Row row : rows) {
            MirrorPartitionDescription p = row.partition();
            table.row(
                    row.mirror(),
                    row.topic().topic(),
                    p.partition(),
                    Numbers.plain(p.destinationOffset()),
                    Numbers.plain(p.sourceOffset()),
                    Numbers.plain(p.lag()),
                    CopyState.shownName(row.topic(), p));
        }
        return table;
    }

    public Table failures(CommandContext context) {
        Table table = new Table("MIRROR", "PUSHED-TOPIC", "PARTITION", "STATE", "ERROR");
        failed().forEach(row -> {
            MirrorPartitionDescription p = row.partition();
            table.row(
                    row.mirror(),
                    row.topic().topic(),
                    p.partition(),
                    p.state(),
                    p.error() == null ? Numbers.UNKNOWN : p.error().text(row.in(context)));
        });
        return table;
    }

    /** What delays the partitions, and the commands that continue the failed ones. */
    List<String> remarks(CommandContext context) {
        // The notes are listed by partition, so their commands are only mentioned.
        List<String> remarks = new ArrayList<>(PlanLines.of(
                rows.stream()
                        .map(row -> new TopicResult(
                                row.topic().topic() + "-" + row.partition().partition(),
                                (short) 0,
                                null,
                                row.partition().notes()))
                        .toList(),
                "push of ",
                context.withMirror(null)));
        failed().flatMap(row -> Optional.ofNullable(row.partition().error())
                        .flatMap(Notice::remedy)
                        .map(remedy -> remedy.command(row.in(context)))
                        .stream())
                .filter(command -> !command.isEmpty())
                .distinct()
                .limit(COMMANDS_MAX)
                .forEach(command -> remarks.add("after fixing the cause, run `" + command + "`"));
        return remarks;
    }

    List<PushJson> json() {
        return rows.stream().map(PushRows::json).toList();
    }

    private static PushJson json(Row row) {
        MirrorPartitionDescription p = row.partition();
        return new PushJson(
                row.mirror(),
                row.topic().topic(),
                p.partition(),
                p.state(),
                row.topic().desiredState(),
                Json.known(p.destinationOffset()),
                Json.known(p.sourceOffset()),
                Json.known(p.lag()),
                Json.known(p.lagBytes()),
                Json.known(p.lagMs()),
                Json.known(p.mirroredBytes()),
                p.errorMessage(),
                NoticeJson.of(p.error()),
                NoticeJson.of(p.notes()));
    }

    record PushJson(
            String mirror,
            String topic,
            int partition,
            String state,
            String topicState,
            Long highWatermark,
            Long targetOffset,
            Long lag,
            Long lagBytes,
            Long lagMs,
            Long pushedBytes,
            String errorMessage,
            @IfSet NoticeJson error,
            @IfSet List<NoticeJson> notes) {}
}
