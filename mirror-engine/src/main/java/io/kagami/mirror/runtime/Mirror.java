package io.kagami.mirror.runtime;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.config.EngineOptions;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.copy.fetch.FlightBudget;
import io.kagami.mirror.copy.leader.DeletionReview;
import io.kagami.mirror.peer.CoordinatorCalls;
import io.kagami.mirror.peer.CoordinatorLink;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.LeaderEvents;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.leader.PushLeader;
import io.kagami.mirror.runtime.leader.MirrorLeader;
import io.kagami.mirror.runtime.leader.SourceRefresh;
import io.kagami.mirror.source.RangeReader;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.source.SourceProbe;
import io.kagami.mirror.sync.configs.ConfigSync;
import io.kagami.mirror.sync.configs.RetentionGuard;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.client.ClusterClient;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/** Builds the components of one mirror on this node, and gives them their roles. Used on the mirror's loop only. */
final class Mirror implements MirrorPeers {
    private static final long JOURNAL_RETRY_MS = 1000;

    private final LeaderContext mirror;
    private final SourceCluster source;
    private final SourceProbe probe;
    private final ConfigSync configs;
    private final MirrorLeader leader;
    private final PushLeader pushes;
    private final SourceRefresh refresh;
    private final LoopCalls calls;
    private final Map<Class<?>, Object> views;
    private final RangeReader ranges;
    private final RangeReader targetRanges;
    private final MirrorPeers others;
    private final CoordinatorLink link;
    private final LeaderEvents events;
    /** Null unless this node is the mirror's coordinator. */
    private Coordination coordination;

    private boolean started;
    private boolean closed;

    /**
     * @param pinned the source's cluster id, or null before the first contact
     * @param others this mirror on the other nodes
     */
    Mirror(LeaderContext mirror, FlightBudget budget, ClusterClient client, String pinned, MirrorPeers others) {
        this.mirror = mirror;
        this.others = others;
        this.source = new SourceCluster(mirror, client, pinned, clusterId -> onWrongCluster());
        this.probe = new SourceProbe(mirror.executor(), source);
        PartitionLeaders leaders = new PartitionLeaders(mirror, this);
        source.identity().compareLogsWith(leaders::matchLogs);
        this.configs = new ConfigSync(mirror, source, leaders);
        this.ranges = RangeReader.ofSource(mirror, source);
        this.link = new CoordinatorLink(mirror, this);
        this.events = new LeaderEvents(mirror, link, this::onMirroring);
        this.leader = new MirrorLeader(
                mirror,
                source,
                budget,
                new RetentionGuard(mirror, source, configs),
                new DeletionReview(mirror, source, configs.sourceConfigs(), configs::holdStart),
                events);
        this.targetRanges = RangeReader.ofTarget(mirror, source.asTarget());
        this.pushes = new PushLeader(mirror, source.asTarget(), budget, targetRanges);
        this.calls = new LoopCalls(mirror.executor());
        this.views = Map.of(
                LeaderCalls.class,
                calls.view(LeaderCalls.class, response -> leader),
                PushCalls.class,
                calls.view(PushCalls.class, response -> pushes),
                CoordinatorCalls.class,
                calls.view(CoordinatorCalls.class, this::coordinatorFor));
        this.refresh = new SourceRefresh(mirror, source, view(LeaderCalls.class)::sourceRefreshed);
        followCoordinatorTerm();
    }

    @Override
    public <T> T on(int node, Class<T> api, String name, long timeoutMs) {
        return node == mirror.leadership().self() && name.equals(mirror.name())
                ? view(api)
                : others.on(node, api, name, timeoutMs);
    }

    /** The {@link LeaderCalls}, {@link PushCalls} or {@link CoordinatorCalls} of this node. Thread-safe. */
    <T> T view(Class<T> api) {
        return api.cast(views.get(api));
    }

    private CoordinatorCalls coordinatorFor(CompletableFuture<?> response) {
        if (coordination == null) {
            throw new Refused(
                    Errors.NOT_COORDINATOR.code(),
                    "node " + mirror.leadership().self() + " is not the mirror's coordinator");
        }
        return coordination.admit(response);
    }

    private boolean isCoordinator() {
        return coordination != null && coordination.isRunning();
    }

    private void onWrongCluster() {
        leader.onWrongCluster();
    }

    /** The coordinator reads the source's configs in its own syncs. */
    private void onMirroring() {
        if (!isCoordinator()) {
            configs.soon();
        }
    }

    /** Returns whether a new term has begun. */
    private boolean followCoordinatorTerm() {
        int term = mirror.leadership().coordinatorTerm(mirror.name());
        if (coordination != null && coordination.term() != term) {
            coordination.close();
            coordination = null;
        }
        if (coordination != null || term == Leadership.NONE) {
            return false;
        }
        coordination = new Coordination(term, mirror, source, configs, this);
        return true;
    }

    /** Starts the components as soon as the journal is loaded. */
    void begin() {
        mirror.whenDone(mirror.journal().loaded(), loaded -> start(), failure -> mirror.executor()
                .after(JOURNAL_RETRY_MS, this::begin));
    }

    private void start() {
        if (closed) {
            return;
        }
        started = true;
        followCoordinatorTerm();
        leader.begin();
        pushes.reconcile();
        if (coordination != null) {
            coordination.begin();
        } else {
            configs.soon();
        }
        refresh.enable(coordination == null);
    }

    /** The destination's metadata has changed. */
    void reconcile() {
        if (started && !closed) {
            if (followCoordinatorTerm()) {
                coordination.begin();
            }
            refresh.enable(coordination == null);
            leader.reconcile();
            pushes.reconcile();
            if (isCoordinator()) {
                coordination.coordinator().onMetadata();
            }
        }
    }

    /**
     * Applies a new mirror configuration. States and logs are unchanged.
     *
     * @param client creates a client for the new configuration, if connection settings have changed
     */
    void configure(MirrorConfig config, Supplier<ClusterClient> client) {
        if (closed) {
            return;
        }
        MirrorConfig before = mirror.config();
        mirror.settings().change(config);
        if (!config.sameConnectionSettings(before)) {
            source.reconnect(client, config.expectedClusterId());
        }
        configured();
    }

    /** See {@link io.kagami.mirror.MirrorSpec#transactional}. */
    void onTransactional(boolean transactional) {
        if (!closed) {
            mirror.settings().setTransactional(transactional);
            configured();
        }
    }

    /** Applies new broker-wide settings, which include the take-over of a frozen cluster. */
    void configure(EngineOptions options, Function<MirrorConfig, ClusterClient> client) {
        if (!closed) {
            if (mirror.isFrozen() && mirror.cluster().frozenAt().isEmpty()) {
                mirror.settings().setFrozenAt(null);
                source.reconnect(() -> client.apply(mirror.config()), null);
                leader.onTakeOver();
            }
            mirror.settings().change(options);
            configured();
        }
    }

    private void configured() {
        leader.configured();
        if (isCoordinator()) {
            coordination.coordinator().configured();
        } else if (started) {
            configs.soon();
            refresh.run();
        }
    }

    void forward(List<ClientWrite> writes) {
        leader.forward(writes);
    }

    SourceCluster source() {
        return source;
    }

    /** Thread-safe. */
    CoordinatorLink link() {
        return link;
    }

    /** Thread-safe. */
    CompletionStage<Boolean> sourceResponds() {
        return calls.serve(probe::responds);
    }

    /** Reads batches of a mirror topic from the source. Thread-safe. */
    CompletionStage<RangeReader.Batches> readSource(String topic, int partition, long offset, int bytes) {
        return calls.serve(() -> ranges.read(SourceKey.of(ownTopic(topic), partition), offset, bytes)
                .whenComplete((batches, failure) -> {
                    // Closing the mirror has failed the response, so no caller gets these.
                    if (closed && batches != null) {
                        batches.close();
                    }
                }));
    }

    /** See {@link CoordinatorCalls#beforeRepair}. Thread-safe. */
    CompletionStage<Void> beforeRepair(MirrorPartition id) {
        return calls.serve(() -> mirror.keepsCut() ? events.beforeRepair(id) : CompletableFuture.completedFuture(null));
    }

    /** Whether compaction may have removed records of a mirror topic on either cluster. Thread-safe. */
    CompletionStage<Boolean> isCompacted(String topic) {
        return calls.serve(() -> CompletableFuture.completedFuture(mirror.compacted(topic)
                || configs.sourceConfigs()
                        .last(topic)
                        .filter(onSource -> onSource.values()
                                .getOrDefault("cleanup.policy", "")
                                .contains("compact"))
                        .isPresent()));
    }

    /** Before a shutdown: releases the pushed partitions, and stores the lag if this node is the coordinator. Thread-safe. */
    CompletionStage<Void> checkpoint() {
        return calls.serve(() -> pushes.release()
                .thenAcceptBoth(
                        isCoordinator()
                                ? coordination.coordinator().checkpoint()
                                : CompletableFuture.<Void>completedFuture(null),
                        (released, stored) -> {}));
    }

    private LocalTopic ownTopic(String name) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> mirror.name().equals(topic.mirror()))
                .orElseThrow(() -> new Refused(
                        MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR.code(),
                        "the topic does not belong to mirror " + mirror.name()));
    }

    void close() {
        closed = true;
        link.close();
        calls.close();
        if (coordination != null) {
            coordination.close();
        }
        configs.close();
        refresh.enable(false);
        leader.close();
        ranges.close();
        targetRanges.close();
        source.close();
        mirror.meters().close();
    }
}
