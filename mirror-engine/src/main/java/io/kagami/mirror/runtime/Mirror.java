package io.kagami.mirror.runtime;

import io.kagami.mirror.EngineOptions;
import io.kagami.mirror.MirrorConfig;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.coordinator.MirrorCommands;
import io.kagami.mirror.coordinator.MirrorCoordinator;
import io.kagami.mirror.fetch.FlightBudget;
import io.kagami.mirror.leader.MirrorLeader;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.LeaderEvents;
import io.kagami.mirror.status.PartitionLeaders;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.sync.ConfigSync;
import io.kagami.mirror.sync.RetentionGuard;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.client.ClusterClient;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Builds the components of one mirror and routes events between them. Used on the mirror's loop only. */
final class Mirror implements LeaderEvents {
    private static final long JOURNAL_RETRY_MS = 1000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final MirrorLeader leader;
    private final Syncs syncs;
    private final MirrorCoordinator coordinator;
    private boolean started;
    private boolean closed;

    /**
     * @param pinned the source's cluster id, or null before the first contact
     * @param routing given this broker's leader, returns the way to the leaders of all partitions; on one node it is the identity
     */
    Mirror(
            MirrorContext mirror,
            FlightBudget budget,
            ClusterClient client,
            String pinned,
            UnaryOperator<PartitionLeaders> routing) {
        this.mirror = mirror;
        this.source = new SourceCluster(mirror, client, pinned, clusterId -> leader().onWrongCluster());
        ConfigSync configs = new ConfigSync(mirror, source);
        this.leader = new MirrorLeader(mirror, source, budget, new RetentionGuard(mirror, configs), this);
        PartitionLeaders leaders = routing.apply(leader);
        this.syncs = new Syncs(mirror, source, leaders, configs);
        this.coordinator = new MirrorCoordinator(mirror, source, leaders, syncs);
    }

    /** Starts the components as soon as the journal is loaded. */
    void begin() {
        mirror.onLoop(mirror.journal().loaded(), loaded -> start(), failure -> mirror.executor()
                .after(JOURNAL_RETRY_MS, this::begin));
    }

    private void start() {
        if (!closed) {
            started = true;
            leader.begin();
            coordinator.begin();
            syncs.begin();
        }
    }

    /** The destination's metadata has changed. */
    void reconcile() {
        leader.reconcile();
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
        if (started) {
            syncs.configured();
            coordinator.configured();
        }
    }

    SourceCluster source() {
        return source;
    }

    MirrorLeader leader() {
        return leader;
    }

    Syncs syncs() {
        return syncs;
    }

    MirrorCoordinator coordinator() {
        return coordinator;
    }

    MirrorCommands commands() {
        return coordinator.commands();
    }

    @Override
    public void mirroringStarted() {
        syncs.mirroring();
    }

    @Override
    public void topicUnknown(String topic) {
        coordinator.onTopicUnknown(topic);
    }

    @Override
    public void beforeWritable(PartitionStatus partition, long mirroredEnd, Runnable proceed) {
        syncs.clampOffsets(partition, mirroredEnd, proceed);
    }

    @Override
    public void writable(String topic) {
        coordinator.onWritable(topic);
    }

    void close() {
        closed = true;
        coordinator.close();
        syncs.close();
        leader.close();
        source.close();
        mirror.meters().close();
    }
}
