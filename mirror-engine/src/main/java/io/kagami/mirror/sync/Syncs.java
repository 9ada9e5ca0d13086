package io.kagami.mirror.sync;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.core.cut.GroupRows;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.meters.MirrorMeters;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceConnections;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.sync.acls.AccessReport;
import io.kagami.mirror.sync.acls.AclGate;
import io.kagami.mirror.sync.acls.AclSync;
import io.kagami.mirror.sync.acls.SourceAccounts;
import io.kagami.mirror.sync.configs.ConfigSync;
import io.kagami.mirror.sync.configs.GroupConfigSync;
import io.kagami.mirror.sync.core.GroupProblems;
import io.kagami.mirror.sync.covered.Coverage;
import io.kagami.mirror.sync.covered.CoveredOffsets;
import io.kagami.mirror.sync.covered.CoveredStore;
import io.kagami.mirror.sync.covered.CutOffsetReset;
import io.kagami.mirror.sync.covered.GroupComparison;
import io.kagami.mirror.sync.covered.OffsetClamp;
import io.kagami.mirror.sync.covered.ReceiptOffsets;
import io.kagami.mirror.sync.moves.Changelogs;
import io.kagami.mirror.sync.moves.GroupMoves;
import io.kagami.mirror.sync.moves.GroupsAtStop;
import io.kagami.mirror.sync.moves.GroupsOnSource;
import io.kagami.mirror.sync.moves.SourceReaders;
import io.kagami.mirror.sync.offsets.CommitTail;
import io.kagami.mirror.sync.offsets.GapOffsets;
import io.kagami.mirror.sync.offsets.GroupSync;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.mirror.sync.quotas.QuotaSync;
import io.kagami.mirror.sync.timer.SyncTimer;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Reason;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.SyncNotes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The entry point of this package: syncs group offsets and topic configs, each at its own interval. Used on the mirror's loop only. */
public final class Syncs {
    /** Describe and dry runs wait this long for the destination's group coordinator, then use the last comparison. */
    private static final long COMPARE_MS = 1000;

    private final MirrorContext mirror;
    private final PartitionLeaders leaders;
    private final SyncedGroups synced;
    private final GroupSync groupSync;
    private final GroupConfigSync groupConfigs;
    private final QuotaSync quotas;
    private final GroupComparison comparison;
    private final ReceiptOffsets receiptOffsets;
    private final OffsetClamp clamp;
    private final SourceCluster source;
    private final CoveredStore coveredStore;
    private final Coverage coverage;
    private final CoveredOffsets covered;
    private final GroupMoves moves;
    private final GroupsAtStop groupsAtStop;
    private final GroupsOnSource onSource;
    private final SyncTimer groups;
    private final SyncTimer configs;
    private final ConfigSync configSync;
    private final AclSync acls;
    private final FailoverChanges failoverChanges;

    private int drainsWaiting;

    /** @param clock the mirror's, which continues from one coordinator to the next */
    public Syncs(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            ConfigSync configSync,
            LongSupplier clock) {
        this.source = source;
        this.configSync = configSync;
        this.configs = configSync.timer();
        this.mirror = mirror;
        this.leaders = leaders;
        this.acls = new AclSync(mirror, source);
        this.synced = new SyncedGroups(mirror);
        this.coveredStore = new CoveredStore(mirror);
        this.coverage = new Coverage(mirror, source, leaders, synced, coveredStore, clock);
        this.covered = new CoveredOffsets(mirror, synced, coveredStore, coverage, clock);
        this.groupSync = new GroupSync(mirror, source, synced, leaders, coverage);
        this.groupConfigs = new GroupConfigSync(mirror, source, synced);
        this.quotas = new QuotaSync(mirror, source);
        this.comparison = new GroupComparison(mirror, leaders, synced, covered);

        Changelogs changelogs = new Changelogs(mirror, source, leaders, synced);
        this.moves = new GroupMoves(mirror, source, groupSync, synced, changelogs);
        this.groupsAtStop = new GroupsAtStop(mirror, source, synced, moves, changelogs);
        this.receiptOffsets = new ReceiptOffsets(
                topics -> groupsAtStop.prepareReceipts(topics).thenCompose(prepared -> comparison.compare(topics)),
                mirror.executor()::post);
        this.clamp = new OffsetClamp(mirror, leaders, synced, covered);
        this.groups = new SyncTimer(
                mirror,
                MirrorMeters.GROUPS,
                () -> SyncTimer.groupsEveryMs(mirror, groupSync.spacingMs()),
                this::groupRound);
        this.onSource = new GroupsOnSource(mirror, source, synced, groupSync.sourceCommits(), moves, groups::soon);
        this.failoverChanges = new FailoverChanges(mirror, leaders, synced, configSync, groupSync, groups);
    }

    private CompletableFuture<SyncTimer.Outcome> groupRound() {
        Set<String> topics = new HashSet<>(mirror.topicNames());
        groupSync.retain(topics);
        comparison.retain(topics);
        clamp.retain(topics);
        groupsAtStop.retain(topics);
        return groupSync
                .round(drainsWaiting > 0)
                .thenCompose(outcome -> compareGroups().thenApply(compared -> {
                    // A caller of this round may ask for the configs first, and then need not wait for a second read of
                    // them.
                    mirror.executor().post(groupConfigs::onOffsetsSynced);
                    return outcome;
                }));
    }

    private List<LocalTopic> activeTopics() {
        return mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isMirrored())
                .toList();
    }

    /** Makes {@link #report} and {@link #differences} reflect commits on the destination since the last round. */
    public CompletableFuture<Void> compareGroups() {
        return mirror.flow().within(COMPARE_MS, comparison.update(this::activeTopics), null);
    }

    /** Reads the topic's group offsets for its receipt, and updates its {@link #differences}. */
    public CompletableFuture<List<GroupComparison.Row>> groupOffsets(LocalTopic topic) {
        return receiptOffsets.read(topic);
    }

    /**
     * The age of the topic's latest synced offsets; -1 if it is unknown.
     *
     * @param earlierAgeMs for a topic that this coordinator has not synced
     */
    public long offsetsAgeMs(String topic, ToLongFunction<String> earlierAgeMs) {
        return awaitsOffsets(topic) ? earlierAgeMs.applyAsLong(topic) : groupSync.ageMs(topic);
    }

    public CoveredOffsets covered() {
        return covered;
    }

    /** The caller must close it when it stops following the source's commits. */
    public CommitTail newCommitTail() {
        return new CommitTail(mirror, groupSync, new SourceConnections(source), groups::soon);
    }

    /** By topic, when this coordinator last synced all its offsets, on the monotonic clock. */
    public Map<String, Long> offsetsSyncedAtMs() {
        return groupSync.syncedAtMs();
    }

    /** Whether this coordinator has yet to sync the topic's offsets. */
    public boolean awaitsOffsets(String topic) {
        return groupSync.ageMs(topic) < 0 && !mirror.config().syncs().groups().isEmpty();
    }

    /** For each topic, the synced groups that may read it on the source. Fails if that is not known. */
    public CompletableFuture<Map<String, SourceReaders>> groupsOnSource(Collection<String> topics) {
        return onSource.of(topics);
    }

    public GroupsAtStop groupsAtStop() {
        return groupsAtStop;
    }

    public CompletableFuture<Void> syncGroups() {
        return groups.now();
    }

    /** Drops what was kept about the topic's groups for its receipt. */
    public void receiptWritten(String topic) {
        comparison.forget(topic);
        clamp.forget(topic);
        covered.onReceipt(topic);
        groupsAtStop.forget(topic);
        groupSync.forget(topic);
    }

    /** Stores the source's offsets for a topic that is not mirrored yet, and which therefore no round writes. */
    public CompletableFuture<Void> storeOffsets(Map<SyncedOffsets.Key, SyncedOffset> offsets) {
        return synced.store(offsets);
    }

    /** Brings the synced offsets of stopping partitions into the ranges of their logs, and back to the covered round. */
    public CompletableFuture<Void> clampOffsets(List<FinalLog> logs) {
        return covered.beforeWritable(logs).thenCompose(chosen -> clamp.clamp(logs));
    }

    /** See {@link GapOffsets}. */
    public CompletableFuture<Void> passOffsetGaps(List<FinalLog> logs) {
        return new GapOffsets(mirror, leaders).pass(logs);
    }

    public CutOffsetReset resetToCut(GroupRows offsets, Predicate<MirrorPartition> isNew) {
        return new CutOffsetReset(
                mirror,
                leaders,
                synced,
                offsets,
                isNew,
                topic -> !groupSync.refused(List.of(topic)).isEmpty());
    }

    /** The groups that had an offset for any of the topics when the source was last read. */
    public Set<String> groupsOf(Collection<String> topics) {
        return synced.groupsOf(topics);
    }

    /** Whether {@link #groupsOf} has any, at a fraction of its cost. */
    public boolean hasGroups(Collection<String> topics) {
        return synced.hasGroups(topics);
    }

    public QuotaSync quotas() {
        return quotas;
    }

    public FailoverChanges failoverChanges() {
        return failoverChanges;
    }

    public AclGate aclGate() {
        return acls;
    }

    public SourceAccounts accounts() {
        return acls.accounts();
    }

    /** Applies changed intervals and filters. */
    public void configured() {
        configSync.rereadAll();
        if (configSync.defaultsChanged()) {
            configs.now();
        }
        configs.soon();
        groups.soon();
        acls.timer().soon();
        quotas.soon();
    }

    /** @param coveredRows as earlier coordinators have stored them */
    public void begin(Map<String, ByteBuffer> coveredRows) {
        coveredStore.load(coveredRows);
        coverage.poll();
        configSync.coordinate(true);
        configs.begin();
        groupSync.load();
        groups.begin();
        acls.timer().begin();
        quotas.soon();
    }

    public void onMetadata() {
        moves.onMetadata();
    }

    /** A partition began to mirror: its offsets need not wait for the next interval. */
    public void mirroring() {
        groups.soon();
        acls.timer().soon();
        quotas.soon();
        configs.soon();
    }

    /** Applies the held config changes of these topics. */
    public void acceptConfigs(Collection<String> topics) {
        configSync.accept(topics);
        configs.now();
    }

    /** One whole round of each, with stable group offsets. Completes with what they could not do for these topics. */
    public CompletableFuture<List<Notice>> now(Collection<String> topics) {
        return acls.now()
                .thenCompose(done -> configs.now())
                .thenCompose(done -> {
                    drainsWaiting++;
                    return groups.now();
                })
                .thenCompose(done -> {
                    drainsWaiting--;
                    List<Notice> problems = problems(topics);
                    return groupConfigs.now().thenApply(last -> problems);
                });
    }

    /**
     * Runs one round of each sync, because the source's values keep changing, and reports what still differs for these topics. A difference that the
     * mirror's configuration asks for, or that only lag causes, is a warning.
     */
    public CompletableFuture<List<MirrorFinding>> compare(List<String> topics) {
        return acls.timer()
                .now()
                .thenCompose(done -> configs.now())
                .thenCompose(done -> groups.now())
                .thenCompose(done -> groupConfigs.now())
                .thenCompose(done -> quotas.compare())
                .thenApply(ofQuotas -> Stream.concat(findings(topics).stream(), ofQuotas.stream())
                        .toList());
    }

    private List<MirrorFinding> findings(List<String> topics) {
        List<MirrorFinding> findings = new ArrayList<>();
        add(findings, Severity.UNKNOWN, FindingKind.SYNC, problems(topics));
        List<String> known = topics.stream().filter(configSync::isKnown).toList();
        Collection<String> keys = mirror.cluster().configs().names();
        add(
                findings,
                Severity.ERROR,
                FindingKind.CONFIG,
                configSync.differences(known, each -> !each.isExpected(keys)));
        add(
                findings,
                Severity.WARNING,
                FindingKind.CONFIG,
                configSync.differences(known, each -> each.isExpected(keys)));
        add(findings, Severity.WARNING, FindingKind.CONFIG, groupConfigs.denials());
        add(findings, Severity.WARNING, FindingKind.CONFIG, groupConfigs.localChoices(topics));
        findings.addAll(groupFindings(topics));
        AccessReport access = acls.verify(topics);
        add(findings, Severity.ERROR, FindingKind.ACLS, access.differences());
        add(findings, Severity.WARNING, FindingKind.ACLS, access.warnings());
        add(findings, Severity.WARNING, FindingKind.ACLS, acls.credentialDifferences());
        if (!mirror.config().syncs().syncsAcls()) {
            add(
                    findings,
                    Severity.WARNING,
                    FindingKind.ACLS,
                    List.of(
                            StatusCode.NOT_CHECKED.of(
                                    "reason",
                                    "ACLs were not compared, because acls.include and acls.exclude select none, or the mirror has topics.prefix")));
        }
        if (mirror.config().filters().containsKey(MirrorKey.GROUPS_INCLUDE)
                || mirror.config().filters().containsKey(MirrorKey.GROUPS_EXCLUDE)) {
            add(
                    findings,
                    Severity.WARNING,
                    FindingKind.GROUP_OFFSETS,
                    List.of(StatusCode.NOT_CHECKED.of(
                            "reason", "only the groups that groups.include and groups.exclude select were compared")));
        }
        return findings;
    }

    /** How the groups of these topics differ from the source's. Every report selects from this list; the severities are those of a verification. */
    private List<MirrorFinding> groupFindings(List<String> topics) {
        List<MirrorFinding> findings = new ArrayList<>();
        add(
                findings,
                Severity.ERROR,
                FindingKind.GROUP_OFFSETS,
                comparison.differences(topics, row -> !row.isExpected()));
        add(
                findings,
                Severity.WARNING,
                FindingKind.GROUP_OFFSETS,
                comparison.differences(topics, row -> row.isExpected()));
        add(findings, Severity.WARNING, FindingKind.GROUP_OFFSETS, groupSync.unsynced(topics));
        add(findings, Severity.ERROR, FindingKind.GROUP_OFFSETS, groupSync.refused(topics));
        add(findings, Severity.WARNING, FindingKind.GROUP_OFFSETS, groupSync.repeats(topics));
        add(findings, Severity.ERROR, FindingKind.CONFIG, groupConfigs.differences(topics));
        add(findings, Severity.UNKNOWN, FindingKind.CONFIG, groupConfigs.failures(topics));
        add(findings, Severity.WARNING, FindingKind.CONFIG, groupConfigs.deadLetterQueues(topics));
        return findings;
    }

    private Stream<Notice> groupDifferences(List<String> topics) {
        return topics.isEmpty()
                ? Stream.empty()
                : groupFindings(topics).stream().map(MirrorFinding::notice).distinct();
    }

    private static void add(List<MirrorFinding> findings, Severity severity, FindingKind kind, List<Notice> notices) {
        notices.forEach(notice -> findings.add(kind.of(severity, notice)));
    }

    /** What the last rounds could not do for these topics, as {@code SYNC_FAILED} or {@code SYNC_POSTPONED}. */
    public List<Notice> problems(Collection<String> topics) {
        return unfinished(topics).stream().map(Problem::notice).toList();
    }

    /** The reasons of all {@link #problems} of a topic. */
    public Optional<Reason> whyIncomplete(String topic) {
        List<Problem> problems = unfinished(List.of(topic));
        return problems.isEmpty()
                ? Optional.empty()
                : Optional.of(Reason.of(context -> problems.stream()
                        .map(problem -> problem.reason().in(context))
                        .collect(Collectors.joining("; "))));
    }

    private List<Problem> unfinished(Collection<String> topics) {
        List<Problem> problems = new ArrayList<>();
        configSync
                .problems(topics)
                .forEach(problem ->
                        problems.add(new Problem(problem.absent(), Reason.plain("configs: " + problem), List.of())));
        GroupProblems ofGroups = groupSync.problems();
        ofGroups.failures(topics).forEach(cause -> problems.add(Problem.ofGroups(false, List.of(cause))));
        ofGroups.postponed(topics).stream()
                .collect(Collectors.groupingBy(Notice::code, LinkedHashMap::new, Collectors.toList()))
                .values()
                .forEach(causes -> problems.add(Problem.ofGroups(true, causes)));
        acls.problem().ifPresent(text -> problems.add(new Problem(false, Reason.plain("acls: " + text), List.of())));
        return problems;
    }

    private record Problem(boolean postponed, Reason reason, List<Notice> causes) {
        static Problem ofGroups(boolean postponed, List<Notice> causes) {
            return new Problem(postponed, Reason.of(context -> "groups: " + Notice.join(causes, context)), causes);
        }

        Notice notice() {
            return (postponed ? StatusCode.SYNC_POSTPONED : StatusCode.SYNC_FAILED)
                    .of("reason", reason.text())
                    .causedBy(causes);
        }
    }

    /** What applications would find different on the destination for this topic. It stays valid after the topic has stopped, for the receipt. */
    public List<Notice> differences(String topic) {
        List<Notice> differences = new ArrayList<>(configSync.differences(topic));
        groupDifferences(List.of(topic)).forEach(differences::add);
        groupSync.outdated(topic).ifPresent(differences::add);
        differences.addAll(clamp.differences(topic));
        differences.addAll(groupsAtStop.differences(topic));
        differences.addAll(accessDifferences());
        return differences;
    }

    /** The differences in rights and logins, which are the same for every topic. */
    public List<Notice> accessDifferences() {
        List<Notice> differences = new ArrayList<>(acls.differences());
        accounts().unknownCredentials().ifPresent(differences::add);
        return differences;
    }

    /** Describes config changes that are held until an operator accepts them. */
    public List<Notice> held() {
        return configSync.heldNotices();
    }

    public List<MirrorSync> report() {
        SyncNotes configNotes = new SyncNotes(
                List.of(),
                configs.last().notes(),
                configSync.warnings(mirror.cluster().topicsOf(mirror.name())));
        return List.of(
                groupsReport(activeTopics().stream().map(LocalTopic::name).toList()),
                configs.report(configNotes),
                acls.report());
    }

    /** As {@link #report()}, without the differences of other topics. */
    public List<MirrorSync> report(List<LocalTopic> topics) {
        List<String> active = topics.stream()
                .filter(topic -> topic.role().isMirrored())
                .map(LocalTopic::name)
                .toList();
        AccessReport compared = acls.verify(active);
        List<Notice> access = new ArrayList<>(compared.differences());
        access.addAll(acls.credentialDifferences());
        return List.of(
                groupsReport(active),
                configs.report(new SyncNotes(List.of(), configSync.notes(topics), configSync.warnings(topics))),
                acls.timer().report(new SyncNotes(List.of(), access, compared.warnings())));
    }

    private MirrorSync groupsReport(List<String> topics) {
        // While a topic is mirrored, a clamped offset is ordinary lag.
        List<Notice> differences = groupDifferences(topics)
                .filter(notice -> !notice.is(StatusCode.GROUPS_CLAMPED))
                .toList();
        List<Notice> warnings = new ArrayList<>(moves.warnings());
        warnings.addAll(groupConfigs.denials());

        return groups.report(new SyncNotes(groups.last().notes(), differences, warnings));
    }

    public void close() {
        groups.close();
        moves.close();
        configSync.coordinate(false);
        acls.close();
        quotas.close();
    }
}
