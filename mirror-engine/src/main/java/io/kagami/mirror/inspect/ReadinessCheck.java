package io.kagami.mirror.inspect;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.start.Discovery;
import io.kagami.mirror.copy.start.LaterTopics;
import io.kagami.mirror.copy.start.VendorTopics;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.failover.FailoverChoice;
import io.kagami.mirror.failover.stop.Assessor;
import io.kagami.mirror.failover.stop.Defects;
import io.kagami.mirror.failover.stop.FailoverOptions;
import io.kagami.mirror.failover.stop.Upstream;
import io.kagami.mirror.failover.tail.TailWatch;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.LossLedger.Wait;
import io.kagami.mirror.push.coordinator.Pushes;
import io.kagami.mirror.source.SourceAbilities;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.Findings;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.SourceAbility;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One check of whether a mirror is ready for a failover. An error is a reason why it is not. Used on the mirror's loop only. */
public final class ReadinessCheck {
    private static final long SOURCE_TIMEOUT_MS = 10_000;
    /** A cut is never quite current, so this age is accepted also with a lower limit on the lag. */
    private static final long CUT_AGE_MS = 5_000;

    /** The findings that only repeat that the cluster is frozen. */
    private static final List<StatusCode> FREEZE_SYMPTOMS =
            List.of(StatusCode.LAG_UNKNOWN, StatusCode.CUT_OLD, StatusCode.SYNC_PENDING, StatusCode.OFFSETS_NOT_SYNCED);

    /** The differences with which a share group would skip records, get aborted ones or drop failed ones. */
    private static final List<StatusCode> WRONG_RESULTS =
            List.of(StatusCode.SHARE_GROUPS, StatusCode.GROUP_CONFIGS_DENIED, StatusCode.DEAD_LETTER_QUEUES);

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Syncs syncs;
    private final Discovery discovery;
    private final Assessor assessor;
    private final Descriptions descriptions;
    private final TailWatch tails;

    private final TopicSelector selected;
    private final TopicRequest request;
    private final long maxLagMs;
    private final List<MirrorFinding> findings = new ArrayList<>();

    /** By kind, the ledger's unacknowledged entries for a part of the mirror's topics. */
    private final Map<String, Long> selectedLosses = new HashMap<>();

    private TopicSelection selection;
    private List<LocalTopic> active;
    private Set<String> sourceTopics = Set.of();
    private Notice sourceProblem = StatusCode.SOURCE_TIMED_OUT.of("seconds", SOURCE_TIMEOUT_MS / 1000);
    private Upstream upstream = Upstream.NONE;
    private Set<String> compared = Set.of();

    private Defects defects = Defects.NONE;
    private List<SourceAbility> abilities;

    /** @throws Refused if a pattern is invalid */
    public ReadinessCheck(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Syncs syncs,
            Discovery discovery,
            Assessor assessor,
            Descriptions descriptions,
            TailWatch tails,
            TopicRequest request,
            long maxLagMs) {
        this.leaders = leaders;
        this.discovery = discovery;
        this.assessor = assessor;
        this.descriptions = descriptions;
        this.tails = tails;

        this.selected = TopicSelection.selector(request.topics(), request.exclude());
        this.mirror = mirror;
        this.source = source;
        this.syncs = syncs;
        this.request = request;
        this.maxLagMs = maxLagMs;
        select();
    }

    private void select() {
        selection = TopicSelection.withPushes(mirror, request.topics(), request.exclude());
        active = selection.topics().stream()
                .filter(topic -> !topic.role().isStopped())
                .toList();
    }

    /** The source's topics are read again, because a new topic or partition would be lost whole. */
    public CompletableFuture<CheckClusterMirrorResponse> run() {
        if (mirror.isFrozen()) {
            sourceProblem = source.state();
            return countLosses().thenCompose(counted -> readDestination());
        }
        CompletableFuture<ClusterMetadata> topics = mirror.config().discovery() == null
                ? source.metadata(Stream.concat(active.stream(), stopped().stream())
                        .map(LocalTopic::name)
                        .toList())
                : source.allTopics(Stream.concat(names().stream(), mirror.config().includedNames().stream())
                        .toList());
        CompletableFuture<Void> read = Stages.branch(
                topics,
                this::onTopics,
                failure -> Stages.after(
                        () -> sourceProblem = StatusCode.TOPICS_UNREADABLE.of("reason", Texts.reason(failure))));
        return mirror.flow().within(SOURCE_TIMEOUT_MS, read, null).thenCompose(done -> readDestination());
    }

    private List<String> names() {
        return active.stream().map(LocalTopic::name).toList();
    }

    private List<LocalTopic> stopped() {
        return mirror.isFrozen()
                ? List.of()
                : selection.leftStopped(mirror, source).stream()
                        .filter(topic -> !mirror.isStoppedByUndo(topic.name()))
                        .toList();
    }

    private CompletableFuture<Void> onTopics(ClusterMetadata metadata) {
        sourceTopics = SourceCluster.userTopics(metadata);
        return Upstream.read(mirror, source).thenCompose(described -> {
            upstream = described;
            sourceProblem = null;
            return CompletableFuture.allOf(
                    compareStopped(),
                    new SourceAbilities(source).read().thenAccept(found -> abilities = found),
                    awaitFirstOffsets(),
                    syncs.quotas().check().thenAccept(findings::addAll),
                    countLosses());
        });
    }

    /** After a failure, the findings name the topics as not compared. */
    private CompletableFuture<Void> compareStopped() {
        return Stages.accept(mirror.flow().resume(tails.compare(stopped())), names -> compared = names, failure -> {});
    }

    /** The first round after a start or a change of coordinator is due within seconds, so it is brought forward. */
    private CompletableFuture<Void> awaitFirstOffsets() {
        return withoutOffsets().isEmpty() ? completedFuture(null) : syncs.syncGroups();
    }

    private List<String> withoutOffsets() {
        return active.stream()
                .filter(topic -> topic.role().isFetched())
                .map(LocalTopic::name)
                .filter(syncs::awaitsOffsets)
                .toList();
    }

    private boolean isPartial() {
        return !mirror.topicNames().stream().allMatch(selected::matches);
    }

    private CompletableFuture<?> countSelectedLosses(Flow flow) {
        Set<String> names = Set.copyOf(selection.names());
        if (!isPartial() || mirror.ledger().countAll(mirror.name()).isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return flow.on(mirror.ledger()
                        .countUnacknowledged(
                                entry -> mirror.name().equals(entry.mirror()) && names.contains(entry.topic())))
                .thenAccept(counts -> Stream.of(LedgerEntry.Kind.values())
                        .forEach(kind -> selectedLosses.put(kind.name(), counts.getOrDefault(kind, 0L))));
    }

    private CompletableFuture<Void> countLosses() {
        Flow flow = mirror.flow();
        return Stages.accept(
                flow.on(flow.on(mirror.ledger().refreshCount(mirror.name()))
                        .thenCompose(done -> countSelectedLosses(flow))),
                counted -> {},
                failure -> add(
                        Severity.WARNING,
                        FindingKind.LEDGER,
                        StatusCode.LEDGER_UNREADABLE.of("reason", Texts.reason(failure))));
    }

    private CompletableFuture<CheckClusterMirrorResponse> readDestination() {
        // Discovery may have started a topic in the meantime.
        return mirror.flow()
                .inSteps(this::select, this::checkUnmirrored, this::checkConnectOffsets)
                .thenCompose(checked -> readDefects())
                .thenCompose(read -> syncs.compareGroups())
                .thenCompose(done -> leaders.statusesOfAllBrokers(names()))
                .thenCompose(this::assess);
    }

    private void checkUnmirrored() {
        if (sourceProblem != null) {
            add(Severity.ERROR, FindingKind.SOURCE, sourceProblem);
        }
        discovery
                .unmirrored(selected, sourceTopics)
                .forEach((topic, reason) -> findings.add(FindingKind.NOT_MIRRORED.of(Severity.ERROR, topic, reason)));
        new LaterTopics(mirror)
                .undecided(discovery.listed())
                .filter(notice -> !isPartial())
                .ifPresent(notice -> add(Severity.ERROR, FindingKind.FILTER, notice));
    }

    /** It is an error if only the default exclusion keeps the offsets from being mirrored. */
    private void checkConnectOffsets() {
        TopicSelector included = mirror.config().discovery();
        boolean wanted = included != null
                && VendorTopics.excludedOffsets(
                                mirror.config(),
                                sourceTopics.stream()
                                        .filter(topic -> included.includes(topic) && selected.matches(topic))
                                        .toList())
                        .isPresent();
        VendorTopics.excludedOffsets(mirror.config(), sourceTopics)
                .ifPresent(notice -> add(wanted ? Severity.ERROR : Severity.WARNING, FindingKind.FILTER, notice));
    }

    private CompletableFuture<CheckClusterMirrorResponse> assess(StatusSnapshot statuses) {
        FailoverOptions options =
                FailoverOptions.of(mirror.config().failover().applyTo(OperationRequest.stop("", request, 0)));
        PartitionChecks partitions = new PartitionChecks(mirror, source, descriptions, defects, statuses, maxLagMs);
        return assessor.forecast(active, statuses, options)
                .thenCompose(forecast -> checkIdentities(statuses, forecast)
                        .thenCompose(checked -> mirror.flow().inSlices(active, partitions::check))
                        .thenCompose(checked -> assessor.offsetsAgeMs(active))
                        .thenApply(offsetsAgeMs -> result(statuses, forecast, partitions, offsetsAgeMs)));
    }

    /** Adds the refusals that no other finding explains, and the risks. The findings about states and replicas name the stalls. */
    private void checkFailover(StatusSnapshot statuses, Assessor.Forecast forecast) {
        Set<String> reported =
                findings.stream().map(found -> found.notice().code()).collect(Collectors.toSet());
        Findings obstacles = new Findings();
        forecast.assessment().refusals().forEach((topic, refusal) -> {
            boolean named = (refusal.is(StatusCode.STOP_OF_UNKNOWN) || refusal.is(StatusCode.STOP_OF_UNALIGNED))
                    ? statuses.of(topic).stream().anyMatch(part -> part.reportedPhase() != Phase.MIRRORING)
                    : reported.contains(StatusCode.CUT_ABSENT.name()) && refusal.is(StatusCode.CUT_UNPROVEN);
            if (!named) {
                obstacles.add(refusal, topic);
            }
        });
        findings.addAll(obstacles.as(Severity.ERROR, FindingKind.STATE));
        Optional.ofNullable(forecast.assessment().cut())
                .flatMap(assessor.cuts()::lossBeyondAge)
                .ifPresent(loss -> add(Severity.WARNING, FindingKind.CUT, loss));
        // The first offset of a new group is covered only by the next round, which is ordinary lag.
        forecast.warnings().stream()
                .filter(notice -> !notice.is(StatusCode.GROUPS_NOT_COVERED) && !reported.contains(notice.code()))
                .filter(notice -> Consequence.of(notice).isSevere())
                .forEach(notice -> {
                    if (!notice.is(StatusCode.CUT_NOT_USED)) {
                        add(Severity.WARNING, FindingKind.GROUP_OFFSETS, notice);
                    } else if (!reported.contains(StatusCode.CUT_ABSENT.name())) {
                        add(Severity.ERROR, FindingKind.CUT, notice);
                    }
                });
    }

    /** An unreadable ledger may hide a finding. */
    private CompletableFuture<Void> readDefects() {
        return Stages.accept(
                mirror.flow().resume(Defects.read(mirror, active, Wait.BRIEFLY)),
                found -> defects = found,
                failure -> add(
                        Severity.ERROR,
                        FindingKind.RECORDS,
                        StatusCode.LEDGER_UNREADABLE.of("reason", Texts.reason(failure))));
    }

    /** A failover loses nothing more of a topic that the source has deleted, but all of one that it has created again. */
    private CompletableFuture<Void> checkIdentities(StatusSnapshot statuses, Assessor.Forecast forecast) {
        Stream.concat(active.stream(), stopped().stream().filter(topic -> !mirror.hasPushed(topic.name())))
                .filter(topic -> sourceTopics.contains(topic.name()) && !source.same(SourceKey.of(topic, 0)))
                .forEach(topic -> findings.add(FindingKind.NOT_MIRRORED.of(
                        Severity.ERROR,
                        topic.name(),
                        mirror.config()
                                .prefix()
                                .adapt(StatusCode.TOPIC_RECREATED.of(
                                        "topicId",
                                        source.topicId(topic.name()),
                                        "previousId",
                                        topic.sourceTopicId())))));
        Findings deleted = new Findings();
        List<LocalTopic> remaining = new ArrayList<>();
        return mirror.flow()
                .inSlices(active, topic -> {
                    boolean exists = sourceTopics.contains(topic.name());
                    assessor.predecessor(topic.name()).ifPresent(notice -> deleted.add(notice, topic.name()));

                    boolean canFailOver = !forecast.assessment().refusals().containsKey(topic.name())
                            && !forecast.stalls().containsKey(topic.name());
                    if (!exists && canFailOver && statuses.isDeletedOnSource(topic.name())) {
                        deleted.add(mirror.config().prefix().adapt(StatusCode.TOPIC_DELETED.of()), topic.name());
                    } else {
                        remaining.add(topic);
                    }
                })
                .thenRun(() -> {
                    findings.addAll(deleted.as(Severity.WARNING, FindingKind.DELETED));
                    active = remaining;
                });
    }

    /** An undo may have emptied the log, or the source's topic. */
    private void checkPushesAndUndos() {
        mirror.cluster().topicsOf(mirror.name()).stream()
                .map(LocalTopic::name)
                .filter(name -> mirror.isStoppedByUndo(name) && selected.matches(name))
                .forEach(name -> findings.add(
                        FindingKind.NOT_MIRRORED.of(Severity.ERROR, name, StatusCode.UNDO_UNFINISHED.of())));
        List<PushedTopic> pushed = selection.pushed().stream()
                .filter(topic -> !mirror.isStoppedByUndo(topic.name()))
                .toList();
        Pushes.failure(mirror, pushed).ifPresent(cause -> add(Severity.ERROR, FindingKind.PUSH, cause));
        Pushes.laterTopics(mirror, pushed).ifPresent(cause -> add(Severity.WARNING, FindingKind.PUSH, cause));
        if (!pushed.isEmpty()) {
            add(
                    Severity.WARNING,
                    FindingKind.PUSH,
                    StatusCode.TOPIC_PUSHED
                            .of("mirror", mirror.name())
                            .with(Notice.SUBJECTS, Texts.named(pushed, PushedTopic::name)));
        }
    }

    private CheckClusterMirrorResponse result(
            StatusSnapshot statuses, Assessor.Forecast forecast, PartitionChecks partitions, Long offsetsAgeMs) {
        selection
                .refused()
                .forEach(result -> findings.add(Findings.refused(Severity.ERROR, FindingKind.NO_MATCH, result)));
        if (active.isEmpty() && selection.refused().isEmpty()) {
            add(Severity.ERROR, FindingKind.NO_MATCH, StatusCode.NO_ACTIVE_TOPIC.of());
        }

        checkPushesAndUndos();
        findings.addAll(tails.findings(stopped(), compared));
        statuses.notes().forEach(note -> add(Severity.WARNING, FindingKind.SOURCE, note));
        findings.addAll(partitions.findings());
        long lagMs = partitions.lagMs();
        Upstream.Verdict chain = upstream.judge(Set.copyOf(names()), Math.max(0, maxLagMs - Math.max(0, lagMs)));
        findings.addAll(chain.findings());
        List<Notice> problems = syncs.problems(names());
        problems.forEach(problem -> add(Severity.ERROR, FindingKind.SYNC, problem));
        (isPartial() ? syncs.report(selection.topics()) : syncs.report()).forEach(this::checkSync);
        if (!withoutOffsets().isEmpty() && problems.isEmpty()) {
            add(
                    Severity.ERROR,
                    FindingKind.SYNC,
                    StatusCode.OFFSETS_NOT_SYNCED.of().with(Notice.SUBJECTS, Texts.some(withoutOffsets())));
        }
        CutStatus cut = active.isEmpty() ? null : assessor.cuts().status();
        if (cut != null) {
            checkCut(cut);
        }
        checkFailover(statuses, forecast);
        Map<String, Long> counts = new TreeMap<>(mirror.ledger().countAll(mirror.name()));
        counts.replaceAll(selectedLosses::getOrDefault);
        counts.values().removeIf(entries -> entries == 0);
        counts.forEach((kind, entries) -> {
            Notice losses =
                    StatusCode.LEDGER_ENTRIES.of("count", entries, "kind", kind).with("mirror", mirror.name());
            add(Severity.WARNING, FindingKind.LEDGER, losses);
        });
        if (mirror.isFrozen()) {
            findings.removeIf(finding -> FREEZE_SYMPTOMS.stream().anyMatch(finding.notice()::is));
        }
        return new CheckClusterMirrorResponse(
                (short) 0,
                null,
                active.size(),
                active.stream().mapToInt(LocalTopic::partitions).sum(),
                lagMs < 0 || chain.lagMs() < 0 ? -1 : lagMs + chain.lagMs(),
                List.copyOf(findings),
                offsetsAgeMs,
                cut,
                mirror.config().failover().status().orElse(null),
                null,
                abilities);
    }

    /** The cut is no obstacle to a stored failover that does not use it. */
    private void checkCut(CutStatus cut) {
        FailoverChoice.Mode mode = mirror.config().failover().mode();
        Severity severity = mode == null || mode == FailoverChoice.Mode.CONSISTENT ? Severity.ERROR : Severity.WARNING;
        assessor.cuts().incomplete(active).ifPresent(notice -> add(severity, FindingKind.CUT, notice));
        if (cut.ageMs() > Math.max(maxLagMs, CUT_AGE_MS)) {
            Notice old = StatusCode.CUT_OLD.of("age", cut.age()).with("ageMs", cut.ageMs());
            add(severity, FindingKind.CUT, cut.explain(old));
        } else {
            cut.remarks().stream()
                    .filter(remark -> !(isPartial() && remark.is(StatusCode.CUT_OMITS_TOPICS)))
                    .forEach(remark -> add(cut.isProven() ? Severity.WARNING : severity, FindingKind.CUT, remark));
        }
    }

    private void checkSync(MirrorSync sync) {
        if (sync.errorMessage() == null && sync.lastSuccessAgoMs() < 0) {
            add(Severity.ERROR, FindingKind.SYNC, StatusCode.SYNC_PENDING.of("sync", sync.name()));
        }
        for (Notice notice : sync.details().differences()) {
            if (notice.is(StatusCode.ACLS_WITHOUT_EFFECT) || notice.is(StatusCode.ACLS_NOT_ENFORCED)) {
                add(Severity.ERROR, FindingKind.ACLS, notice);
            } else {
                Severity severity = WRONG_RESULTS.stream().anyMatch(notice::is) ? Severity.ERROR : Severity.WARNING;
                add(severity, FindingKind.SYNC, notice.with("sync", sync.name()));
            }
        }
    }

    private void add(Severity severity, FindingKind kind, Notice notice) {
        findings.add(kind.of(severity, notice));
    }
}
