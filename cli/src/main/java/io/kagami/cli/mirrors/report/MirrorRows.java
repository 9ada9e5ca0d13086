package io.kagami.cli.mirrors.report;

import io.kagami.cli.view.HealthJson;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.MirrorSummary;
import io.kagami.cli.view.NoticeJson;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Table;
import io.kagami.protocol.JsonText.IfSet;
import io.kagami.protocol.JsonText.Inline;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorLeftOut;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.CopyState;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.SyncNotes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Mirrors as rows under the operator's columns, and as JSON. */
public final class MirrorRows {

    /** A source that is asked answers more often. */
    private static final long OLD_MS = 5_000;

    private static final int NAMES_MAX = 5;

    /**
     * One partition of one mirror topic.
     *
     * @param retryAttemptsMax of its mirror
     */
    public record Row(String mirror, String topic, MirrorPartitionDescription partition, int retryAttemptsMax) {}

    private MirrorRows() {}

    /**
     * The same mirrors with only the wanted topics and partitions; a topic without any is left out.
     *
     * @param failedOnly only what is in the state FAILED
     */
    public static List<MirrorDescription> only(
            List<MirrorDescription> mirrors, Predicate<String> wanted, boolean failedOnly) {
        return mirrors.stream()
                .map(mirror -> mirror.with(
                                mirror.errorMessage(),
                                select(mirror.topics(), wanted, failedOnly),
                                mirror.syncs(),
                                null)
                        .withPushes(select(mirror.pushes(), wanted, failedOnly))
                        .withForwards(mirror.forwards().stream()
                                .filter(topic -> wanted.test(topic.topic()))
                                .filter(topic -> !failedOnly || !topic.faults().isEmpty())
                                .toList()))
                .toList();
    }

    private static List<MirrorTopicDescription> select(
            List<MirrorTopicDescription> topics, Predicate<String> wanted, boolean failedOnly) {
        return topics.stream()
                .filter(topic -> wanted.test(topic.topic()))
                .map(topic -> failedOnly ? failedOf(topic) : topic)
                .filter(topic -> !failedOnly || !topic.partitions().isEmpty())
                .toList();
    }

    private static MirrorTopicDescription failedOf(MirrorTopicDescription topic) {
        return new MirrorTopicDescription(
                topic.topic(),
                topic.topicId(),
                topic.desiredState(),
                topic.originPath(),
                topic.partitions().stream()
                        .filter(p -> CopyState.of(p) == CopyState.FAILED)
                        .toList());
    }

    /** Rows in order of mirror, topic and partition. */
    public static List<Row> rows(List<MirrorDescription> mirrors) {
        List<Row> rows = new ArrayList<>();
        for (MirrorDescription mirror : mirrors) {
            for (MirrorTopicDescription topic : mirror.topics()) {
                topic.partitions()
                        .forEach(p -> rows.add(new Row(mirror.mirror(), topic.topic(), p, mirror.retryAttemptsMax())));
            }
        }
        rows.sort(Comparator.comparing(Row::mirror)
                .thenComparing(Row::topic)
                .thenComparingInt(row -> row.partition().partition()));
        return rows;
    }

    public static Table list(List<MirrorListing> mirrors) {
        Table table = new Table("MIRROR", "TOPICS", "SOURCE-CLUSTER-ID", "SOURCE-BOOTSTRAP-SERVER");
        for (MirrorListing mirror : mirrors) {
            table.row(
                    mirror.mirror(),
                    mirror.topics(),
                    orUnknown(mirror.sourceClusterId()),
                    orUnknown(mirror.sourceBootstrapServers()));
        }
        return table;
    }

    public static Table describe(List<Row> rows) {
        List<String> columns = new ArrayList<>(
                List.of("MIRROR", "TOPIC", "PARTITION", "SOURCE-OFFSET", "DESTINATION-OFFSET", "LAG", "STATE"));
        boolean anyLeftOut = rows.stream().anyMatch(row -> row.partition().leftOut() != null);
        if (anyLeftOut) {
            columns.add("LEFT-OUT");
        }
        Table table = new Table(columns.toArray(String[]::new));
        for (Row row : rows) {
            MirrorPartitionDescription p = row.partition();
            List<Object> cells = new ArrayList<>(List.of(
                    row.mirror(),
                    row.topic(),
                    p.partition(),
                    Numbers.plain(p.sourceOffset()),
                    Numbers.plain(p.destinationOffset()),
                    CopyState.of(p) == CopyState.STOPPED && p.lag() < 0 ? "-" : Numbers.plain(p.lag()),
                    p.state()));
            if (anyLeftOut) {
                cells.add(
                        p.leftOut() == null
                                ? "-"
                                : p.leftOut().startOffset() + "-" + (p.leftOut().endOffset() - 1));
            }
            table.row(cells.toArray());
        }
        return table;
    }

    public static Table failed(List<Row> rows, CommandContext context) {
        Table table = new Table("MIRROR", "TOPIC", "PARTITION", "STATE", "RETRY", "ERROR");
        for (Row row : rows) {
            MirrorPartitionDescription p = row.partition();
            table.row(
                    row.mirror(),
                    row.topic(),
                    p.partition(),
                    p.state(),
                    retry(row),
                    orUnknown(oneLine(error(p, context.withMirror(row.mirror()).withTopic(row.topic())))));
        }
        return table;
    }

    private static String error(MirrorPartitionDescription p, CommandContext context) {
        return context.complete(
                p.errorMessage(),
                Stream.concat(Stream.ofNullable(p.error()), p.notes().stream()).toList());
    }

    public record ListingJson(
            String mirror,
            int topics,
            String sourceClusterId,
            String sourceBootstrapServer,
            @IfSet String sourceStatus,
            @Inline HealthJson health,
            @Inline MirrorSummary.SummaryJson summary) {}

    public record MirrorJson(
            String mirror,
            String sourceClusterId,
            String sourceBootstrapServer,
            String sourceStatus,
            @Inline HealthJson health,
            List<PartitionJson> partitions,
            List<PushRows.PushJson> pushes,
            List<ForwardRows.ForwardJson> forwards,
            List<SyncJson> syncs,
            Map<String, Long> losses) {}

    record SyncNotesJson(List<NoticeJson> info, List<NoticeJson> differences, List<NoticeJson> warnings) {
        static SyncNotesJson of(SyncNotes notes) {
            return notes == null
                    ? null
                    : new SyncNotesJson(
                            NoticeJson.of(notes.info()),
                            NoticeJson.of(notes.differences()),
                            NoticeJson.of(notes.warnings()));
        }
    }

    /** @param summary null if the mirror could not be described */
    public static ListingJson listJson(MirrorListing mirror, MirrorSummary summary) {
        return new ListingJson(
                mirror.mirror(),
                mirror.topics(),
                mirror.sourceClusterId(),
                mirror.sourceBootstrapServers(),
                mirror.sourceStatus(),
                HealthJson.of(mirror.health()),
                summary == null ? null : summary.json());
    }

    public static List<MirrorJson> describeJson(List<MirrorDescription> mirrors, List<Row> rows) {
        return mirrors.stream().map(mirror -> json(mirror, rows)).toList();
    }

    private static MirrorJson json(MirrorDescription mirror, List<Row> rows) {
        Map<String, Long> losses = new LinkedHashMap<>();
        mirror.losses().forEach(loss -> losses.put(loss.kind(), loss.entries()));
        return new MirrorJson(
                mirror.mirror(),
                mirror.sourceClusterId(),
                mirror.sourceBootstrapServers(),
                mirror.sourceStatus(),
                HealthJson.of(mirror.health()),
                rows.stream()
                        .filter(row -> row.mirror().equals(mirror.mirror()))
                        .map(MirrorRows::json)
                        .toList(),
                new PushRows(List.of(mirror)).json(),
                new ForwardRows(List.of(mirror)).json(),
                mirror.syncs().stream().map(MirrorRows::json).toList(),
                losses);
    }

    private static SyncJson json(MirrorSync sync) {
        return new SyncJson(
                sync.name(),
                sync.state(),
                sync.errorMessage(),
                Json.known(sync.lastSuccessAgoMs()),
                sync.notes(),
                SyncNotesJson.of(sync.details()));
    }

    record SyncJson(
            String sync,
            String state,
            String errorMessage,
            Long lastSuccessAgoMs,
            List<String> notes,
            @Inline SyncNotesJson details) {}

    private static PartitionJson json(Row row) {
        MirrorPartitionDescription p = row.partition();
        return new PartitionJson(
                row.mirror(),
                row.topic(),
                p.partition(),
                Json.known(p.sourceOffset()),
                Json.known(p.destinationOffset()),
                Json.known(p.lag()),
                p.state(),
                p.retryAttempt(),
                p.errorMessage(),
                Json.known(p.lagBytes()),
                Json.known(p.lagMs()),
                Json.known(p.measuredAgoMs()),
                Json.known(p.sourceStartOffset()),
                Json.known(p.destinationStartOffset()),
                Json.known(p.mirroredBytes()),
                NoticeJson.of(p.error()),
                NoticeJson.of(p.notes()),
                p.leftOut());
    }

    record PartitionJson(
            String mirror,
            String topic,
            int partition,
            Long sourceOffset,
            Long destinationOffset,
            Long lag,
            String state,
            int retryAttempt,
            String errorMessage,
            Long lagBytes,
            Long lagMs,
            Long measuredAgoMs,
            Long sourceStartOffset,
            Long destinationStartOffset,
            Long mirroredBytes,
            @IfSet NoticeJson error,
            @IfSet List<NoticeJson> notes,
            @IfSet MirrorLeftOut leftOut) {}

    private static String retry(Row row) {
        int attempt = row.partition().retryAttempt();
        return attempt < 0 ? "NonRetryable" : attempt + "/" + row.retryAttemptsMax();
    }

    /** The progress of each drain that is under way. */
    static List<String> drains(MirrorDescription mirror) {
        return mirror.syncs().stream()
                .filter(sync -> sync.name().equals(MirrorSync.DRAIN))
                .flatMap(sync -> sync.notes().stream())
                .map(note -> "Draining: " + note)
                .toList();
    }

    /** What an operator should know beside the table, a line each. */
    public static List<String> remarks(MirrorDescription mirror, CommandContext connection, boolean terminal) {
        CommandContext context = connection.withMirror(mirror.mirror());
        List<String> remarks = new ArrayList<>();
        remarks.addAll(status(mirror, context, terminal));
        oldEnds(mirror).ifPresent(remarks::add);
        remarks.addAll(leftOut(mirror));
        remarks.addAll(drains(mirror));
        Optional.ofNullable(mirror.health())
                .map(MirrorHealth::failover)
                .ifPresent(stored -> remarks.add(stored.toNotice().text()));
        Optional.ofNullable(mirror.health()).map(MirrorHealth::cut).ifPresent(cut -> {
            if (cut.isProven()) {
                remarks.add("the consistent cut is " + cut.age() + " old");
            }
            cut.remarks().forEach(remark -> remarks.add(remark.text(context)));
        });
        remarks.addAll(new PushRows(List.of(mirror)).remarks(context));
        for (MirrorSync sync : mirror.syncs()) {
            if (sync.name().equals(MirrorSync.HUNG_DISKS)) {
                remarks.add(sync.errorMessage());
            } else if (sync.errorMessage() != null) {
                boolean unreachable =
                        mirror.health() != null && mirror.health().source().is(StatusCode.SOURCE_UNREACHABLE);
                remarks.add("sync of " + sync.name() + ": "
                        + (unreachable ? "waiting for the source" : oneLine(sync.errorMessage())));
            }
            notable(sync, mirror.health(), context)
                    .forEach(note -> remarks.add("sync of " + sync.name() + ": " + oneLine(note)));
        }
        ledgerEntries(mirror)
                .ifPresent(text ->
                        remarks.add(text + "; run `" + CommandText.of("kagami ledger --mirror NAME", context) + "`"));
        return remarks;
    }

    /** Empty if all entries are acknowledged. */
    static Optional<String> ledgerEntries(MirrorDescription mirror) {
        String kinds = mirror.losses().stream()
                .filter(loss -> loss.unacknowledged() > 0)
                .map(loss -> loss.unacknowledged() + " " + loss.kind())
                .collect(Collectors.joining(", "));
        return kinds.isEmpty() ? Optional.empty() : Optional.of("the loss ledger has entries (" + kinds + ")");
    }

    /** One line for a pipe, and one for each note in a terminal. After a failover of all topics, the connection to the source is no concern. */
    public static List<String> status(MirrorDescription mirror, CommandContext connection, boolean terminal) {
        CommandContext context = connection.withMirror(mirror.mirror());
        MirrorHealth health = mirror.health();
        boolean failedOver = new MirrorSummary(mirror).hasFailedOver();
        if (health == null || !(terminal || failedOver)) {
            return status(mirror.sourceStatus(), health, context).stream().toList();
        }
        List<String> notes = Stream.concat(
                        failedOver || health.isConnected()
                                ? Stream.empty()
                                : Stream.of(health.source().text(context)),
                        health.remarks(context))
                .toList();
        return terminal || notes.isEmpty() ? notes : List.of(String.join("; ", notes));
    }

    /** Empty if all is well. A broker of an earlier release sends only the text, which is then always shown. */
    public static Optional<String> status(String text, MirrorHealth health, CommandContext context) {
        if (health == null) {
            return Optional.ofNullable(text);
        }
        return health.isHealthy()
                ? Optional.empty()
                : Optional.ofNullable(health.hasCommand() ? health.text(context) : text);
    }

    /** The differences and warnings that the mirror's status does not name already; all notes if they have no codes. */
    private static List<String> notable(MirrorSync sync, MirrorHealth health, CommandContext context) {
        if (sync.details() == null) {
            return sync.name().equals(MirrorSync.DRAIN) ? List.of() : sync.notes();
        }
        List<Notice> differences = new ArrayList<>(sync.details().differences());
        differences.removeAll(health.held());
        return new SyncNotes(List.of(), differences, sync.details().warnings()).texts(context);
    }

    /** A line for each start position that has left out records, and a warning for compacted topics. */
    static List<String> leftOut(MirrorDescription mirror) {
        Map<String, LongSummaryStatistics> offsets = new TreeMap<>();
        SortedSet<String> compacted = new TreeSet<>();
        for (MirrorTopicDescription topic : mirror.topics()) {
            for (MirrorPartitionDescription partition : topic.partitions()) {
                MirrorLeftOut range = partition.leftOut();
                if (range != null) {
                    offsets.computeIfAbsent(range.startPosition(), position -> new LongSummaryStatistics())
                            .accept(range.endOffset() - range.startOffset());
                    if (range.compacted()) {
                        compacted.add(topic.topic());
                    }
                }
            }
        }
        List<String> lines = new ArrayList<>();
        offsets.forEach((position, ranges) -> lines.add("the start position " + position + " left out "
                + Numbers.of(ranges.getSum(), "offset") + " in " + Numbers.of(ranges.getCount(), "partition")
                + ", including the earlier records of any transaction that spans it; LAG does not count them"));
        if (!compacted.isEmpty()) {
            lines.add("keys that were last written before the start position are missing from "
                    + Numbers.of(compacted.size(), "compacted topic") + ": "
                    + compacted.stream().limit(NAMES_MAX).collect(Collectors.joining(", "))
                    + (compacted.size() > NAMES_MAX ? ", ..." : "")
                    + "; the mirrors recover command with --recopy copies a topic whole");
        }
        return lines;
    }

    /** Of partitions whose lag is not known the source's end is one of the past, which the table does not show. */
    static Optional<String> oldEnds(MirrorDescription mirror) {
        List<MirrorPartitionDescription> unknown = mirror.topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(partition -> partition.lag() < 0 && CopyState.of(partition) != CopyState.STOPPED)
                .toList();
        LongSummaryStatistics agesMs = unknown.stream()
                .filter(partition -> partition.sourceOffset() >= 0)
                .mapToLong(MirrorPartitionDescription::measuredAgoMs)
                .filter(ageMs -> ageMs >= OLD_MS)
                .summaryStatistics();
        return agesMs.getCount() == 0
                ? Optional.empty()
                : Optional.of("the lag of " + Numbers.of(unknown.size(), "partition")
                        + " is unknown: SOURCE-OFFSET was last measured up to "
                        + Numbers.seconds(agesMs.getMax()) + " ago");
    }

    static String oneLine(String text) {
        return text == null ? null : text.replaceAll("\\s*\\R\\s*", " ");
    }

    private static String orUnknown(String text) {
        return text == null || text.isEmpty() ? Numbers.UNKNOWN : text;
    }
}
