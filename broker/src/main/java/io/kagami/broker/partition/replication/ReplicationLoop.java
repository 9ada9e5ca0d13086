package io.kagami.broker.partition.replication;

import io.kagami.broker.config.ClusterConfig;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerFenced;
import io.kagami.broker.metadata.core.ReplicationChange.IsrChange;
import io.kagami.broker.metadata.core.ReplicationChange.IsrsChanged;
import io.kagami.broker.metadata.core.ReplicationChange.ReplicasFailed;
import io.kagami.broker.network.peer.ClusterNetwork;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.core.BrokerReports;
import io.kagami.broker.partition.core.BrokerReports.LocalReplica;
import io.kagami.log.LogView;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread {@code replication-loop}: this node's life in the cluster. It reports damaged replicas,
 * asks to be unfenced, proposes ISR changes, assigns followers to fetchers and runs the {@link Controller}. It never waits for a disk,
 * and visits only the replicas that have changed or wait for something.
 */
public final class ReplicationLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicationLoop.class);
    private static final long TICK_MS = 100;
    private static final long SINGLE_NODE_TICK_MS = 1_000;
    /** Storage failures do not change the image, so a report is also considered this often. */
    private static final long REPORT_EVERY_MS = 1_000;
    /** See {@link ReplicaChanges#sweep}. */
    private static final long SWEEP_MS = 30_000;

    private static final long HAND_OVER_MS = 10_000;
    private static final long NO_QUORUM_MS = 3_000;
    private static final long UNREGISTERED = -1;

    private final RaftCluster cluster;
    private final ClusterConfig config;
    private final ClusterNetwork network;
    private final LongSupplier nowMs;
    private final BiConsumer<String, Throwable> fatal;
    private final Controller controller;
    private final Heartbeats heartbeats;
    private final DeadNodes deadNodes;
    private final ScheduledExecutorService thread;
    private final CompletableFuture<Void> unfenced = new CompletableFuture<>();
    private final AtomicBoolean reportQueued = new AtomicBoolean();
    /** Leaders that have changed or are not idle; each tick checks their timeouts and their ISRs. */
    private final Set<Replica> active = new LinkedHashSet<>();
    /** Replicas of which there may be something to report. */
    private final Set<Replica> reportable = new LinkedHashSet<>();

    private volatile long brokerEpoch = UNREGISTERED;
    private ReplicaChanges replicaChanges;
    private ReplicaFetchers fetchers;
    private long reportDueMs;
    private boolean reporting;
    private boolean changingIsrs;
    private boolean serving;
    private boolean leaving;

    /** The controller runs from now on, so that a Raft leader that is still starting, or hangs on a data disk meanwhile, does not stall the cluster. */
    public ReplicationLoop(
            RaftCluster cluster,
            ClusterConfig config,
            ClusterNetwork network,
            LongSupplier nowMs,
            BiConsumer<String, Throwable> fatal) {
        this.cluster = cluster;
        this.config = config;
        this.network = network;
        this.nowMs = nowMs;
        this.fatal = fatal;
        this.controller = new Controller(cluster, config);
        this.thread = Platform.current().newLoop("replication-loop");
        this.heartbeats = new Heartbeats(cluster, config, network, nowMs);
        this.deadNodes = new DeadNodes(cluster, network, this::schedule);
        schedule(this::tick, 0);
    }

    /** Call it before {@link #serve}. */
    public void registered(long epoch) {
        brokerEpoch = epoch;
    }

    /** Starts to replicate. The stage completes when the node is unfenced for the first time. Call it once requests are served. */
    public CompletableFuture<Void> serve(
            PartitionTable table,
            ReplicationThrottle followerThrottle,
            boolean servesConsumers,
            BooleanSupplier diskHangs) {
        heartbeats.start(brokerEpoch, diskHangs, fatal);
        schedule(
                () -> {
                    replicaChanges = new ReplicaChanges(table, this::onChanged, this::onRemoved);
                    fetchers = new ReplicaFetchers(new FetcherContext(
                            cluster.nodeId(),
                            brokerEpoch,
                            config,
                            servesConsumers,
                            network.peers(),
                            followerThrottle,
                            nowMs,
                            this::schedule));
                    serving = true;
                    table.onTruncated(this::reportSoon);
                },
                0);
        cluster.listen((before, after) -> {
            if (!before.brokers().equals(after.brokers())) {
                schedule(() -> onBrokersChanged(before, after), 0);
            }
            reportSoon();
        });
        return unfenced;
    }

    private void schedule(Runnable task, long delayMs) {
        Runnable guarded = () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                fatal.accept("The replication loop met a broken invariant", e);
            }
        };
        try {
            thread.schedule(guarded, delayMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropping a task of the replication loop: this node is shutting down");
        }
    }

    private void onBrokersChanged(ClusterImage before, ClusterImage image) {
        // Fencing has no effect on a single node, so logging it would mislead.
        if (!image.brokers().singleNode() && !nodeIds(before, false).equals(nodeIds(image, false))) {
            LOG.info("Active nodes: {}; fenced: {}", nodeIds(image, false), nodeIds(image, true));
            // A follower that has caught up can join the ISR once its broker is unfenced.
            replicaChanges.visitAll();
        }
        if (image.brokers().epoch(cluster.nodeId()) == brokerEpoch
                && !image.brokers().node(cluster.nodeId()).orElseThrow().fenced()) {
            unfenced.complete(null);
        }
    }

    private void follow(ClusterImage image) {
        replicaChanges.poll(image);
        fetchers.fetch();
    }

    private void onChanged(Replica replica) {
        fetchers.follow(replica);
        reportable.add(replica);
        if (replica.tenure() != Partition.NOT_LEADER) {
            active.add(replica);
        }
    }

    private void onRemoved(Replica replica) {
        fetchers.remove(replica);
        reportable.remove(replica);
        active.remove(replica);
    }

    private static List<Integer> nodeIds(ClusterImage image, boolean fenced) {
        return image.brokers().nodes().stream()
                .filter(node -> node.fenced() == fenced)
                .map(BrokerImage::id)
                .toList();
    }

    private void tick() {
        long now = nowMs.getAsLong();
        long registered = brokerEpoch; // read first, so that the image has the registration
        ClusterImage image = cluster.applied();
        if (registered != UNREGISTERED && image.brokers().epoch(cluster.nodeId()) != registered && !leaving) {
            fatal.accept(
                    "This node has lost its registration",
                    new IllegalStateException("Another process has registered with node.id " + cluster.nodeId()
                            + ", or the node was unregistered. Each node needs its own node.id."));
            return;
        }
        heartbeats.deliverTo(controller);
        controller.tick(cluster.quorum(), now);
        deadNodes.tick(cluster.quorum(), image.brokers());
        if (serving) {
            replicaChanges.sweep(now, SWEEP_MS);
            follow(cluster.image());
            active.forEach(replica -> replica.role().expire(image.brokers()));
            changeIsrs();
            if (now >= reportDueMs) {
                report();
            }
        }
        // A single node has no session and no followers, so it ticks less often.
        schedule(this::tick, image.brokers().singleNode() ? SINGLE_NODE_TICK_MS : TICK_MS);
    }

    /** Any thread. Many calls share one report. */
    private void reportSoon() {
        if (reportQueued.compareAndSet(false, true)) {
            schedule(
                    () -> {
                        reportQueued.set(false);
                        report();
                    },
                    0);
        }
    }

    private void report() {
        ClusterImage image = cluster.image();
        follow(image);
        BrokerImage self = image.brokers().node(cluster.nodeId()).orElse(null);
        if (reporting || leaving || heartbeats.suspended() || self == null || self.epoch() != brokerEpoch) {
            return;
        }
        reportDueMs = nowMs.getAsLong() + REPORT_EVERY_MS;
        reportable.removeIf(replica -> !mayNeedReport(replica));
        List<Replica> replicas = image.brokers().singleNode()
                ? awaitingTruncation()
                : reportable.stream()
                        .filter(replica -> !replica.delaysElection())
                        .toList();
        BrokerReports.next(image, self, replicas.stream().map(this::describe).toList())
                .ifPresent(change -> {
                    reporting = true;
                    propose(change, (applied, failure) -> {
                        reporting = false;
                        if (failure == null && change instanceof ReplicasFailed failed) {
                            Set<PartitionId> ids = Set.copyOf(failed.partitions());
                            replicas.stream()
                                    .filter(replica -> ids.contains(replica.id()))
                                    .forEach(replica -> replica.role().reported(failed.failure()));
                        }
                        if (failure == null) {
                            report();
                        }
                    });
                });
    }

    /** The replica's image can be ahead of the published one, whose reports are then obsolete. */
    private boolean mayNeedReport(Replica replica) {
        // The others would truncate or discard their logs on the word of a withheld leader.
        return replica.mode() == Partition.Mode.OFFLINE
                || replica.role().unreported() != null
                || (BrokerReports.mayConcern(replica.role().image(), cluster.nodeId())
                        && !replica.role().isWithheld());
    }

    /** A single node has pending truncations only after a handover, or a recovery from a larger cluster. */
    private List<Replica> awaitingTruncation() {
        return reportable.stream()
                .filter(replica -> replica.mode() != Partition.Mode.OFFLINE
                        && !replica.role().image().mirroring().pending().isEmpty())
                .toList();
    }

    private LocalReplica describe(Replica replica) {
        if (replica.mode() == Partition.Mode.OFFLINE) {
            return LocalReplica.offline(replica.id());
        }
        PartitionImage known = replica.role().image();
        LogView view = replica.view();
        return LocalReplica.of(
                replica.id(),
                cluster.nodeId(),
                known,
                view,
                replica.watermarks(view).high(),
                replica.role().unreported(),
                replica.truncatedIndex());
    }

    /** After an unknown outcome the replicas return the same changes, which are compare-and-set. */
    private void changeIsrs() {
        if (changingIsrs) {
            return;
        }
        Map<Replica, IsrChange> changes = new LinkedHashMap<>();
        Iterator<Replica> leaders = active.iterator();
        while (leaders.hasNext() && changes.size() < ReplicationChange.PARTITIONS_MAX) {
            Replica replica = leaders.next();
            if (replica.mode() != Partition.Mode.OFFLINE) {
                replica.role()
                        .isrChange(cluster.image().brokers(), replica.view().startOffset(), config.replicaLagMaxMs())
                        .ifPresent(change -> changes.put(replica, change));
            }
            if (replica.role().isIdle()) {
                leaders.remove();
            }
        }
        if (changes.isEmpty()) {
            return;
        }
        changingIsrs = true;
        propose(new IsrsChanged(cluster.nodeId(), brokerEpoch, List.copyOf(changes.values())), (applied, failure) -> {
            changingIsrs = false;
            if (failure == null) {
                changes.forEach((replica, change) -> replica.role().onIsrChangeDecided(change));
                Replica first = changes.keySet().iterator().next();
                LOG.info(
                        "Proposed new ISRs for {} partitions; that of {} is now {}",
                        changes.size(),
                        first,
                        first.role().image().isr());
            }
        });
    }

    private void propose(ReplicationChange change, BiConsumer<ClusterImage, Throwable> then) {
        cluster.propose(change)
                .whenComplete((image, failure) -> schedule(
                        () -> {
                            if (failure != null) {
                                LOG.warn(
                                        "A {} record was not applied and will be retried: {}",
                                        change.getClass().getSimpleName(),
                                        Causes.of(failure).getMessage());
                            }
                            then.accept(image, failure);
                        },
                        failure == null ? 0 : TICK_MS));
    }

    /** Controlled shutdown: moves this node's leaderships, then that of the quorum. Blocks for a bounded time. */
    public void handOver() {
        CompletableFuture<Object> fenced = new CompletableFuture<>();
        schedule(
                () -> {
                    leaving = true;
                    fetchers.close();
                    // A single node has nobody to hand over to.
                    if (!config.controlledShutdown()
                            || cluster.applied().brokers().singleNode()) {
                        fenced.complete(null);
                        return;
                    }
                    cluster.propose(new BrokerFenced(cluster.nodeId(), brokerEpoch))
                            .thenCompose(image -> cluster.resign())
                            .whenComplete((done, failure) -> fenced.complete(failure));
                },
                0);
        long startMs = nowMs.getAsLong();
        long leaderSeenMs = startMs;
        while (true) {
            try {
                if (fenced.get(TICK_MS, TimeUnit.MILLISECONDS) instanceof Throwable failure) {
                    LOG.warn(
                            "The controlled shutdown is incomplete: {}",
                            Causes.of(failure).getMessage());
                }
                return;
            } catch (ExecutionException | TimeoutException e) {
                // The election that follows this node's own resignation is no loss of the quorum.
                long now = nowMs.getAsLong();
                leaderSeenMs = cluster.quorum().leaderId() < 0 ? leaderSeenMs : now;
                if (now - leaderSeenMs > NO_QUORUM_MS || now - startMs > HAND_OVER_MS) {
                    if (cluster.applied().brokers().isActive(cluster.nodeId())) {
                        LOG.warn("Shutting down without handing over leaderships, because the quorum does not respond");
                    }
                    return;
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    @Override
    public void close() {
        heartbeats.close();
        thread.shutdownNow();
        if (Tasks.awaitTermination(thread, HAND_OVER_MS)) {
            deadNodes.close();
            if (fetchers != null) {
                fetchers.close();
            }
        }
    }
}
