package io.kagami.mirror.runtime.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.Removal;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.align.Alignment;
import io.kagami.mirror.copy.fetch.FetchPipeline;
import io.kagami.mirror.copy.fetch.FlightBudget;
import io.kagami.mirror.copy.fetch.PartitionFetch;
import io.kagami.mirror.copy.leader.LogMatcher;
import io.kagami.mirror.copy.leader.RemovalCounter;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.LogMatch;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.SourceLoss;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.LogScan;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.cut.leader.CutLogs;
import io.kagami.mirror.failover.leader.StopPositions;
import io.kagami.mirror.failover.leader.StopRunner;
import io.kagami.mirror.forward.leader.ForwardLeader;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.LeaderCalls.Scan;
import io.kagami.mirror.peer.LeaderEvents;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalCluster.TopicDelta;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.DeletionCheck;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.ForwardStatus;
import io.kagami.mirror.status.LogStatus;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.RemovalCount;
import io.kagami.mirror.status.RemovalReach;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.StopReport;
import io.kagami.mirror.status.TruncationPreview;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** The entry point of this package: runs the partitions that this broker leads for one mirror, and serves requests about them. Used on the mirror's loop only. */
public final class MirrorLeader implements LeaderCalls {
    private static final int KEPT_LOGS_AT_ONCE = 16;

    private static final long RELOAD_AFTER_MS = 1000;
    private static final long LOAD_RETRY_MS = 500;
    private static final int REPORTS_IN_FLIGHT = 1000;

    private final LeaderContext mirror;
    private final PartitionRegistry partitions = new PartitionRegistry();
    private final PartitionLifecycle.Shared shared;
    private final StopPositions positions;
    private final FencedCommits commits;
    private final ForwardLeader forwards;
    private final CutLogs cutLogs;
    private final LogMatcher matcher;
    /** The partitions whose stored state is being read, with their elected epochs. */
    private final Map<MirrorPartition, Integer> loading = new HashMap<>();

    private final Supplier<List<TopicDelta>> deltas;
    /** By name: changed topics that are not applied yet, or have a partition that is not settled. */
    private final Map<String, LocalTopic> pending = new LinkedHashMap<>();
    /** The partitions that this node leads and whose desired state is MIRRORING. */
    private final Set<MirrorPartition> activeLed = new HashSet<>();
    /** The number of such partitions on all nodes. */
    private int active;

    private String loadFailure;
    private long actions;

    /** The metadata index of the newest recover command that this node has seen. */
    private long recoverIndex;

    private boolean started;
    private boolean closed;

    public MirrorLeader(
            LeaderContext mirror,
            SourceCluster source,
            FlightBudget budget,
            RetentionCheck retention,
            DeletionCheck deletions,
            LeaderEvents events) {
        this.mirror = mirror;
        this.deltas = mirror.cluster().topicDeltas(mirror.name());
        this.positions = new StopPositions(mirror, source);
        this.commits = new FencedCommits(mirror, partitions);
        this.forwards =
                new ForwardLeader(mirror, source, id -> partitions.find(id).map(PartitionLifecycle::fetch));
        BatchProbe probe = new BatchProbe(mirror, source);
        FetchPipeline fetchers = new FetchPipeline(mirror, source, budget, probe, retention, deletions);
        Alignment alignment = new Alignment(mirror, source, probe, retention, deletions, events);
        this.cutLogs = new CutLogs(mirror, partitions::find);
        this.matcher = new LogMatcher(mirror, source, probe, partitions::find);
        this.shared = new PartitionLifecycle.Shared(
                source,
                fetchers,
                alignment,
                new StopRunner(mirror, positions, events, cutLogs, alignment),
                new LagMonitor(mirror, source, partitions, fetchers::waitsForPriority),
                events,
                new StateChangeLog(mirror),
                () -> ++actions,
                this::onReleased);
    }

    /** Resumes every partition in its stored state. Requires that the journal is loaded. */
    public void begin() {
        started = true;

        shared.fetchers().begin();
        reconcile();
        shared.lag().publish();
        mirror.executor().after(RELOAD_AFTER_MS, () -> partitions.all().forEach(PartitionLifecycle::reloadState));
    }

    /** Loads the partitions that this node has come to lead, applies changed desired states, and drops those that it no longer leads. */
    public void reconcile() {
        if (closed || !started) {
            return;
        }
        List<TopicDelta> changed = deltas.get();
        changed.forEach(this::onDelta);
        pending.values().removeIf(this::apply);
        forwards.reconcile(changed);
        shared.fetchers().throttleShare(activeLed.isEmpty() ? 1 : (double) activeLed.size() / active);
    }

    private void onDelta(TopicDelta delta) {
        LocalTopic before = delta.before();
        LocalTopic after = delta.after();
        active += activePartitions(after) - activePartitions(before);
        pending.compute(delta.name(), (name, earlier) -> after);
        if (before != null) {
            int kept = after != null && after.topicId().equals(before.topicId()) && !isHandover(before, after)
                    ? after.partitions()
                    : 0;
            for (int number = kept; number < before.partitions(); number++) {
                MirrorPartition id = new MirrorPartition(mirror.name(), before.name(), before.topicId(), number);
                resign(id);
                shared.lag().leaderless(id, false);
            }
        }
        if (after == null) {
            mirror.meters().removeTopic(delta.name());
            shared.source().forget(delta.name());
        }
    }

    /** What the partitions remember of the source is then out of date. */
    private static boolean isHandover(LocalTopic before, LocalTopic after) {
        return (after.role().trigger() == Trigger.HANDOVER && after.desiredIndex() != before.desiredIndex())
                || (!before.sourceTopicId().equals(Uuid.ZERO_UUID)
                        && !before.sourceTopicId().equals(after.sourceTopicId()));
    }

    private static int activePartitions(LocalTopic topic) {
        return topic != null && topic.role().isFetched() ? topic.partitions() : 0;
    }

    /** Returns false if a partition cannot be loaded yet. */
    private boolean apply(LocalTopic topic) {
        if (topic.role().trigger() == Trigger.RECOVER && topic.desiredIndex() > recoverIndex) {
            // The command's own request to check the cluster id again may not have reached this node.
            recoverIndex = topic.desiredIndex();
            mirror.executor().post(this::recheckSource);
        }
        boolean applied = true;
        for (MirrorPartition id : mirror.partitionsOf(topic)) {
            int electedEpoch = mirror.leadership().electedEpoch(id);
            if (electedEpoch == Leadership.NONE) {
                resign(id);
            } else {
                applied &= lead(id, electedEpoch, topic);
            }
            shared.lag()
                    .leaderless(
                            id, topic.role().isMirrored() && mirror.leadership().leader(id) == Leadership.NONE);
        }
        return applied;
    }

    private void resign(MirrorPartition id) {
        activeLed.remove(id);
        loading.remove(id);
        partitions.find(id).ifPresent(this::drop);
    }

    private boolean lead(MirrorPartition id, int electedEpoch, LocalTopic topic) {
        if (topic.role().isFetched()) {
            activeLed.add(id);
        } else {
            activeLed.remove(id);
        }
        partitions.find(id).filter(part -> part.electedEpoch() != electedEpoch).ifPresent(this::drop);
        if (partitions.find(id).isPresent()) {
            partitions.find(id).get().reconcile(topic);
        } else if (!mirror.leadership().settled(id)) {
            return false;
        } else if (!Integer.valueOf(electedEpoch).equals(loading.put(id, electedEpoch))) {
            load(id, electedEpoch);
        }
        return true;
    }

    private void load(MirrorPartition id, int electedEpoch) {
        if (!closed && loading.getOrDefault(id, Leadership.NONE) == electedEpoch) {
            mirror.whenDone(mirror.journal().load(id), loaded -> onLoaded(id, electedEpoch), failure -> {
                loadFailure = Texts.reason(failure);
                mirror.executor().after(LOAD_RETRY_MS, () -> load(id, electedEpoch));
            });
        }
    }

    private void onLoaded(MirrorPartition id, int electedEpoch) {
        LocalTopic topic = mirror.cluster().topic(id.topic()).orElse(null);
        if (closed
                || !loading.remove(id, electedEpoch)
                || topic == null
                || !topic.topicId().equals(id.topicId())) {
            return;
        }
        loadFailure = null;
        PartitionLifecycle part = new PartitionLifecycle(
                mirror,
                shared,
                id,
                electedEpoch,
                topic.sourceTopicId(),
                mirror.journal().state(id).orElse(null));
        partitions.add(part);
        part.reconcile(topic);
        if (part.phase() == Phase.MIRRORING) {
            shared.events().mirroringStarted(); // a sync may have missed the partition during the election
        }
    }

    /** What keeps this node from mirroring. */
    private List<Notice> notes() {
        List<Notice> notes = new ArrayList<>();
        if ((!shared.source().isReachable() && !mirror.isFrozen())
                || shared.source().isWrongCluster()) {
            notes.add(shared.source().state());
        }
        if (loadFailure != null && !loading.isEmpty()) {
            notes.add(StatusCode.MIRROR_NOTE.of("reason", "partition states cannot be loaded: " + loadFailure));
        }
        return notes;
    }

    private void drop(PartitionLifecycle part) {
        partitions.remove(part);
        part.close();
        shared.fetchers().remove(part.fetch());
        shared.lag().remove(part);
    }

    private void onReleased(String topic) {
        if (partitions.of(topic).stream().allMatch(PartitionLifecycle::isWritable)) {
            shared.events().writable(topic);
        }
    }

    public void configured() {
        shared.fetchers().configured();
    }

    /** The cluster is no longer frozen. */
    public void onTakeOver() {
        partitions.all().forEach(PartitionLifecycle::onTakeOver);
    }

    /** The source's address now belongs to another cluster. */
    public void onWrongCluster() {
        for (PartitionLifecycle part : partitions.all()) {
            if (part.phase() != Phase.STOPPED) {
                part.failed(Failure.permanent(shared.source().wrongCluster()));
            }
        }
    }

    @Override
    public CompletionStage<StatusSnapshot> statuses(List<String> topics) {
        Map<String, List<PartitionStatus>> byTopic = new TreeMap<>();
        return mirror.flow()
                .inSlices(
                        topics,
                        topic -> byTopic.put(
                                topic,
                                partitions.of(topic).stream()
                                        .map(PartitionLifecycle::status)
                                        .toList()))
                .thenApply(read -> new StatusSnapshot(byTopic, notes()));
    }

    @Override
    public CompletionStage<List<LogStatus>> logStatuses(List<MirrorPartition> ids) {
        return CompletableFuture.completedFuture(ids.stream()
                .map(id ->
                        partitions.find(id).map(PartitionLifecycle::logStatus).orElseGet(() -> LogStatus.unknown(id)))
                .toList());
    }

    @Override
    public CompletionStage<List<ForwardStatus>> forwardStatuses(List<MirrorPartition> ids) {
        return CompletableFuture.completedFuture(forwards.statuses(ids));
    }

    @Override
    public CompletionStage<Map<String, Set<Long>>> transactionalProducers(List<MirrorPartition> ids) {
        Map<String, Set<Long>> byTopic = new TreeMap<>();
        return mirror.flow()
                .each(
                        ids,
                        REPORTS_IN_FLIGHT,
                        id -> mirror.flow()
                                .on(mirror.local().transactionalProducers(id))
                                .thenApply(producers -> byTopic.computeIfAbsent(id.topic(), topic -> new TreeSet<>())
                                        .addAll(producers)))
                .thenApply(all -> byTopic);
    }

    @Override
    public CompletionStage<Void> flush(List<String> topics) {
        return CompletableFuture.allOf(topics.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .flatMap(topic -> mirror.partitionsOf(topic).stream())
                .map(id -> mirror.local().flushReplica(id).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new));
    }

    public void forward(List<ClientWrite> writes) {
        writes.forEach(forwards::write);
    }

    @Override
    public CompletionStage<Long> clockMs() {
        return CompletableFuture.completedFuture(mirror.executor().nowMs());
    }

    @Override
    public CompletionStage<Void> applyDesiredStates() {
        return Stages.after(this::reconcile);
    }

    @Override
    public CompletionStage<Void> recheckSource() {
        SourceCluster source = shared.source();
        return source.isWrongCluster() && !closed ? source.recheckClusterId() : CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Void> sourceRefreshed() {
        return Stages.after(shared.fetchers()::onMetadataRefreshed);
    }

    @Override
    public CompletionStage<Void> fail(String topic, int firstPartition, Notice reason) {
        for (PartitionLifecycle part : partitions.of(topic)) {
            boolean alreadyFailed = part.phase() == Phase.FAILED
                    && part.state().retryAttempt() < 0
                    && !SourceLoss.supersedes(reason, part.state());
            if (part.id().partition() >= firstPartition && part.phase() != Phase.STOPPED && !alreadyFailed) {
                part.failed(Failure.permanent(reason));
                // The source may no longer have what a power loss would take. A disk that fails takes the log offline.
                mirror.local().force(part.id());
            }
        }
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Void> recordRecreation(String topic, Uuid newId) {
        partitions.of(topic).forEach(part -> shared.fetchers().recordRecreation(part.fetch(), newId));
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Map<String, String>> compareTails(List<MirrorPartition> ids) {
        List<PartitionFetch> parts = ids.stream()
                .flatMap(id -> partitions.find(id).stream())
                .map(PartitionLifecycle::fetch)
                .toList();
        if (parts.size() < ids.size()) {
            throw new Refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "the partition leaders are changing; retry");
        }
        return shared.fetchers().compareTails(parts);
    }

    @Override
    public CompletionStage<Map<String, LogMatch>> matchLogs(List<MirrorPartition> ids) {
        return matcher.match(ids);
    }

    @Override
    public CompletionStage<RemovalCount> countRemovals(
            Map<MirrorPartition, Long> sourceStarts, Map<String, String> configs) {
        RemovalCounter counter = new RemovalCounter(configs, mirror.executor().nowMs());
        return readLogs(sourceStarts, counter::count)
                .thenApply(counts -> counts.values().stream().reduce(RemovalCount.NONE, RemovalCount::plus));
    }

    @Override
    public CompletionStage<Map<MirrorPartition, RemovalReach>> reachOfRemovals(
            Map<MirrorPartition, Long> sourceStarts, Map<String, String> configs) {
        return readLogs(
                sourceStarts, new RemovalCounter(configs, mirror.executor().nowMs())::reach);
    }

    /** Reads one log after the other on a reader thread. */
    private <T> CompletableFuture<Map<MirrorPartition, T>> readLogs(
            Map<MirrorPartition, Long> offsets, BiFunction<LocalPushes.LeaderLog, Long, T> read) {
        boolean local = offsets.keySet().stream()
                .flatMap(id -> mirror.local().log(id).stream())
                .allMatch(log -> log.view().isLocalFrom(0));
        return CompletableFuture.supplyAsync(
                () -> {
                    Map<MirrorPartition, T> results = new LinkedHashMap<>();
                    offsets.forEach((id, offset) -> results.put(
                            id,
                            read.apply(
                                    mirror.local()
                                            .log(id)
                                            .orElseThrow(() -> new Refused(
                                                    Errors.NOT_LEADER_OR_FOLLOWER.code(),
                                                    "the log of " + id + " is not open")),
                                    offset)));
                    return results;
                },
                local ? mirror.pushes().readers() : mirror.pushes().bucketReaders());
    }

    @Override
    public CompletionStage<List<KeptLog>> keepLogs(
            Map<MirrorPartition, Removal.Extent> offsets, KeptRange.Purpose purpose) {
        return mirror.flow().each(offsets.keySet(), KEPT_LOGS_AT_ONCE, id -> {
            LocalPartitions.Position log = mirror.local()
                    .position(id)
                    .orElseThrow(() -> new LocalCluster.Refused(
                            Errors.NOT_LEADER_OR_FOLLOWER.code(),
                            "the log of " + id + " is offline, or its leader is changing"));
            return mirror.local()
                    .salvage(
                            id,
                            purpose,
                            Math.max(offsets.get(id).startOffset(), log.startOffset()),
                            Math.min(offsets.get(id).endOffset(), log.endOffset()))
                    .thenApply(
                            kept -> new KeptLog(id.partition(), log.endOffset(), log.leaderEpoch(), kept.orElse(null)));
        });
    }

    @Override
    public CompletionStage<Void> deleteAccepted(Map<MirrorPartition, Long> endOffsets) {
        return Tasks.all(endOffsets.entrySet().stream()
                        .map(each -> mirror.local()
                                .remove(each.getKey(), Removal.below(each.getValue(), Removal.Reason.ACCEPTED))
                                .toCompletableFuture())
                        .toList())
                .thenAccept(removed -> {});
    }

    /** Reads the source's metadata and the stored positions first, because the topic need not be in a mirror. */
    @Override
    public CompletionStage<TruncationPreview> previewTruncation(
            Topic topic, List<MirrorPartition> ids, Set<Flag> permits, List<KnownCommon.Memory> sourceMemory) {
        List<Integer> numbers = ids.stream().map(MirrorPartition::partition).toList();
        return Stages.branch(
                shared.source()
                        .sharedMetadata(List.of(topic.name()))
                        .thenCompose(metadata -> mirror.flow().each(ids, Integer.MAX_VALUE, mirror.journal()::load)),
                loaded -> shared.alignment().preview(topic, numbers, permits, sourceMemory),
                failure -> completedFuture(
                        TruncationPreview.failed("the logs cannot be compared: " + Texts.reason(failure))));
    }

    @Override
    public CompletionStage<List<StopReport>> stopReports(Topic topic) {
        return mirror.flow()
                .each(
                        partitions.of(topic.name()),
                        REPORTS_IN_FLIGHT,
                        part -> positions.report(part, part.beforeStop(), topic.desiredIndex()));
    }

    @Override
    public CompletionStage<Set<PartitionName>> commit(String group, List<FencedOffset> offsets) {
        return commits.commit(group, offsets);
    }

    @Override
    public CompletionStage<Map<MirrorPartition, LogScan>> scan(List<Scan> scans) {
        return cutLogs.scan(scans);
    }

    @Override
    public CompletionStage<Map<MirrorPartition, CutPlan>> planCut(Map<MirrorPartition, PartitionCut> cuts) {
        return cutLogs.plan(cuts);
    }

    @Override
    public CompletionStage<Void> hold(Map<Uuid, List<CutHold>> holds) {
        mirror.cluster().configs().hold(mirror.name(), holds);
        return Stages.after(shared.fetchers()::followLogStarts);
    }

    /** Stops fetching. Stored states are unchanged, and appends in flight still complete. */
    public void close() {
        closed = true;
        forwards.close();
        shared.lag().close();
        partitions.all().forEach(PartitionLifecycle::close);
        shared.fetchers().close();
        shared.stops().close();
        shared.log().flush();
    }
}
