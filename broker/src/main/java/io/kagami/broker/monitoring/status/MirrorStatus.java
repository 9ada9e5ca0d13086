package io.kagami.broker.monitoring.status;

import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.Lag;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.TopicSummary;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the page says about one mirror.
 *
 * @param source the state of the connection to the source
 * @param notes what else an operator should know
 * @param differences between source and destination; many are intended, so they do not affect the verdict
 * @param topics worst first; null if the mirror could not be described
 * @param pushes the pushed topics, worst first
 * @param forwards the forwarded topics, worst first
 * @param loss of the topics that have not failed over
 * @param contactAgoMs since the source last reported an end offset, or -1
 * @param failedOver whether every topic has and none is pushed, so that the source is no longer needed
 * @param kept null if it is unknown
 */
record MirrorStatus(
        String name,
        String bootstrapServers,
        Label verdict,
        Label source,
        List<String> notes,
        List<String> differences,
        Lag records,
        Lag millis,
        List<TopicSummary> topics,
        List<TopicSummary> pushes,
        List<ForwardedTopic> forwards,
        List<Failure> failures,
        List<MirrorSync> syncs,
        List<LossSummary> losses,
        FailoverLoss loss,
        long contactAgoMs,
        boolean failedOver,
        MirrorHealth.Kept kept) {
    private static final Label UNKNOWN = new Label("Unknown", Severity.WARNING);
    private static final Label FROZEN = new Label("Frozen", Severity.WARNING);

    record Label(String text, Severity severity) {}

    /** A FAILED partition. */
    record Failure(String topic, int partition, boolean retrying, String attempts, Notice error, List<Notice> notes) {}

    static MirrorStatus unknown(String name, String bootstrapServers, String reason) {
        return new MirrorStatus(
                name,
                bootstrapServers,
                UNKNOWN,
                UNKNOWN,
                List.of(reason),
                List.of(),
                Lag.UNKNOWN,
                Lag.UNKNOWN,
                null,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                FailoverLoss.UNKNOWN,
                -1,
                false,
                null);
    }

    /** @param outdated why the description is not current, or null if it is */
    static MirrorStatus of(MirrorDescription mirror, String outdated) {
        List<TopicSummary> topics = TopicSummary.mirrored(mirror);
        List<TopicSummary> pushes = TopicSummary.pushed(mirror);
        List<ForwardedTopic> forwards =
                mirror.forwards().stream().sorted(ForwardedTopic.worstFirst()).toList();
        boolean failedOver =
                pushes.isEmpty() && !topics.isEmpty() && topics.stream().allMatch(TopicSummary::hasFailedOver);
        List<String> notes = notes(mirror, pushes, outdated, failedOver);
        Label source = source(mirror.health());
        Lag records = TopicSummary.totalRecords(topics);
        return new MirrorStatus(
                mirror.mirror(),
                mirror.sourceBootstrapServers(),
                outdated == null
                        ? verdict(topics, pushes, forwards, source, records, notes)
                        : new Label("Outdated", Severity.WARNING),
                source,
                notes,
                differences(mirror),
                records,
                TopicSummary.longestMillis(topics),
                topics,
                pushes,
                forwards,
                failures(mirror, Stream.concat(topics.stream(), pushes.stream()).toList()),
                mirror.syncs().stream()
                        .map(sync -> source.severity() == Severity.ERROR ? withoutSource(sync) : sync)
                        .toList(),
                LossSummary.of(mirror, topics),
                topics.stream()
                        .filter(topic -> !topic.hasFailedOver())
                        .map(TopicSummary::loss)
                        .reduce(FailoverLoss::plus)
                        .orElse(FailoverLoss.UNKNOWN),
                mirror.topics().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .mapToLong(MirrorPartitionDescription::measuredAgoMs)
                        .filter(ms -> ms >= 0)
                        .min()
                        .orElse(-1),
                failedOver,
                mirror.health().kept());
    }

    /** A sync reports the result of its last round until the next one fails. */
    private static MirrorSync withoutSource(MirrorSync sync) {
        return sync.state().equals("OK")
                ? new MirrorSync(sync.name(), "OUTDATED", null, sync.lastSuccessAgoMs(), sync.notes(), sync.details())
                : sync;
    }

    /** Whether the lag and the syncs of mirroring have nothing to show. */
    boolean onlyPushes() {
        return !pushes.isEmpty() && topics.stream().allMatch(TopicSummary::hasFailedOver);
    }

    /** The copy of a deleted topic is complete, so a failover would lose nothing of it. */
    static Severity severity(TopicSummary topic) {
        boolean deleted = !topic.failures().isEmpty()
                && topic.failures().stream()
                        .allMatch(partition ->
                                partition.error() != null && partition.error().is(StatusCode.TOPIC_DELETED));
        return deleted ? Severity.WARNING : Severity.of(topic.rank());
    }

    private static Label source(MirrorHealth health) {
        if (health.isFrozen()) {
            return FROZEN;
        }
        // A connection stays open while the source hangs.
        if (health.isConnected()
                && health.notes().stream().anyMatch(note -> note.is(StatusCode.STALL_SOURCE_UNREACHABLE))) {
            return new Label("Not responding", Severity.ERROR);
        }
        if (health.isConnected()) {
            return new Label("Connected", Severity.OK);
        }
        return health.source().is(StatusCode.CONNECTING)
                ? new Label("Connecting", Severity.WARNING)
                : new Label("Unavailable", Severity.ERROR);
    }

    private static Label verdict(
            List<TopicSummary> topics,
            List<TopicSummary> pushes,
            List<ForwardedTopic> forwards,
            Label source,
            Lag records,
            List<String> notes) {
        Severity worst = Stream.concat(topics.stream(), pushes.stream())
                .map(MirrorStatus::severity)
                .min(Comparator.naturalOrder())
                .orElse(Severity.OK);
        if (worst == Severity.ERROR) {
            return new Label("Failed partitions", worst);
        }
        if (source.equals(FROZEN)) {
            return FROZEN;
        }
        if (worst == Severity.INACTIVE) {
            return new Label("Failed over", notes.isEmpty() ? worst : Severity.WARNING);
        }
        if (source.severity() == Severity.ERROR) {
            return new Label("Source unavailable", Severity.ERROR);
        }
        if (forwards.stream().anyMatch(topic -> topic.has(StatusCode.FORWARD_UNAVAILABLE))) {
            return new Label("Forwarding unavailable", Severity.ERROR);
        }
        if (topics.isEmpty() && pushes.isEmpty()) {
            return new Label("No topics", Severity.INACTIVE);
        }
        if (worst == Severity.WARNING || source.severity() == Severity.WARNING || !notes.isEmpty()) {
            return new Label("Needs attention", Severity.WARNING);
        }
        if (topics.stream().allMatch(TopicSummary::hasFailedOver) && !pushes.isEmpty()) {
            return new Label("Pushing", Severity.OK);
        }
        return new Label(records.value() == 0 ? "Caught up" : "Mirroring", Severity.OK);
    }

    private static List<String> notes(
            MirrorDescription mirror, List<TopicSummary> pushes, String outdated, boolean failedOver) {
        List<String> notes = new ArrayList<>();
        if (outdated != null) {
            notes.add(outdated);
        }
        MirrorHealth health = mirror.health();
        CommandContext context = context(mirror);
        if ((!failedOver || health.isFrozen())
                && !health.isConnected()
                && !health.source().is(StatusCode.CONNECTING)) {
            notes.add(health.source().text(context));
        }
        health.remarks(context).forEach(notes::add);
        if (health.cut() != null) {
            health.cut().remarks().forEach(remark -> notes.add(remark.text(context)));
        }
        // Every sync fails without a source, which needs no further note.
        boolean unreachable = health.source().is(StatusCode.SOURCE_UNREACHABLE);
        for (MirrorSync sync : mirror.syncs()) {

            if (sync.errorMessage() != null && (!unreachable || sync.name().equals(MirrorSync.HUNG_DISKS))) {
                notes.add("Sync of " + sync.name() + ": " + sync.errorMessage());
            }
            if (sync.name().equals(MirrorSync.DRAIN)) {
                sync.notes().forEach(note -> notes.add("Draining: " + note));
            }
        }
        notes.addAll(pushNotes(pushes, context));
        notes.addAll(forwardNotes(mirror));
        String losses = mirror.losses().stream()
                .filter(loss -> loss.unacknowledged() > 0)
                .map(loss -> loss.unacknowledged() + " " + loss.kind())
                .collect(Collectors.joining(", "));
        if (!losses.isEmpty()) {
            notes.add("The loss ledger has entries (" + losses + "). Run "
                    + CommandText.of("kagami ledger --mirror {mirror}", mirror.mirror()));
        }
        return notes;
    }

    private static CommandContext context(MirrorDescription mirror) {
        return CommandContext.NONE.withMirror(mirror.mirror());
    }

    /** One example for each code. An open transaction is normal, and shows as lag. */
    private static Collection<String> pushNotes(List<TopicSummary> pushes, CommandContext context) {
        Map<String, String> byCode = new TreeMap<>();
        for (TopicSummary topic : pushes) {
            topic.notices().stream()
                    .filter(each -> !each.notice().is(StatusCode.PUSH_OPEN_TRANSACTION))
                    .forEach(each -> byCode.computeIfAbsent(
                            each.notice().code(),
                            code -> "Push of " + topic.name() + "-" + each.partition() + ": "
                                    + each.notice().text(context.withTopic(topic.name()))));
        }
        return byCode.values();
    }

    /** One example for each fault. Applications that have not moved are shown in the table only. */
    private static Collection<String> forwardNotes(MirrorDescription mirror) {
        Map<String, String> byCode = new TreeMap<>();
        for (ForwardedTopic topic : mirror.forwards()) {
            topic.faults()
                    .forEach(note -> byCode.computeIfAbsent(
                            note.code(),
                            code -> "Forwarding of " + topic.topic() + ": "
                                    + note.text(context(mirror).withTopic(topic.topic()))));
        }
        return byCode.values();
    }

    private static List<String> differences(MirrorDescription mirror) {
        return mirror.syncs().stream()
                .filter(sync -> sync.details() != null)
                .flatMap(sync -> sync.details().differences().stream()
                        .map(difference -> "Difference in " + sync.name() + ": " + difference.text(context(mirror))))
                .toList();
    }

    /** Those that need an operator come before those that are still being retried. */
    private static List<Failure> failures(MirrorDescription mirror, List<TopicSummary> topics) {
        List<Failure> failures = new ArrayList<>();
        for (TopicSummary topic : topics) {
            for (MirrorPartitionDescription partition : topic.failures()) {
                int attempt = partition.retryAttempt();
                failures.add(new Failure(
                        topic.name(),
                        partition.partition(),
                        attempt >= 0,
                        attempt < 0 ? "NonRetryable" : attempt + "/" + mirror.retryAttemptsMax(),
                        partition.error() == null ? StatusCode.UNCLASSIFIED.of("text", "") : partition.error(),
                        partition.notes()));
            }
        }
        failures.sort((a, b) -> Boolean.compare(a.retrying(), b.retrying()));
        return failures;
    }
}
