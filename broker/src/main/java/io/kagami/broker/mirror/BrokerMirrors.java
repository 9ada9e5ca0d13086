package io.kagami.broker.mirror;

import io.kagami.broker.api.Handler;
import io.kagami.broker.api.mirrors.InspectionHandler;
import io.kagami.broker.api.mirrors.MirrorHandler;
import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.coordinator.CoordinatorGroups;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.group.OffsetRetention;
import io.kagami.broker.mirror.verify.RecordVerifier;
import io.kagami.broker.partition.CleaningGate;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.peer.Peers;
import io.kagami.broker.rpc.NodeCalls;
import io.kagami.mirror.ConfigAdmission;
import io.kagami.mirror.EngineOptions;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.runtime.Inspections;
import io.kagami.mirror.runtime.RunningMirrors;
import io.kagami.mirror.status.MirrorPeer;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.platform.Tasks;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The mirror engine in this broker: its ports, its handler, and the ear at the metadata that tells it what changed. */
public final class BrokerMirrors implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerMirrors.class);
    private static final long LOAD_WAIT_MS = 60_000;
    private static final Executor LATER = Tasks.delayed(1_000, Tasks.blocking("mirror-retry"));

    /**
     * How the topics are made that hold what mirrors store.
     *
     * @param partitions of {@code __mirror_state}
     * @param replicas wanted; there are at most as many as there are brokers
     * @param topicReplicas the replication factor of mirror topics
     */
    public record StoreOptions(int partitions, int replicas, int topicReplicas) {}

    private final Cluster cluster;
    private final Partitions partitions;
    private final NodeCalls calls;
    private final List<InternalTopic> internalTopics;
    private final StateStore states;
    private final LocalBroker local;
    private final LedgerStore ledger;
    private final MirrorChanges changes;
    private final RunningMirrors engine;
    private final SalvageLoop salvage;
    private final Inspections inspections;
    private final RecordVerifier verifier;
    private final Supplier<EngineOptions> options;
    private volatile boolean closed;

    private BrokerMirrors(
            Cluster cluster,
            Partitions partitions,
            NodeCalls calls,
            List<InternalTopic> internalTopics,
            StateStore states,
            LocalBroker local,
            LedgerStore ledger,
            MirrorChanges changes,
            RunningMirrors engine,
            SalvageLoop salvage,
            Supplier<EngineOptions> options) {
        this.cluster = cluster;
        this.partitions = partitions;
        this.calls = calls;
        this.internalTopics = internalTopics;
        this.states = states;
        this.local = local;
        this.ledger = ledger;
        this.changes = changes;
        this.engine = engine;
        this.salvage = salvage;
        this.inspections = new Inspections(engine);
        this.verifier = new RecordVerifier(cluster, partitions, calls, inspections);
        this.options = options;
    }

    /**
     * Partitions must follow the cluster already: the engine is told of a topic after they are. Returns when what mirrors stored has been
     * read and the topics that were stopped are writable, or after a while without: the mirrors begin then when it is read.
     *
     * @param options of the engine; asked again when settings of brokers have changed
     * @param configProblem of a topic key and value: null, or why a topic here can't have it
     * @param configDefault of a topic key: its value without an override
     */
    public static BrokerMirrors start(
            Cluster cluster,
            Partitions partitions,
            Peers peers,
            CoordinatorGroups groups,
            Supplier<EngineOptions> options,
            StoreOptions store,
            MirrorCredentials credentials,
            InstantSource clock,
            MeterRegistry registry,
            BiFunction<String, String, String> configProblem,
            UnaryOperator<String> configDefault,
            CleaningGate cleaning,
            LocalAcls acls) {
        SalvageLoop salvage = new SalvageLoop(partitions);
        NodeCalls calls = new NodeCalls(cluster, peers);
        InternalTopic stateTopic = InternalTopic.states(cluster, store.partitions(), store.replicas());
        StateStore states = new StateStore(cluster, partitions, calls, stateTopic, clock, LATER);
        states.start();
        InternalTopic ledgerTopic = InternalTopic.ledger(cluster, store.replicas());
        LedgerStore ledger = new LedgerStore(cluster, partitions, calls, ledgerTopic, clock, registry, LATER);
        ledger.start();
        MirrorChanges changes = new MirrorChanges(cluster, clock, LATER);
        LocalBroker local = new LocalBroker(cluster, partitions, salvage, changes);
        RunningMirrors engine = new RunningMirrors(
                local,
                new ClusterMetadataPort(
                        cluster,
                        configProblem,
                        configDefault,
                        store.topicReplicas(),
                        cleaning,
                        acls,
                        partitions::fullDisks),
                states,
                ledger,
                new ClusterGroups(cluster, calls, groups, local),
                states,
                (node, mirror, timeoutMs) -> calls.on(node, MirrorPeer.class, mirror, timeoutMs),
                options.get(),
                credentials,
                clock,
                registry);
        calls.serve(MirrorPeer.class, engine::peer);
        BrokerMirrors mirrors = new BrokerMirrors(
                cluster,
                partitions,
                calls,
                List.of(stateTopic, ledgerTopic),
                states,
                local,
                ledger,
                changes,
                engine,
                salvage,
                options);
        mirrors.awaitStates();
        cluster.listen(mirrors::onChange);
        return mirrors;
    }

    /** The calls between the brokers, which the metrics use too. */
    public NodeCalls calls() {
        return calls;
    }

    /** Synced offsets do not expire while their topic is mirrored; their retention starts at the stop. */
    public OffsetRetention offsetRetention() {
        return states::retentionStartMs;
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
     * no release recorded at all. In a cluster, the engine does this on each leader.
     */
    private CompletionStage<Void> releaseStopped() {
        List<CompletableFuture<Void>> releases = new ArrayList<>();
        for (TopicImage topic : cluster.image().topics().values()) {
            boolean due = topic.stopping() && cluster.image().brokers().singleNode();
            for (int number = 0; due && number < topic.partitions(); number++) {
                PartitionId id = new PartitionId(topic.id(), number);
                int tenure = topic.partition(number).electedEpoch();
                releases.add(states.read(id)
                        .thenCompose(rows ->
                                rows.state() != null && rows.state().state().phase() == Phase.STOPPED
                                        ? changes.release(id, tenure)
                                        : CompletableFuture.completedFuture(null)));
            }
        }
        return CompletableFuture.allOf(releases.toArray(CompletableFuture<?>[]::new));
    }

    /** Describes a mirror and its partitions, wherever its coordinator is. */
    public CompletionStage<MirrorDescription> describe(String mirror) {
        return engine.describe(mirror, true);
    }

    /** Durable phase of a partition; null when none is known. */
    public Phase phase(TopicImage topic, int partition) {
        return states.phase(topic, partition);
    }

    private void onChange(ClusterImage before, ClusterImage after) {
        if (before.brokerConfigs() != after.brokerConfigs() && !closed) {
            engine.configure(options.get());
        }
        boolean relevant = before.mirrors() != after.mirrors()
                || before.topics() != after.topics()
                || before.brokers().singleNode() != after.brokers().singleNode();
        if (relevant
                && !closed
                && (after.brokers().singleNode() || after.brokers().isBroker(cluster.nodeId()))) {
            engine.apply(after.mirrors().values());
        }
        if (before.mirrors() != after.mirrors() || !before.brokers().equals(after.brokers())) {
            internalTopics.forEach(this::createForCluster);
        }
    }

    /** A mirror has no coordinator without {@code __mirror_state}, and a failover should not have to create the ledger. */
    private void createForCluster(InternalTopic topic) {
        if (!closed
                && !cluster.image().mirrors().isEmpty()
                && !cluster.image().brokers().singleNode()) {
            topic.ensure().exceptionally(failure -> {
                LATER.execute(() -> createForCluster(topic));
                return null;
            });
        }
    }

    /** Of the private mirror RPCs, by api key. */
    public Map<Short, Handler> handlers(ConfigAdmission admission) {
        Map<Short, Handler> handlers = new HashMap<>(new MirrorHandler(cluster, engine, admission).handlers());
        handlers.putAll(new InspectionHandler(cluster, inspections, admission, partitions::fullDisks, verifier::verify)
                .handlers());
        handlers.put(PrivateApi.NODE_CALLS.key(), calls::handle);
        handlers.put(PrivateApi.READ_MIRROR_LEDGER.key(), new LedgerHandler(cluster, ledger));
        handlers.putAll(new StateHandler(cluster, states, local).handlers());
        return Map.copyOf(handlers);
    }

    /** Ends fetching; what is on its way into the logs still gets there. */
    @Override
    public void close() {
        closed = true;
        engine.close();
        changes.close();
        salvage.close();
        verifier.close();
        states.close();
        ledger.close();
    }
}
