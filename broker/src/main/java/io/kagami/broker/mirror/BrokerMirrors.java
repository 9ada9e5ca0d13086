package io.kagami.broker.mirror;

import io.kagami.broker.api.Handler;
import io.kagami.broker.api.mirrors.MirrorHandler;
import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.group.OffsetRetention;
import io.kagami.broker.partition.CleaningGate;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.peer.Peers;
import io.kagami.mirror.ConfigAdmission;
import io.kagami.mirror.EngineOptions;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.runtime.RunningMirrors;
import io.kagami.protocol.PrivateApi;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;
import java.util.HashMap;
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
    private static final long RETRY_MS = 1000;

    /**
     * How the topics are made that hold what mirrors store.
     *
     * @param partitions of {@code __mirror_state}
     * @param replicas wanted; there are as many as there are brokers
     */
    public record StoreOptions(int partitions, int replicas) {}

    private final Cluster cluster;
    private final Partitions partitions;
    private final StateStore states;
    private final LocalBroker local;
    private final LedgerStore ledger;
    private final RunningMirrors engine;
    private final SalvageLoop salvage;
    private final Supplier<EngineOptions> options;
    private volatile boolean closed;

    private BrokerMirrors(
            Cluster cluster,
            Partitions partitions,
            StateStore states,
            LocalBroker local,
            LedgerStore ledger,
            RunningMirrors engine,
            SalvageLoop salvage,
            Supplier<EngineOptions> options) {
        this.cluster = cluster;
        this.partitions = partitions;
        this.states = states;
        this.local = local;
        this.ledger = ledger;
        this.engine = engine;
        this.salvage = salvage;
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
            LocalGroups groups,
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
        Executor later = CompletableFuture.delayedExecutor(RETRY_MS, TimeUnit.MILLISECONDS);
        StateStore states = new StateStore(
                cluster, partitions, InternalTopic.states(cluster, store.partitions(), store.replicas()), clock, later);
        states.start();
        LedgerStore ledger = new LedgerStore(
                cluster, partitions, InternalTopic.ledger(cluster, store.replicas()), clock, registry, later);
        ledger.start();
        LocalBroker local = new LocalBroker(cluster, partitions, salvage);
        RunningMirrors engine = new RunningMirrors(
                local,
                new ClusterMetadataPort(cluster, configProblem, configDefault, states::stopped, cleaning, acls),
                states,
                ledger,
                groups,
                states,
                options.get(),
                credentials,
                clock,
                registry);
        BrokerMirrors mirrors = new BrokerMirrors(cluster, partitions, states, local, ledger, engine, salvage, options);
        mirrors.awaitStates();
        cluster.listen(mirrors::onChange);
        return mirrors;
    }

    /** Synced offsets do not expire while their topic is mirrored; their retention starts at the stop. */
    public OffsetRetention offsetRetention() {
        return states::retentionStartMs;
    }

    private void awaitStates() {
        try {
            states.loaded().toCompletableFuture().get(LOAD_WAIT_MS, TimeUnit.MILLISECONDS);
            release();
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

    /** Clients must not meet a topic that was stopped before this start as one that is mirrored; the engine looks at the rest. */
    private void release() {
        for (TopicImage topic : cluster.image().topics().values()) {
            if (topic.mirror() == null || topic.mirrored()) {
                continue;
            }
            for (int p = 0; p < topic.partitions(); p++) {
                Partition partition = partitions.get(topic.id(), p).orElse(null);
                if (partition != null
                        && partition.mode() == Partition.Mode.MIRRORED
                        && states.phase(topic, p) == Phase.STOPPED) {
                    partition
                            .mode(Partition.Mode.WRITABLE)
                            .toCompletableFuture()
                            .join();
                }
            }
        }
    }

    /** Durable phase of a partition; null when none is known. */
    public Phase phase(TopicImage topic, int partition) {
        return states.phase(topic, partition);
    }

    /** As {@link io.kagami.broker.api.admin.MirroredTopics#beforeGrowth}. */
    public CompletionStage<Void> beforeGrowth(TopicImage topic, int count) {
        return topic.mirror() == null
                ? CompletableFuture.completedFuture(null)
                : states.stoppedFromTheBeginning(topic, count);
    }

    private void onChange(ClusterImage before, ClusterImage after) {
        if (before.brokerConfigs() != after.brokerConfigs() && !closed) {
            engine.configure(options.get());
        }
        boolean relevant = before.mirrors() != after.mirrors() || before.topics() != after.topics();
        if (relevant && !closed) {
            engine.apply(after.mirrors().values());
        }
    }

    /** Of the private mirror RPCs, by api key. */
    public Map<Short, Handler> handlers(ConfigAdmission admission, Peers peers) {
        Map<Short, Handler> handlers =
                new HashMap<>(new MirrorHandler(cluster, engine, admission, states::stopped).handlers());
        handlers.compute(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS.key(),
                (key, describe) -> new PositionsHandler(cluster, states::readableHere, peers, describe));
        handlers.put(PrivateApi.READ_MIRROR_LEDGER.key(), new LedgerHandler(cluster, ledger));
        handlers.putAll(new StateHandler(cluster, states, local).handlers());
        return Map.copyOf(handlers);
    }

    /** Ends fetching; what is on its way into the logs still gets there. */
    @Override
    public void close() {
        closed = true;
        engine.close();
        salvage.close();
        states.close();
        ledger.close();
    }
}
