package io.kagami.broker.mirror;

import io.kagami.broker.group.CoordinatorGroups;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.group.core.offsets.OffsetRetention;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.InternalTopic;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.api.CommandTable;
import io.kagami.broker.mirror.api.InspectionHandler;
import io.kagami.broker.mirror.api.KeptRangeHandler;
import io.kagami.broker.mirror.api.LedgerHandler;
import io.kagami.broker.mirror.api.LoginCheck;
import io.kagami.broker.mirror.api.MirrorHandler;
import io.kagami.broker.mirror.api.PushHandler;
import io.kagami.broker.mirror.api.ScrubHandler;
import io.kagami.broker.mirror.api.VersionHandler;
import io.kagami.broker.mirror.kept.NodeKeptRanges;
import io.kagami.broker.mirror.ledger.KnownDamage;
import io.kagami.broker.mirror.ledger.LedgerStore;
import io.kagami.broker.mirror.ports.ClusterGroups;
import io.kagami.broker.mirror.ports.ClusterPushes;
import io.kagami.broker.mirror.ports.CoordinatorRecords;
import io.kagami.broker.mirror.ports.LocalBroker;
import io.kagami.broker.mirror.ports.MirrorChanges;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.mirror.state.StateStore;
import io.kagami.broker.mirror.verify.FindingReview;
import io.kagami.broker.mirror.verify.RecordVerifier;
import io.kagami.broker.mirror.verify.VerifyFindings;
import io.kagami.broker.network.check.NodeCheck;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.broker.storage.scrub.ClusterScrub;
import io.kagami.mirror.config.EngineOptions;
import io.kagami.mirror.config.admission.ConfigAdmission;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.SourceCommit;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.mirror.peer.CoordinatorCalls;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.ports.BackupPoints;
import io.kagami.mirror.ports.BrokerPorts;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalConfigs;
import io.kagami.mirror.runtime.Inspections;
import io.kagami.mirror.runtime.RunningMirrors;
import io.kagami.mirror.status.TotalLag;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.platform.Platform;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The mirror engine in this broker: its ports, its handlers, and the listener that passes it metadata changes. */
public final class BrokerMirrors implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerMirrors.class);
    private static final long LOAD_WAIT_MS = 60_000;

    /**
     * @param statePartitions of {@code __mirror_state}
     * @param stateReplicas of both internal topics, capped at the number of brokers
     * @param engine is read again when a dynamic broker config changes
     */
    public record Options(
            int statePartitions, int stateReplicas, Supplier<EngineOptions> engine, MirrorCredentials credentials) {}

    private final Cluster cluster;
    private final LocalConfigs topicConfigs;
    private final InstantSource clock;
    private final Partitions partitions;
    private final NodeCalls calls;
    private final Executor later;
    private final List<InternalTopic> internalTopics;
    private final StateStore states;
    private final LocalBroker local;
    private final LedgerStore ledger;
    private final KeptRangeHandler ranges;
    private final ClusterGroups groups;
    private final MirrorChanges changes;
    private final RunningMirrors engine;

    /** Encoding a report of all partitions on a mirror's loop would hold up its fetches. */
    private final ExecutorService encoder = Platform.current().newPool("mirror-reply", 1);

    private final ClusterPushes pushes;
    private final Inspections inspections;
    private final RecordVerifier verifier;
    private final VerifyFindings verifications;
    private final FindingReview review;
    private final Supplier<EngineOptions> options;
    private volatile boolean closed;

    private BrokerMirrors(
            ShardContext node,
            LocalCluster metadata,
            CoordinatorGroups groups,
            NodeCheck nodes,
            NodeKeptRanges kept,
            BackupPoints points,
            Options options,
            MeterRegistry registry) {
        this.cluster = node.cluster();
        this.topicConfigs = metadata.configs();
        this.partitions = node.partitions();
        this.calls = node.calls();
        this.later = node.later();
        this.options = options.engine();
        InternalTopic stateTopic = InternalTopic.states(cluster, options.statePartitions(), options.stateReplicas());
        InternalTopic ledgerTopic = InternalTopic.ledger(cluster, options.stateReplicas());
        this.internalTopics = List.of(stateTopic, ledgerTopic);

        this.states = new StateStore(node, stateTopic, groups.memory());
        states.start();
        this.ledger = new LedgerStore(node, ledgerTopic, nodes, registry);
        ledger.start();
        kept.start(ledger);
        this.ranges = new KeptRangeHandler(kept.reads(), kept.journals());
        this.clock = node.clock();
        this.changes = new MirrorChanges(cluster, node.clock(), later);
        this.local = new LocalBroker(cluster, partitions, kept, changes);
        this.pushes = new ClusterPushes(cluster, partitions, calls, kept.store());
        this.groups = new ClusterGroups(cluster, calls, groups, local);
        this.engine = new RunningMirrors(
                new BrokerPorts(
                        local,
                        metadata,
                        states,
                        ledger,
                        this.groups,
                        states,
                        pushes,
                        states.lags(),
                        states.failovers(),
                        new CoordinatorRecords(),
                        kept.port(),
                        points),
                calls::on,
                options.engine().get(),
                options.credentials(),
                node.clock(),
                registry);
        calls.serve(LeaderCalls.class, mirror -> engine.view(LeaderCalls.class, mirror), encoder);
        calls.serve(PushCalls.class, mirror -> engine.view(PushCalls.class, mirror), encoder);
        calls.serve(CoordinatorCalls.class, mirror -> engine.view(CoordinatorCalls.class, mirror), encoder);
        this.inspections = new Inspections(engine);
        this.verifier = new RecordVerifier(cluster, partitions, calls, inspections);
        this.verifications = new VerifyFindings(node, verifier, ledger);
        this.review = new FindingReview(node, ledger);
        review.start();
    }

    /** Returns when the mirror state is loaded and the stopped topics are writable. After a timeout it returns anyway, and the mirrors start later. */
    public static BrokerMirrors start(
            ShardContext node,
            LocalCluster metadata,
            CoordinatorGroups groups,
            NodeCheck nodes,
            NodeKeptRanges kept,
            BackupPoints points,
            Options options,
            MeterRegistry registry) {
        BrokerMirrors mirrors = new BrokerMirrors(node, metadata, groups, nodes, kept, points, options, registry);
        mirrors.awaitStates();
        node.cluster().listen(mirrors::onChange);
        return mirrors;
    }

    public Inspections inspections() {
        return inspections;
    }

    /** The calls between the brokers, which the metrics use too. */
    public NodeCalls calls() {
        return calls;
    }

    public KnownDamage damage() {
        return ledger.knownDamage();
    }

    public StateStore states() {
        return states;
    }

    /**
     * Records a lost range. What the running nodes still know of an internal topic is written again first, so that no check passes on state that
     * a restart would lose.
     */
    public CompletionStage<Void> onLoss(Repairs.Damage lost) {
        CompletionStage<Void> rewritten = switch (lost.topic()) {
            case OwnTopics.MIRROR_STATE -> states.rewrite(lost.partition());
            case OffsetsTopic.NAME -> groups.rewrite(lost.partition());
            default -> CompletableFuture.completedFuture(null);
        };
        return rewritten.thenCompose(done -> damage().record(lost));
    }

    /** Synced offsets do not expire while their topic is mirrored; their retention starts at the stop. */
    public OffsetRetention offsetRetention() {
        return states::retentionStartMs;
    }

    /** See {@link LedgerStore#retain}. */
    public void retainLedger(LongSupplier retentionMs, InstantSource settled) {
        ledger.retain(retentionMs, settled);
    }

    private void awaitStates() {
        try {
            states.loaded()
                    .thenCompose(loaded -> releaseStopped())
                    .toCompletableFuture()
                    .get(LOAD_WAIT_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            LOG.atError()
                    .log(
                            "Mirror state is not loaded yet; until it is, no mirror runs and stopped topics are read-only");
        } catch (ExecutionException e) {
            throw new IllegalStateException("cannot load the mirror state", e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while loading the mirror state", e);
        }
    }

    /**
     * Releases the partitions whose stop had ended before this start, so that clients do not find them read-only. Data of an earlier format has
     * no release recorded at all. The engine does the same for the partitions that this broker comes to lead later.
     */
    private CompletionStage<Void> releaseStopped() {
        List<CompletableFuture<Void>> releases = new ArrayList<>();
        for (TopicImage topic : cluster.image().topics().values()) {
            boolean due = topic.stopping();
            for (int number = 0; due && number < topic.partitions(); number++) {
                if (!topic.partition(number).ledBy(cluster.nodeId())
                        || topic.partition(number).mirroring().copiesBack()) {
                    continue;
                }
                PartitionId id = new PartitionId(topic.id(), number);
                int electedEpoch = topic.partition(number).electedEpoch();
                releases.add(states.read(id)
                        .thenCompose(rows ->
                                rows.state() != null && rows.state().state().phase() == Phase.STOPPED
                                        ? changes.release(id, electedEpoch)
                                        : CompletableFuture.completedFuture(null)));
            }
        }
        return CompletableFuture.allOf(releases.toArray(CompletableFuture<?>[]::new));
    }

    /** Describes a mirror and its partitions, wherever its coordinator is. */
    public CompletionStage<MirrorDescription> describe(String mirror) {
        return engine.describe(mirror, true);
    }

    public void forward(String mirror, List<ClientWrite> writes) {
        engine.forward(mirror, writes);
    }

    public CompletionStage<Boolean> sourceResponds(String mirror) {
        return engine.sourceResponds(mirror);
    }

    public CompletionStage<SourceCommit> checkCommit(
            String mirror, String transactionalId, long producerId, int epoch) {
        return engine.atCoordinator(mirror, coordinator -> coordinator.checkCommit(transactionalId, producerId, epoch));
    }

    public CompletionStage<TotalLag> lag(String mirror) {
        return engine.atCoordinator(mirror, CoordinatorCalls::lag);
    }

    /** Durable phase of a partition; null when none is known. */
    public Phase phase(TopicImage topic, int partition) {
        return states.phase(topic, partition);
    }

    @SuppressWarnings("ReferenceEquality") // an image shares its unchanged parts
    private void onChange(ClusterImage before, ClusterImage after) {
        if (before.brokerConfigs() != after.brokerConfigs() && !closed) {
            engine.configure(options.get());
        }
        boolean relevant = before.mirrors() != after.mirrors() || before.topics() != after.topics();
        if (relevant && !closed && after.brokers().isBroker(cluster.nodeId())) {
            engine.apply(after.mirrors().values());
        }
        if (before.mirrors() != after.mirrors() || !before.brokers().equals(after.brokers())) {
            internalTopics.forEach(this::createForMirrors);
        }
    }

    /** A mirror has no coordinator without {@code __mirror_state}, and a failover should not have to create the ledger. */
    private void createForMirrors(InternalTopic topic) {
        if (!closed && !cluster.image().mirrors().isEmpty()) {
            topic.ensure().exceptionally(failure -> {
                later.execute(() -> createForMirrors(topic));
                return null;
            });
        }
    }

    public CommandTable.Handlers handlers(
            ConfigAdmission admission,
            List<InspectionHandler.LazyTopic> lazyTopics,
            NodeCheck nodes,
            ClusterScrub scrub,
            VersionHandler versions) {
        ScrubHandler scrubs = new ScrubHandler(cluster, scrub, damage());
        return new CommandTable.Handlers(
                new MirrorHandler(cluster, engine, engine, admission, topicConfigs::defaultValue),
                new PushHandler(cluster, engine, admission),
                new InspectionHandler(
                        cluster,
                        lazyTopics,
                        engine,
                        inspections,
                        admission,
                        partitions::fullDisks,
                        nodes,
                        new LoginCheck(cluster, calls, engine, clock),
                        scrubs,
                        verifications::verify),
                new LedgerHandler(cluster, ledger),
                ranges,
                scrubs,
                versions,
                calls::handle);
    }

    /** Ends fetching; what is on its way into the logs still gets there. */
    @Override
    public void close() {
        closed = true;
        engine.close();
        encoder.shutdown();
        changes.close();

        pushes.close();
        review.close();
        verifier.close();
        states.close();
        ledger.close();
    }
}
