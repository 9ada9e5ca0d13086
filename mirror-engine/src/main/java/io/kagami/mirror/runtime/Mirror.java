package io.kagami.mirror.runtime;

import io.kagami.mirror.EngineOptions;
import io.kagami.mirror.MirrorConfig;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.coordinator.MirrorCommands;
import io.kagami.mirror.coordinator.MirrorCoordinator;
import io.kagami.mirror.fetch.FlightBudget;
import io.kagami.mirror.leader.MirrorLeader;
import io.kagami.mirror.leader.SourceRefresh;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.RangeReader;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.MirrorPeer;
import io.kagami.mirror.status.PartitionLeaders;
import io.kagami.mirror.sync.ConfigSync;
import io.kagami.mirror.sync.RetentionGuard;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.client.ClusterClient;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Builds the components of one mirror on this node, and gives them their roles. Used on the mirror's loop only. */
final class Mirror {
    private static final long JOURNAL_RETRY_MS = 1000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final ConfigSync configs;
    private final MirrorLeader leader;
    private final SourceRefresh refresh;
    private final LocalPeer peer;
    private final RangeReader ranges;
    private final MirrorPeer.Directory peers;
    private final CoordinatorLink link;
    private final UnaryOperator<PartitionLeaders> routing;
    /** Null unless this node is the mirror's coordinator. */
    private Coordination coordination;

    private boolean started;
    private boolean closed;

    /**
     * @param pinned the source's cluster id, or null before the first contact
     * @param others this mirror on the other nodes
     * @param routing wraps the coordinator's way to the partition leaders
     */
    Mirror(
            MirrorContext mirror,
            FlightBudget budget,
            ClusterClient client,
            String pinned,
            MirrorPeer.Directory others,
            UnaryOperator<PartitionLeaders> routing) {
        this.mirror = mirror;
        this.routing = routing;
        this.source = new SourceCluster(mirror, client, pinned, clusterId -> leader().onWrongCluster());
        this.configs = new ConfigSync(mirror, source);
        this.ranges = new RangeReader(mirror, source);
        this.peers = (node, name, timeoutMs) ->
                node == mirror.leadership().self() ? peer() : others.on(node, name, timeoutMs);
        this.link = new CoordinatorLink(mirror, peers);
        RoutedEvents events = new RoutedEvents(mirror, link, () -> coordination, configs::soon);
        this.leader = new MirrorLeader(mirror, source, budget, new RetentionGuard(mirror, configs), events);
        this.refresh = new SourceRefresh(mirror, source, leader::sourceRefreshed);
        this.peer = new LocalPeer(mirror, leader, () -> coordination);
        followCoordinatorTerm();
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
        // A term ends when a single node becomes a cluster.
        boolean alone = mirror.leadership().singleNode();
        coordination = new Coordination(
                term,
                mirror,
                source,
                configs,
                scoped -> routing.apply(alone ? leader : new RoutedLeaders(scoped, peers, leader)));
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
            source.reconnect(client.get(), config.expectedClusterId());
        }
        configured();
    }

    /** Applies new broker-wide settings. */
    void configure(EngineOptions options) {
        if (!closed) {
            mirror.settings().change(options);
            configured();
        }
    }

    private void configured() {
        leader.configured();
        if (coordination != null && coordination.isRunning()) {
            coordination.syncs().configured();
            coordination.coordinator().configured();
        } else if (started) {
            configs.soon();
            refresh.run();
        }
    }

    SourceCluster source() {
        return source;
    }

    MirrorLeader leader() {
        return leader;
    }

    /** Thread-safe. */
    LocalPeer peer() {
        return peer;
    }

    /** Thread-safe. */
    CoordinatorLink link() {
        return link;
    }

    /** Reads batches of a mirror topic from the source. Thread-safe. */
    CompletionStage<RangeReader.Batches> readSource(String topic, int partition, long offset, int bytes) {
        return peer.serve(result -> ranges.read(SourceKey.of(ownTopic(topic), partition), offset, bytes, result));
    }

    /** Whether compaction may have removed records of a mirror topic on either cluster. Thread-safe. */
    CompletionStage<Boolean> isCompacted(String topic) {
        return peer.serve(result -> result.complete(mirror.compacted(topic)
                || configs.sourceConfigs()
                        .last(topic)
                        .filter(onSource -> onSource.values()
                                .getOrDefault("cleanup.policy", "")
                                .contains("compact"))
                        .isPresent()));
    }

    private LocalTopic ownTopic(String name) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> mirror.name().equals(topic.mirror()))
                .orElseThrow(() -> new Refused(
                        MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR.code(),
                        "the topic does not belong to mirror " + mirror.name()));
    }

    /** This and the next two need a node that is the coordinator. */
    Syncs syncs() {
        return coordination.syncs();
    }

    MirrorCoordinator coordinator() {
        return coordination.coordinator();
    }

    MirrorCommands commands() {
        return coordinator().commands();
    }

    void close() {
        closed = true;
        link.close();
        peer.close();
        if (coordination != null) {
            coordination.close();
        }
        configs.close();
        refresh.enable(false);
        leader.close();
        ranges.close();
        source.close();
        mirror.meters().close();
    }
}
