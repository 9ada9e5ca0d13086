package io.kagami.mirror.failover.stop;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.start.MissingTopics;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.failover.Drain;
import io.kagami.mirror.cut.coordinator.CutReview;
import io.kagami.mirror.failover.core.ReceiptText;
import io.kagami.mirror.failover.stop.core.DrainRound;
import io.kagami.mirror.failover.stop.core.ReceiptDraft;
import io.kagami.mirror.failover.stop.core.Ties;
import io.kagami.mirror.forward.coordinator.ForwardReport;
import io.kagami.mirror.forward.coordinator.ForwardReports;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LossLedger.Wait;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.FailoverLosses;
import io.kagami.mirror.status.ForwardStatus.Writers;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.sync.moves.GroupsAtStop;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StopForecast;
import io.kagami.protocol.use.TopicUse.Writes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/** Reports what one stop command would do. Used on the mirror's loop only. */
final class StopDryRun {
    /** How long to wait for the source, which a stop does not need. */
    private static final long SOURCE_TIMEOUT_MS = 3_000;

    /** The same for a failover while the source is known to be unreachable. It may have just returned. */
    private static final long OUTAGE_TIMEOUT_MS = 500;

    /** A direct write this recent was made during the watch, although the mirror fetches it a moment later. */
    private static final long WRITING_MS = Drain.STILL_MS - 1_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Assessor assessor;
    private final ForwardReports forwardReports;
    private final Syncs syncs;
    private final MissingTopics missingTopics;
    private final Flow flow;
    private final PendingStop stop;
    private final DrainSilence silence;
    private Defects defects = Defects.NONE;
    private SourceView view = SourceView.SILENT;
    private Map<String, ForwardReport> forwards = Map.of();
    private List<String> missing = List.of();
    private Ties ties = Ties.NONE;

    /** @param metadata empty if the source has not responded */
    private record SourceView(Map<SourceKey, EndOffsets.End> ends, Optional<ClusterMetadata> metadata) {
        static final SourceView SILENT = new SourceView(Map.of(), Optional.empty());
    }

    StopDryRun(StopRun.Shared shared, PendingStop stop) {
        this.mirror = shared.mirror();
        this.source = shared.source();
        this.leaders = shared.leaders();
        this.assessor = shared.assessor();
        this.forwardReports = shared.switchovers().reports();
        this.syncs = shared.syncs();
        this.missingTopics = shared.discovery().missingTopics();
        this.flow = mirror.flow();
        this.stop = stop;
        this.silence = new DrainSilence(mirror, source);
    }

    /** Reads what only the report needs. */
    CompletableFuture<Void> prepare() {
        return syncs.compareGroups()
                .thenCompose(done -> stop.readLedger(
                        Defects.readWithDamage(mirror, stop.selection().topics(), Wait.BRIEFLY), Defects.NONE))
                .thenAccept(found -> defects = found)
                .thenCompose(done -> watchSource())
                .thenCompose(done -> readSource())
                .thenCompose(done -> stop.read(missingTopics))
                .thenAccept(names -> missing = names)
                .thenCompose(done -> forwardReports.of(stop.selection().topics()))
                .thenAccept(reports -> forwards = reports)
                .thenCompose(done -> stop.options().drains()
                        ? new DrainTies(mirror, leaders, syncs)
                                .among(stop.selection().topics(), List.of())
                        : completedFuture(Ties.NONE))
                .thenAccept(found -> ties = found);
    }

    /** Only a write during the dry run shows that a producer has not stopped. */
    private CompletableFuture<Void> watchSource() {
        if (!stop.options().drains() || !source.isReachable()) {
            return CompletableFuture.completedFuture(null);
        }
        List<LocalTopic> topics = stop.selection().topics();
        return observeEnds(topics)
                .thenCombine(hasDirectWrites(topics), Boolean::logicalOr)
                .thenCompose(watches -> watches
                        ? flow.delay(Drain.STILL_MS)
                                .thenCompose(later -> observeEnds(topics))
                                .thenApply(any -> null)
                        : completedFuture(null));
    }

    /** Reads the end offsets of the topics that are not forwarded, and completes with whether there are any. */
    private CompletableFuture<Boolean> observeEnds(List<LocalTopic> selected) {
        List<LocalTopic> topics = selected.stream()
                .filter(topic -> topic.role().isFetched() && !topic.isForwarded())
                .toList();
        if (topics.isEmpty()) {
            return CompletableFuture.completedFuture(false);
        }
        long askedMs = mirror.executor().elapsedMs();
        return flow.within(
                SOURCE_TIMEOUT_MS,
                EndOffsets.read(source, SourceKey.of(topics))
                        .thenCompose(ends -> silence.observe(topics, ends, askedMs))
                        .thenApply(observed -> true),
                false);
    }

    /** Whether a forwarded topic has had a direct write that could be one of a running producer. */
    private CompletableFuture<Boolean> hasDirectWrites(List<LocalTopic> selected) {
        List<String> names = selected.stream()
                .filter(LocalTopic::isForwarded)
                .map(LocalTopic::name)
                .toList();
        return names.isEmpty()
                ? CompletableFuture.completedFuture(false)
                : leaders.forwardStatuses(names)
                        .thenApply(statuses -> statuses.stream()
                                .anyMatch(status -> status.writers().directAgoMs() < Drain.STILL_MS));
    }

    private CompletableFuture<Void> readSource() {
        TopicSelection selection = stop.selection();
        long timeoutMs = source.isReachable() || stop.options().drains() ? SOURCE_TIMEOUT_MS : OUTAGE_TIMEOUT_MS;
        CompletableFuture<?> listed =
                flow.within(timeoutMs, syncs.groupsAtStop().refresh(selection.names()), null);
        // Without the source, the warnings about changelogs use its last listing.
        CompletableFuture<SourceView> read = Stages.branch(
                source.metadata(stop.request().hasPatterns() ? null : selection.names()),
                metadata -> EndOffsets.read(source, SourceKey.of(selection.topics()))
                        .thenApply(ends -> new SourceView(ends, Optional.of(metadata))),
                failure -> completedFuture(SourceView.SILENT));
        return flow.within(timeoutMs, read, SourceView.SILENT).thenCompose(found -> {
            view = found;
            return found.equals(SourceView.SILENT) ? completedFuture(null) : listed.thenApply(done -> null);
        });
    }

    /** Ends the operation. */
    CompletableFuture<Void> report(StatusSnapshot statuses) {
        if (view.metadata().isEmpty() && !mirror.isFrozen()) {
            Notice state = source.state();
            stop.operation()
                    .warn(StatusCode.STOP_WITHOUT_SOURCE
                            .of()
                            .with("since", state.values().get("since"))
                            .with("source", state.is(StatusCode.CONNECTED) ? null : state.text()));
        }
        mirror.cluster()
                .quorumProblem()
                .map(StatusCode.QUORUM_UNAVAILABLE::about)
                .ifPresent(stop.operation()::warn);
        List<LocalTopic> topics = stop.admit(statuses);
        StatusSnapshot known = assessor.withKnownLag(statuses);
        stop.alreadyStopped()
                .forEach(topic -> stop.add(TopicResult.of(topic, Errors.NONE, StatusCode.NOTHING_TO_STOP.of())));
        view.metadata()
                .map(SourceCluster::userTopics)
                .ifPresentOrElse(this::reportUnmirrored, () -> stop.warnOfUnmirrored(missing));
        return assessor.forecast(topics, statuses, stop.options()).thenCompose(forecast -> {
            stop.chooseMode(forecast.assessment());
            return syncs.groupsAtStop()
                    .find(forecast.assessment().names(), stop.options().kind())
                    .thenCombine(
                            assessor.gaps()
                                    .addDefault(
                                            forecast.assessment(), stop.options(), CompletableFuture::completedFuture),
                            (findings, gapped) -> finish(
                                    new Assessor.Forecast(gapped, forecast.stalls(), forecast.offsets()),
                                    known,
                                    findings))
                    .thenCompose(finished -> finished);
        });
    }

    private CompletableFuture<Void> finish(
            Assessor.Forecast forecast, StatusSnapshot statuses, GroupsAtStop.Findings findings) {
        Assessment assessment = forecast.assessment();
        assessment.refusals().forEach(stop::refuse);
        ForwardReport.unconfirmed(forwards, assessment.names()).forEach(stop.operation()::warn);
        cutWarning(assessment).ifPresent(stop.operation()::warn);
        DrainRounds rounds = new DrainRounds(mirror, statuses, forwards);
        Map<String, List<Notice>> delays = new HashMap<>();
        if (stop.options().drains()) {
            assessment
                    .admitted()
                    .forEach(topic -> delays.put(
                            topic.name(), delays(round(rounds, topic), forwards.get(topic.name()), findings)));
            ties.heldBack(assessment.names().stream()
                            .filter(name ->
                                    delays.get(name).stream().noneMatch(delay -> delay.is(StatusCode.DRAIN_BLOCKED)))
                            .toList())
                    .forEach((name, tie) ->
                            delays.put(name, List.of(StatusCode.DRAIN_BLOCKED.of("reason", tie.cause()))));
        }
        CompletableFuture<Void> added = flow.inSlices(assessment.admitted(), topic -> {
            ForwardReport forwarded = forwards.get(topic.name());
            List<Notice> first = new ArrayList<>();
            Optional.ofNullable(forecast.stalls().get(topic.name())).ifPresent(first::add);
            if (stop.options().drains()) {
                first.addAll(delays.get(topic.name()));
            } else if (assessment.cutOf(topic) != null) {
                first.add(assessment
                        .cut()
                        .forecast(topic.name())
                        .with("salvage", mirror.config().salvage()));
            }
            stop.add(result(
                    topic.name(),
                    first,
                    forecast(topic, statuses, forecast),
                    assessment.gaps().forecast(topic.name()),
                    forwarded));
        });
        return added.thenRun(() -> {
            if (!assessment.admitted().isEmpty()) {
                syncs.accessDifferences().forEach(stop.operation()::warn);
            }
            findings.warnings().forEach(stop.operation()::warn);
            forecast.warnings().forEach(stop.operation()::warn);
            stop.finish(assessment.names());
        });
    }

    /** A failover that has chosen another mode points to the cut, if the mirror has one. */
    private Optional<Notice> cutWarning(Assessment assessment) {
        if (assessment.cut() != null) {
            return assessment.cut().counted() ? Optional.of(StatusCode.CUT_COUNTED.of()) : Optional.empty();
        }
        return Optional.ofNullable(
                        stop.options().drains()
                                        || stop.options().leavesModeOpen()
                                        || assessment.admitted().isEmpty()
                                ? null
                                : assessor.cuts().status())
                .filter(CutStatus::isProven)
                .map(cut -> StatusCode.CUT_AVAILABLE.of("age", cut.age()).with("ageMs", cut.ageMs()));
    }

    private DrainRound.Topic round(DrainRounds rounds, LocalTopic topic) {
        return view.metadata()
                .map(read -> rounds.of(topic, read, view.ends(), silence))
                .orElseGet(() ->
                        rounds.unread(topic, StatusCode.DRAIN_END_UNKNOWN.of("reason", "the source does not respond")));
    }

    private void reportUnmirrored(Set<String> sourceTopics) {
        List<String> others = new ArrayList<>();
        for (String name : stop.request().covered(sourceTopics)) {
            if (stop.options().drains() && mirror.cluster().topic(name).isEmpty() && mirror.covers(name)) {
                add(name, "is new on the source; would be mirrored first, then drained");
            } else {
                others.add(name);
            }
        }
        stop.warnOfUnmirrored(others);
    }

    private void add(String topic, String text) {
        stop.add(new TopicResult(topic, Errors.NONE.code(), text));
    }

    /** The CLI prints a result's causes instead of its message, so they include the forecast. */
    private static TopicResult result(
            String topic, List<Notice> delays, Notice forecast, List<Notice> gap, ForwardReport forwarded) {
        List<Notice> causes = new ArrayList<>(delays);
        causes.add(forecast);
        causes.addAll(gap);
        if (forwarded != null) {
            causes.add(StatusCode.FORWARD_ENDS.of());
            causes.addAll(forwarded.notes());
        }
        return TopicResults.plus(TopicResults.ok(topic), causes);
    }

    /**
     * What a drain would wait for. Only what lasts until something changes blocks it, and the traces of applications that have stopped expire.
     *
     * @param forwarded null if the topic is not forwarded
     */
    private List<Notice> delays(DrainRound.Topic topic, ForwardReport forwarded, GroupsAtStop.Findings findings) {
        List<Notice> delays = new ArrayList<>();
        Set<String> obstacles = new LinkedHashSet<>();
        // The result's other causes name the applications and the changelogs.
        for (Notice obstacle : topic.lastingObstacles(stop.operation().drainTimeoutMs())) {
            if (!ForwardedTopic.isUnmoved(obstacle)) {
                obstacles.add(obstacle.cause());
            } else if (forwarded.isInUse(WRITING_MS)) {
                obstacles.add(DrainRounds.IN_USE);
            } else if (delays.isEmpty()) {
                delays.add(StatusCode.DRAIN_AWAITS_QUIET.of("seconds", Writers.QUIET_MS / 1000));
            }
        }
        if (topic.producers().writes() == Writes.PAUSED) {
            delays.add(StatusCode.DRAIN_AWAITS_QUIET.of(
                    "seconds", topic.producers().quietSeconds()));
        }
        if (topic.forwarded()
                && findings.changelogs().apply(topic.name()).stream()
                        .anyMatch(notice -> notice.is(StatusCode.CHANGELOGS_INCOMPLETE))) {
            obstacles.add("a changelog of its groups is incomplete");
        }
        syncs.problems(List.of(topic.name())).stream()
                .filter(problem -> problem.is(StatusCode.SYNC_FAILED))
                .forEach(failure -> obstacles.add(failure.cause()));
        if (!obstacles.isEmpty()) {
            delays.add(0, StatusCode.DRAIN_BLOCKED.of("reason", Texts.some(List.copyOf(obstacles))));
        }
        return delays;
    }

    private Notice forecast(LocalTopic topic, StatusSnapshot statuses, Assessor.Forecast forecast) {
        CutReview cut = forecast.assessment().cutOf(topic);
        boolean drain = stop.options().drains();
        List<PartitionStatus> parts = statuses.of(topic.name());
        List<Long> lags = parts.stream()
                .map(part ->
                        lag(part, view.ends().get(SourceKey.of(topic, part.id().partition()))))
                .toList();
        boolean complete = parts.size() >= topic.partitions();
        boolean exact = complete && lags.stream().allMatch(lag -> lag >= 0);
        long lag = lags.stream().mapToLong(each -> Math.max(0, each)).sum();
        FailoverLoss known = FailoverLosses.of(
                parts, mirror.pushes().retained()::pending, mirror.executor().nowMs());
        List<String> facts = new ArrayList<>();
        facts.add((drain ? "would become writable once it is drained; " : "would become writable; ")
                + (exact ? "its lag is " + lag : "its lag is unknown" + ReceiptText.atLeast(known.records())));
        Map<String, String> findings = partitionFindings(parts);
        facts.addAll(findings.values());
        Long offsetsAgeMs = cut == null
                ? assessor.offsetsAgeMs(
                        topic,
                        each -> Optional.ofNullable(forecast.offsets().agesMs().get(each.name())))
                : Long.valueOf(assessor.cuts().offsetsAgeMs(cut.ageMs()));
        if (offsetsAgeMs != null && !drain) {
            facts.add(ReceiptText.offsetsAge(offsetsAgeMs));
        }
        List<Notice> differences = new ArrayList<>(assessor.differences(
                topic, statuses, defects, cut != null, view.metadata().isEmpty()));
        differences.removeAll(syncs.accessDifferences()); // The operation reports them once.
        if (!differences.isEmpty()) {
            String text = "as of the last sync" + (drain ? " (a drain syncs again)" : "") + ": "
                    + differences.stream().map(ReceiptDraft::text).collect(Collectors.joining("; "));
            facts.add(text);
            findings.put(StopForecast.DIFFERENCES, text);
        }
        FailoverLoss loss =
                new FailoverLoss(-1, false, Math.max(lag, known.records()), exact, complete ? known.windowMs() : -1, 0);
        return new StopForecast(
                        topic.partitions(),
                        cut == null ? loss : cut.addTo(loss, topic.name()),
                        offsetsAgeMs,
                        findings,
                        differences.stream()
                                .map(Consequence::of)
                                .distinct()
                                .sorted()
                                .toList(),
                        assessor.isUnread(topic))
                .toNotice(String.join("; ", facts));
    }

    private Map<String, String> partitionFindings(List<PartitionStatus> parts) {
        boolean drain = stop.options().drains();
        Map<String, String> findings = new LinkedHashMap<>();
        if (parts.stream().anyMatch(part -> part.openTransaction() >= 0)) {
            findings.put(
                    "transactions", drain ? "open transactions must end first" : "open transactions would be aborted");
        }
        long retained = parts.stream()
                .mapToLong(part -> Math.max(
                        0,
                        mirror.restorableOffset(part.id())
                                - Math.max(0, part.fetch().mirroredEnd())))
                .sum();
        if (retained > 0 && !drain) {
            findings.put(
                    "retained",
                    retained
                            + " handed-over offsets that are not copied back would be restored from this cluster's disks");
        }
        List<String> failed = parts.stream()
                .filter(part -> part.phase() == Phase.FAILED)
                .map(part -> String.valueOf(part.id().partition()))
                .toList();
        if (!failed.isEmpty()) {
            findings.put(StopForecast.FAILED, "partition " + Texts.some(failed) + " is FAILED");
        }
        return findings;
    }

    /** Negative if it is not known. */
    private static long lag(PartitionStatus part, EndOffsets.End end) {
        // Under load, the mirror can pass the end offset before its status is read.
        return end == null || end.offset() < 0
                ? -1
                : part.log()
                        .map(log -> end.offset() - log.highWatermark())
                        .map(lag -> lag < 0 ? part.fetch().lag() : lag)
                        .orElse(-1L);
    }
}
