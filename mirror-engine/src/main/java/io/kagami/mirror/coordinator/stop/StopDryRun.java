package io.kagami.mirror.coordinator.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.coordinator.cut.CutReview;
import io.kagami.mirror.coordinator.forward.ForwardReport;
import io.kagami.mirror.coordinator.forward.ForwardReports;
import io.kagami.mirror.coordinator.operation.TopicResults;
import io.kagami.mirror.coordinator.operation.TopicSelection;
import io.kagami.mirror.coordinator.start.LeftOutRanges;
import io.kagami.mirror.coordinator.stop.core.DrainRound;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.stop.Drain;
import io.kagami.mirror.core.stop.ReceiptText;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LossLedger.Wait;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.FailoverLosses;
import io.kagami.mirror.status.ForwardStatus.Writers;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.sync.covered.CoveredOffsets;
import io.kagami.mirror.sync.moves.GroupsAtStop;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StopForecast;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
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
    private final Receipts receipts;
    private final ForwardReports forwards;
    private final Syncs syncs;
    private final PendingStop stop;
    /** Completes also without the source, because the warnings then use its last listing. */
    private final CompletableFuture<Void> listed = new CompletableFuture<>();

    private boolean reporting;
    private Defects defects = Defects.NONE;
    /** Null unless the failover is a consistent one. */
    private CutReview cut;

    private CoveredOffsets.Preview offsets = CoveredOffsets.Preview.NONE;

    private final Map<MirrorPartition, Long> earlierEnds = new HashMap<>();

    /** @param metadata empty if the source has not responded */
    private record Facts(
            Map<SourceKey, EndOffsets.End> ends,
            Optional<ClusterMetadata> metadata,
            Map<String, ForwardReport> forwards,
            StatusSnapshot statuses) {}

    StopDryRun(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Receipts receipts,
            ForwardReports forwards,
            Syncs syncs,
            PendingStop stop) {
        this.forwards = forwards;
        this.syncs = syncs;
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.receipts = receipts;
        this.stop = stop;
    }

    void start() {
        mirror.whenDone(
                Defects.readWithDamage(mirror, stop.selection().topics(), Wait.BRIEFLY),
                found -> {
                    defects = found;
                    watchSource();
                },
                failure -> {
                    stop.operation().warn(StatusCode.LEDGER_UNREADABLE.of(Texts.reason(failure)));
                    watchSource();
                });
    }

    /** Only a write during the dry run shows that a producer has not stopped. */
    private void watchSource() {
        if (!stop.drains() || !source.isReachable()) {
            readSource();
            return;
        }
        List<LocalTopic> topics = stop.selection().topics();
        readEarlierEnds(topics).thenAcceptBoth(hasDirectWrites(topics), (read, written) -> {
            if (read || written) {
                mirror.executor().after(Drain.STILL_MS, this::readSource);
            } else {
                readSource();
            }
        });
    }

    /** Reads the end offsets of the topics that are not forwarded, and completes with whether there are any. */
    private CompletableFuture<Boolean> readEarlierEnds(List<LocalTopic> selected) {
        List<LocalTopic> topics = selected.stream()
                .filter(topic -> topic.role().isFetched() && !topic.isForwarded())
                .toList();
        if (topics.isEmpty()) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Map<SourceKey, EndOffsets.End>> first = new CompletableFuture<>();
        mirror.executor().after(SOURCE_TIMEOUT_MS, () -> first.complete(Map.of()));
        EndOffsets.read(source, SourceKey.of(topics), first::complete);
        return first.thenApply(ends -> {
            topics.forEach(topic -> mirror.partitionsOf(topic)
                    .forEach(id -> Optional.ofNullable(ends.get(SourceKey.of(topic, id.partition())))
                            .filter(end -> end.error() == null)
                            .ifPresent(end -> earlierEnds.put(id, end.offset()))));
            return !ends.isEmpty();
        });
    }

    /** Whether a forwarded topic has had a direct write that could be one of a running producer. */
    private CompletableFuture<Boolean> hasDirectWrites(List<LocalTopic> selected) {
        List<String> names = selected.stream()
                .filter(LocalTopic::isForwarded)
                .map(LocalTopic::name)
                .toList();
        return names.isEmpty()
                ? CompletableFuture.completedFuture(false)
                : leaders.forwardStatuses(names).thenApply(statuses -> statuses.stream()
                        .anyMatch(status -> status.writers().directAgoMs() < Drain.STILL_MS));
    }

    private void readSource() {
        TopicSelection selection = stop.selection();
        mirror.executor()
                .after(
                        source.isReachable() || stop.drains() ? SOURCE_TIMEOUT_MS : OUTAGE_TIMEOUT_MS,
                        this::onUnreachable);
        syncs.groupsAtStop().refresh(selection.names(), () -> listed.complete(null));
        source.metadata(
                stop.request().hasPatterns() ? null : selection.names(),
                metadata -> EndOffsets.read(
                        source, SourceKey.of(selection.topics()), ends -> report(ends, Optional.of(metadata))),
                failure -> onUnreachable());
    }

    private void onUnreachable() {
        listed.complete(null);
        if (!reporting) {
            Notice state = source.state();
            stop.operation()
                    .warn(StatusCode.STOP_WITHOUT_SOURCE
                            .of()
                            .with("since", state.values().get("since"))
                            .with("source", state.is(StatusCode.CONNECTED) ? null : state.text()));
            report(Map.of(), Optional.empty());
        }
    }

    private void report(Map<SourceKey, EndOffsets.End> ends, Optional<ClusterMetadata> metadata) {
        if (reporting) {
            return;
        }
        reporting = true;
        mirror.cluster().quorumProblem().map(StatusCode.QUORUM_UNAVAILABLE::of).ifPresent(stop.operation()::warn);
        forwards.of(stop.selection().topics())
                .thenAccept(reports -> leaders.statuses(
                        stop.selection().names(), statuses -> review(new Facts(ends, metadata, reports, statuses))));
    }

    private void review(Facts facts) {
        List<LocalTopic> topics = stop.admit(facts.statuses());
        List<String> names = topics.stream().map(LocalTopic::name).toList();
        StatusSnapshot known = receipts.withKnownLag(facts.statuses());
        stop.alreadyStopped().forEach(topic -> add(topic, "the topic is already stopped"));
        reportUnmirrored(facts.metadata().map(SourceCluster::userTopics).orElse(Set.of()));
        ForwardReport.unconfirmed(facts.forwards(), names).forEach(stop.operation()::warn);
        mirror.whenDone(
                listed.thenCompose(done -> reviewCut(topics))
                        .thenCompose(done -> previewOffsets(topics))
                        .thenCompose(done -> syncs.groupsAtStop().find(names, stop.kind())),
                findings -> finish(topics, facts, known, findings),
                stop.operation()::fail);
    }

    private void finish(List<LocalTopic> topics, Facts facts, StatusSnapshot known, GroupsAtStop.Findings findings) {
        Notice cutRefusal = cut == null ? null : cut.refusal();
        GapReview gaps = stop.hasOffsetGap() && cutRefusal == null
                ? receipts.gaps()
                        .review(
                                topics,
                                facts.statuses(),
                                stop.operation().request().offsetGap())
                : GapReview.NONE;
        Notice refusal = cutRefusal != null ? cutRefusal : gaps.refusal();
        if (refusal != null) {
            stop.refuse(topics.stream().map(LocalTopic::name).toList(), refusal);
            stop.finish(List.of());
            return;
        }
        gaps.warnings().forEach(stop.operation()::warn);
        DrainRounds rounds = new DrainRounds(mirror, known, facts.forwards());
        for (LocalTopic topic : topics) {
            ForwardReport forwarded = facts.forwards().get(topic.name());
            List<Notice> first = stop.drains()
                    ? delays(round(rounds, topic, facts.metadata(), facts.ends()), forwarded, findings)
                    : cut == null ? List.of() : List.of(cutForecast(topic));
            Notice forecast =
                    forecast(topic, known, facts.ends(), facts.metadata().isPresent());
            stop.add(result(topic.name(), first, forecast, gaps.forecast(topic.name()), forwarded));
        }
        findings.warnings().forEach(stop.operation()::warn);
        offsets.warnings().forEach(stop.operation()::warn);
        stop.finish(topics.stream().map(LocalTopic::name).toList());
    }

    private CompletableFuture<?> previewOffsets(List<LocalTopic> topics) {
        return stop.drains() || stop.isConsistent()
                ? CompletableFuture.completedFuture(null)
                : syncs.covered().preview(topics, stop.keepsLatestOffsets()).thenAccept(preview -> offsets = preview);
    }

    /** An ordinary failover points to the cut, if the mirror has one. */
    private CompletableFuture<?> reviewCut(List<LocalTopic> topics) {
        if (stop.isConsistent() && !topics.isEmpty()) {
            return receipts.cuts()
                    .review(
                            topics,
                            review -> Stages.after(() -> {
                                cut = review;
                                if (review.counted()) {
                                    stop.operation().warn(StatusCode.CUT_COUNTED.of());
                                }
                            }));
        }
        CutStatus status =
                stop.drains() || topics.isEmpty() ? null : receipts.cuts().status();
        if (status != null && status.isProven()) {
            stop.operation().warn(StatusCode.CUT_AVAILABLE.of(status.age()).with("ageMs", status.ageMs()));
        }
        return CompletableFuture.completedFuture(null);
    }

    private Notice cutForecast(LocalTopic topic) {
        return cut.forecast(topic.name()).with("salvage", mirror.config().salvage());
    }

    private static DrainRound.Topic round(
            DrainRounds rounds,
            LocalTopic topic,
            Optional<ClusterMetadata> metadata,
            Map<SourceKey, EndOffsets.End> ends) {
        return metadata.map(read -> rounds.of(topic, read, ends))
                .orElseGet(() -> rounds.unread(topic, StatusCode.DRAIN_END_UNKNOWN.of("the source does not respond")));
    }

    private void reportUnmirrored(Set<String> sourceTopics) {
        List<String> others = new ArrayList<>();
        for (String name : stop.request().covered(sourceTopics)) {
            if (stop.drains() && mirror.cluster().topic(name).isEmpty() && mirror.covers(name)) {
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
        for (Notice obstacle : topic.lastingObstacles(earlierEnds)) {
            if (!ForwardedTopic.isUnmoved(obstacle)) {
                obstacles.add(obstacle.cause());
            } else if (forwarded.isInUse(WRITING_MS)) {
                obstacles.add(DrainRounds.IN_USE);
            } else if (delays.isEmpty()) {
                delays.add(StatusCode.DRAIN_AWAITS_QUIET.of(Writers.QUIET_MS / 1000));
            }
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
            delays.add(0, StatusCode.DRAIN_BLOCKED.of(Texts.some(List.copyOf(obstacles))));
        }
        return delays;
    }

    private Notice forecast(
            LocalTopic topic, StatusSnapshot statuses, Map<SourceKey, EndOffsets.End> ends, boolean responded) {
        boolean drain = stop.drains();
        List<PartitionStatus> parts = statuses.of(topic.name());
        List<Long> lags = parts.stream()
                .map(part -> lag(part, ends.get(SourceKey.of(topic, part.id().partition()))))
                .toList();
        boolean complete = parts.size() >= topic.partitions();
        boolean exact = complete && lags.stream().allMatch(lag -> lag >= 0);
        long lag = lags.stream().mapToLong(each -> Math.max(0, each)).sum();
        FailoverLoss known = FailoverLosses.of(
                parts, mirror::handedOverOffset, mirror.executor().nowMs());
        List<String> facts = new ArrayList<>();
        facts.add((drain ? "would become writable once it is drained; " : "would become writable; ")
                + (exact ? "its lag is " + lag : "its lag is unknown" + ReceiptText.atLeast(known.records())));
        Map<String, String> findings = partitionFindings(parts);
        facts.addAll(findings.values());
        Long offsetsAgeMs = cut == null
                ? receipts.offsetsAgeMs(
                        List.of(topic),
                        each -> Optional.ofNullable(offsets.agesMs().get(each.name())))
                : Long.valueOf(cut.ageMs());
        if (offsetsAgeMs != null && !drain) {
            facts.add(ReceiptText.offsetsAge(offsetsAgeMs));
        }
        differences(topic, statuses, notice -> true).ifPresent(facts::add);
        differences(topic, statuses, notice -> responded || !notice.is(StatusCode.OFFSETS_OUTDATED))
                .ifPresent(text -> findings.put("differences", text));
        FailoverLoss loss =
                new FailoverLoss(-1, false, Math.max(lag, known.records()), exact, complete ? known.windowMs() : -1, 0);
        return new StopForecast(
                        topic.partitions(), cut == null ? loss : cut.addTo(loss, topic.name()), offsetsAgeMs, findings)
                .toNotice(String.join("; ", facts));
    }

    private Map<String, String> partitionFindings(List<PartitionStatus> parts) {
        boolean drain = stop.drains();
        Map<String, String> findings = new LinkedHashMap<>();
        if (parts.stream().anyMatch(part -> part.openTransaction() >= 0)) {
            findings.put(
                    "transactions", drain ? "open transactions must end first" : "open transactions would be aborted");
        }
        long retained = parts.stream()
                .mapToLong(part -> Math.max(
                        0,
                        mirror.handedOverOffset(part.id())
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
            findings.put("failed", "partition " + Texts.some(failed) + " is FAILED");
        }
        return findings;
    }

    private Optional<String> differences(LocalTopic topic, StatusSnapshot statuses, Predicate<Notice> synced) {
        List<String> differences = receipts.differences(
                topic,
                LeftOutRanges.of(mirror, topic, statuses.of(topic.name())),
                defects.differences(topic.name(), statuses),
                synced.and(notice -> cut == null || !Receipts.concernsSyncedOffsets(notice)));
        return differences.isEmpty()
                ? Optional.empty()
                : Optional.of("as of the last sync" + (stop.drains() ? " (a drain syncs again)" : "") + ": "
                        + String.join("; ", differences));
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
