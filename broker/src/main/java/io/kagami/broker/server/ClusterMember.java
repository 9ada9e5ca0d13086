package io.kagami.broker.server;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.ClusterConfig;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.Registration.Endpoint;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.broker.network.peer.ClusterNetwork;
import io.kagami.broker.partition.DirectoryEvidence;
import io.kagami.broker.partition.LocalNode;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.core.Watermarks;
import io.kagami.broker.partition.replication.DirectoryAuditLoop;
import io.kagami.broker.partition.replication.ReplicationFiles;
import io.kagami.broker.partition.replication.ReplicationLoop;
import io.kagami.broker.partition.replication.ReplicationThrottle;
import io.kagami.broker.partition.replication.StampFile;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.disk.DiskWatch;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.disk.WatchedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** A broker's registration and replication, from before its logs are opened until after they are closed. */
public final class ClusterMember implements AutoCloseable {
    /** A crashed predecessor's session ends within one timeout, or within two if the controller changes meanwhile. */
    private static final int SESSIONS_TO_WAIT = 3;

    private final RaftCluster cluster;
    private final LongSupplier nowMs;
    private final ReplicationFiles files;
    private final ReplicationLoop loop;
    private final ReplicationThrottle leaderThrottle;
    private final ReplicationThrottle followerThrottle;
    private final boolean servesConsumers;
    private final boolean flushesUnreplicated;
    private final AtomicBoolean checkpointDue = new AtomicBoolean(true);
    private long checkpointIndex;
    private long brokerEpoch;
    private volatile Map<PartitionId, Watermarks> watermarksAtStart = Map.of();

    /** Starts the controller's timers, and touches no log directory. */
    public ClusterMember(
            BrokerConfig config,
            DynamicBrokerConfig live,
            RaftCluster cluster,
            ClusterNetwork network,
            LongSupplier nowMs,
            BiConsumer<String, Throwable> fatal)
            throws IOException {
        // Only a single node may run without a controller listener.
        if (!cluster.image().brokers().singleNode()) {
            ControllerLink.requireListener(network);
        }
        this.cluster = cluster;
        this.nowMs = nowMs;
        this.servesConsumers =
                config.rackAwareReplicaSelector() && config.cluster().rack() != null;
        this.flushesUnreplicated = Boolean.parseBoolean(BrokerKey.FLUSH_UNREPLICATED.valueIn(config));
        this.files = new ReplicationFiles(config.metadataDir());
        this.leaderThrottle = new ReplicationThrottle(
                "leader.replication.throttled.replicas", config.nodeId(), cluster::image, nowMs);
        this.followerThrottle = new ReplicationThrottle(
                "follower.replication.throttled.replicas", config.nodeId(), cluster::image, nowMs);
        live.follow(now -> {
            leaderThrottle.bytesPerSecond(live.leaderBytesPerSecond());
            followerThrottle.bytesPerSecond(live.followerBytesPerSecond());
        });
        this.loop = new ReplicationLoop(cluster, config.cluster(), network, nowMs, fatal);
    }

    /** Checks that the log directories are this node's, and blocks until it is registered. */
    public void register(BrokerConfig config, Map<String, Endpoint> endpoints) throws IOException {
        StampFile stamps = new StampFile(new FileDisk(), cluster.image().clusterId(), config.nodeId());
        stamps.refuseForeign(config.logDirs());
        stamps.refuseRemovedByRecovery(config.logDirs(), cluster.image());
        ClusterConfig settings = config.cluster();
        Registration node = new Registration(
                config.nodeId(),
                cluster.directoryId(),
                settings.broker(),
                endpoints,
                settings.rack(),
                settings.minIsr(),
                settings.uncleanElection(),
                Registration.VERSION);
        brokerEpoch = cluster.register(node, files.cleanEpoch(), (long) SESSIONS_TO_WAIT * settings.sessionTimeoutMs());
        loop.registered(brokerEpoch);
        watermarksAtStart = files.watermarks(cluster.image());
    }

    public DirectoryAuditLoop auditOf(LogDirectory logs, DiskWatch watch, BiConsumer<String, Throwable> fatal) {
        StampFile stamps = new StampFile(
                new WatchedDisk(new FileDisk(), watch), cluster.image().clusterId(), cluster.nodeId());
        return new DirectoryAuditLoop(cluster, brokerEpoch, logs, stamps, fatal);
    }

    public LocalNode localNode(DirectoryEvidence evidence) {
        return new LocalNode(cluster.nodeId(), nowMs, watermarksAtStart, evidence, checkpointDue, flushesUnreplicated);
    }

    /** The id of the log's topic, if the node had a replica of that topic when it last ran, and not only of an earlier one with the same name. */
    public Optional<UUID> hostedTopicId(LogName name) {
        return Optional.ofNullable(cluster.image().topics().get(name.topic()))
                .filter(topic -> watermarksAtStart.containsKey(new PartitionId(topic.id(), name.partition())))
                .map(topic -> Uuids.toJava(topic.id()));
    }

    /** The coordinators read their logs at the start, and only the start removes a log that the node no longer hosts. */
    public boolean mayOpenLater(LogName name) {
        return !OwnTopics.holdsState(name.topic())
                && hostedTopicId(name)
                        .flatMap(id -> cluster.image().partition(new PartitionId(Uuids.toKafka(id), name.partition())))
                        .filter(partition -> partition.hostedBy(cluster.nodeId()))
                        .isPresent();
    }

    public void scrub(FileCheck check) {
        files.scrub(check);
    }

    ReplicationThrottle leaderThrottle() {
        return leaderThrottle;
    }

    /** Starts to replicate, and blocks until the node is unfenced. */
    public void serve(PartitionTable partitions, BooleanSupplier diskHangs) {
        loop.serve(partitions, followerThrottle, servesConsumers, diskHangs).join();
    }

    /** Does not visit the replicas of an idle node. */
    public synchronized void checkpoint(PartitionTable partitions) {
        long index = cluster.image().index();
        if (!checkpointDue.getAndSet(false) && index == checkpointIndex) {
            return;
        }
        checkpointIndex = index;
        try {
            files.checkpoint(index, partitions.replicas());
        } catch (IOException e) {
            checkpointDue.set(true);
            throw new UncheckedIOException(e);
        }
    }

    public void handOver() {
        loop.handOver();
    }

    /** To be called only if every log was flushed and closed. */
    public void markCleanShutdown() throws IOException {
        // Only elections use the mark, and a single node has none.
        if (!cluster.applied().brokers().singleNode()) {
            files.markCleanShutdown(brokerEpoch);
        }
    }

    @Override
    public void close() {
        loop.close();
    }
}
