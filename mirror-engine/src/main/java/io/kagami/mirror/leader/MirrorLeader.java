package io.kagami.mirror.leader;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.Windows;
import io.kagami.mirror.align.Alignment;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.fetch.FetchPipeline;
import io.kagami.mirror.fetch.FlightBudget;
import io.kagami.mirror.fetch.PartitionFetch;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.LeaderEvents;
import io.kagami.mirror.status.PartitionLeaders;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.StopReport;
import io.kagami.mirror.status.TruncationPreview;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/** The entry point of this package: runs the partitions that this broker leads for one mirror, and serves requests about them. Used on the mirror's loop only. */
public final class MirrorLeader implements PartitionLeaders {
    private static final long RELOAD_AFTER_MS = 1000;
    private static final long LOAD_RETRY_MS = 500;
    private static final int REPORTS_IN_FLIGHT = 1000;

    private final MirrorContext mirror;
    private final PartitionRegistry partitions = new PartitionRegistry();
    private final PartitionLifecycle.Shared shared;
    private final StopPositions positions;
    private final FencedCommits commits;
    /** The partitions whose stored state is being read, with the tenure for which it is. */
    private final Map<MirrorPartition, Integer> loading = new HashMap<>();

    private String loadFailure;
    private long actions;

    /** The metadata index of the newest recover command that this node has seen. */
    private long recoverIndex;

    private boolean started;
    private boolean closed;

    public MirrorLeader(
            MirrorContext mirror,
            SourceCluster source,
            FlightBudget budget,
            RetentionCheck retention,
            LeaderEvents events) {
        this.mirror = mirror;
        this.positions = new StopPositions(mirror, source);
        this.commits = new FencedCommits(mirror, partitions);
        BatchProbe probe = new BatchProbe(mirror, source);
        FetchPipeline fetchers = new FetchPipeline(mirror, source, budget, probe, retention);
        this.shared = new PartitionLifecycle.Shared(
                source,
                fetchers,
                new Alignment(mirror, source, probe, retention),
                new StopRunner(mirror, positions, events),
                new LagMonitor(mirror, source, partitions::all, fetchers::waitsForPriority),
                events,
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
        Map<MirrorPartition, Integer> tenures = new HashMap<>();
        Set<MirrorPartition> leaderless = new HashSet<>();
        int active = 0;
        int activeHere = 0;
        for (LocalTopic topic : mirror.cluster().topicsOf(mirror.name())) {
            if (topic.permits().contains(Permit.RECOVER) && topic.desiredIndex() > recoverIndex) {
                // The command's own request to check the cluster id again may not have reached this node.
                recoverIndex = topic.desiredIndex();
                recheckSource(() -> {});
            }
            for (MirrorPartition id : mirror.partitionsOf(topic)) {
                int tenure = mirror.leadership().tenure(id);
                active += topic.desired() == Desired.MIRRORING ? 1 : 0;
                if (tenure != Leadership.NONE) {
                    activeHere += topic.desired() == Desired.MIRRORING ? 1 : 0;
                    tenures.put(id, tenure);
                    lead(id, tenure, topic);
                } else if (topic.desired() != Desired.STOPPED
                        && mirror.leadership().leader(id) == Leadership.NONE) {
                    leaderless.add(id);
                }
            }
        }
        shared.lag().leaderless(leaderless);
        loading.keySet().retainAll(tenures.keySet());
        partitions.all().stream()
                .filter(part -> !tenures.containsKey(part.id()))
                .toList()
                .forEach(this::drop);
        shared.fetchers().throttleShare(activeHere == 0 ? 1 : (double) activeHere / active);
    }

    private void lead(MirrorPartition id, int tenure, LocalTopic topic) {
        partitions.find(id).filter(part -> part.tenure() != tenure).ifPresent(this::drop);
        if (partitions.find(id).isPresent()) {
            partitions.find(id).get().reconcile(topic);
        } else if (mirror.leadership().settled(id) && !Integer.valueOf(tenure).equals(loading.put(id, tenure))) {
            load(id, tenure);
        }
    }

    private void load(MirrorPartition id, int tenure) {
        if (!closed && loading.getOrDefault(id, Leadership.NONE) == tenure) {
            mirror.whenDone(mirror.journal().load(id), loaded -> onLoaded(id, tenure), failure -> {
                loadFailure = Texts.reason(failure);
                mirror.executor().after(LOAD_RETRY_MS, () -> load(id, tenure));
            });
        }
    }

    private void onLoaded(MirrorPartition id, int tenure) {
        LocalTopic topic = mirror.cluster().topic(id.topic()).orElse(null);
        if (closed
                || !loading.remove(id, tenure)
                || topic == null
                || !topic.topicId().equals(id.topicId())) {
            return;
        }
        loadFailure = null;
        PartitionLifecycle part = new PartitionLifecycle(
                mirror,
                shared,
                id,
                tenure,
                topic.sourceTopicId(),
                mirror.journal().state(id).orElse(null));
        partitions.add(part);
        part.reconcile(topic);
        if (part.phase() == Phase.MIRRORING && !mirror.leadership().singleNode()) {
            shared.events().mirroringStarted(); // a sync may have missed the partition during the election
        }
    }

    /** Whether all these partitions are loaded here. */
    public boolean runs(List<At> wanted) {
        Set<At> loaded = new HashSet<>();
        partitions
                .all()
                .forEach(part -> loaded.add(new At(part.id().topic(), part.id().partition())));
        return loaded.containsAll(wanted);
    }

    /** What keeps this node from mirroring. */
    public List<String> notes() {
        List<String> notes = new ArrayList<>();
        if (!shared.source().isReachable() || shared.source().isWrongCluster()) {
            notes.add(shared.source().status());
        }
        if (loadFailure != null && !loading.isEmpty()) {
            notes.add("partition states cannot be loaded: " + loadFailure);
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

    /** The source's address now belongs to another cluster. */
    public void onWrongCluster() {
        for (PartitionLifecycle part : partitions.all()) {
            if (part.phase() != Phase.STOPPED) {
                part.failed(Failure.permanent(shared.source().wrongClusterText()));
            }
        }
    }

    /** What {@link #statuses} would respond at this moment. */
    public StatusSnapshot snapshot(Collection<String> topics) {
        Map<String, List<PartitionStatus>> byTopic = new HashMap<>();
        for (String topic : topics) {
            byTopic.put(
                    topic,
                    partitions.of(topic).stream()
                            .map(PartitionLifecycle::status)
                            .toList());
        }
        return new StatusSnapshot(byTopic);
    }

    /** Requests are served in order and never within the call, as they would be by another broker. */
    private void serve(Runnable request) {
        mirror.executor().post(() -> {
            if (!closed) {
                request.run();
            }
        });
    }

    @Override
    public void statuses(Collection<String> topics, Consumer<StatusSnapshot> then) {
        serve(() -> then.accept(snapshot(topics)));
    }

    @Override
    public void applyDesiredStates(Runnable then) {
        serve(() -> {
            reconcile();
            then.run();
        });
    }

    @Override
    public void recheckSource(Runnable then) {
        serve(() -> {
            if (shared.source().isWrongCluster()) {
                shared.source().recheckClusterId(then, failure -> then.run());
            } else {
                then.run();
            }
        });
    }

    @Override
    public void sourceRefreshed() {
        serve(shared.fetchers()::onMetadataRefreshed);
    }

    @Override
    public void fail(String topic, int firstPartition, String reason) {
        serve(() -> {
            for (PartitionLifecycle part : partitions.of(topic)) {
                boolean alreadyFailed =
                        part.phase() == Phase.FAILED && part.state().retryAttempt() < 0;
                if (part.id().partition() >= firstPartition && part.phase() != Phase.STOPPED && !alreadyFailed) {
                    part.failed(Failure.permanent(reason));
                }
            }
        });
    }

    @Override
    public void recordRecreation(String topic, Uuid newId) {
        serve(() -> partitions.of(topic).forEach(part -> shared.fetchers().recordRecreation(part.fetch(), newId)));
    }

    @Override
    public void compareTails(Collection<String> topics, Consumer<Map<String, String>> then) {
        serve(() -> {
            Map<String, String> reasons = new HashMap<>();
            List<PartitionFetch> parts = topics.stream()
                    .flatMap(topic -> partitions.of(topic).stream())
                    .map(PartitionLifecycle::fetch)
                    .toList();
            shared.fetchers()
                    .compareTails(
                            parts,
                            (part, reason) -> reasons.put(
                                    part.id().topic(), "partition " + part.id().partition() + ": " + reason),
                            () -> then.accept(Map.copyOf(reasons)));
        });
    }

    @Override
    public void previewTruncation(
            LocalTopic topic,
            Set<Permit> permits,
            List<KnownCommon.Memory> sourceMemory,
            Consumer<TruncationPreview> then) {
        previewTruncation(topic, IntStream.range(0, topic.partitions()).boxed().toList(), permits, sourceMemory, then);
    }

    /** For some partitions of the topic, at least one. Their stored positions are read first, because the topic need not be in a mirror. */
    public void previewTruncation(
            LocalTopic topic,
            List<Integer> numbers,
            Set<Permit> permits,
            List<KnownCommon.Memory> sourceMemory,
            Consumer<TruncationPreview> then) {
        Consumer<Throwable> failed = failure ->
                then.accept(TruncationPreview.failed("the logs cannot be compared: " + Texts.reason(failure)));
        Runnable compare = () -> mirror.whenDone(
                CompletableFuture.allOf(numbers.stream()
                        .map(number -> new MirrorPartition(mirror.name(), topic.name(), topic.topicId(), number))
                        .map(id -> mirror.journal().load(id).toCompletableFuture())
                        .toArray(CompletableFuture<?>[]::new)),
                loaded -> shared.alignment().preview(topic, numbers, permits, sourceMemory, then),
                failed);
        serve(() -> {
            if (mirror.leadership().singleNode()) {
                compare.run();
            } else {
                shared.source().metadata(List.of(topic.name()), metadata -> compare.run(), failed);
            }
        });
    }

    @Override
    public void stopReports(LocalTopic topic, Consumer<List<StopReport>> then) {
        List<StopReport> reports = new ArrayList<>();
        serve(() -> Windows.run(
                List.copyOf(partitions.of(topic.name())),
                REPORTS_IN_FLIGHT,
                (part, next) -> positions.report(part, topic.desiredIndex(), report -> {
                    reports.add(report);
                    next.run();
                }),
                () -> then.accept(List.copyOf(reports))));
    }

    @Override
    public void commit(
            String group, List<FencedOffset> offsets, Consumer<Set<At>> applied, Consumer<Throwable> failed) {
        serve(() -> mirror.onLoop(commits.commit(group, offsets), applied, failed));
    }

    /** Stops fetching. Stored states are unchanged, and appends in flight still complete. */
    public void close() {
        closed = true;
        shared.lag().close();
        partitions.all().forEach(PartitionLifecycle::close);
        shared.fetchers().close();
        shared.stops().close();
    }
}
