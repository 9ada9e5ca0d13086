package io.kagami.mirror.runtime;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.MirrorEngine;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.RelayBuffer;
import io.kagami.mirror.config.EngineOptions;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.config.Settings;
import io.kagami.mirror.copy.fetch.FetchPipeline;
import io.kagami.mirror.copy.fetch.FlightBudget;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.mirror.forward.leader.ForwardLeader;
import io.kagami.mirror.kept.UnownedItems;
import io.kagami.mirror.loop.MirrorLoop;
import io.kagami.mirror.meters.MirrorMeters;
import io.kagami.mirror.peer.CoordinatorCalls;
import io.kagami.mirror.peer.Coordinators;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.ports.BrokerPorts;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.DisabledClient;
import io.kagami.mirror.source.prefix.PrefixedClient;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.SourceCheck;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.NettyClusterClient;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.security.ClientSecurity;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** All mirrors of this broker, one {@link MirrorLoop} each. */
public final class RunningMirrors implements MirrorEngine, Coordinators {
    private static final Logger LOG = LoggerFactory.getLogger(RunningMirrors.class);
    private static final String CLIENT_ID = "kagami-mirror-";
    private static final String UNDO_CLIENT_ID = "kagami-undo-";
    private static final long CHECKPOINT_WAIT_MS = 3_000;
    private static final long CLOSE_WAIT_MS = 5000;
    /** How long another node may take for a request. */
    private static final long FORWARD_TIMEOUT_MS = 120_000;

    private final BrokerPorts ports;
    private final MirrorPeers peers;
    private volatile EngineOptions options;
    private final InstantSource clock;
    private final MeterRegistry registry;
    private final EventLoopGroup group;
    private final FlightBudget budget;
    private final RelayBuffer buffer = new RelayBuffer();
    private final MirrorCredentials credentials;
    private final int frameBytesMax;
    private final Map<String, Entry> mirrors = new ConcurrentHashMap<>();
    private boolean closed;

    /** @param pending whether a reconciliation is queued, so that consecutive metadata changes share one */
    private record Entry(MirrorSpec spec, MirrorLoop loop, Mirror mirror, AtomicBoolean pending) {
        void reconcileSoon() {
            if (pending.compareAndSet(false, true)) {
                loop.post(() -> {
                    pending.set(false);
                    mirror.reconcile();
                });
            }
        }
    }

    public RunningMirrors(
            BrokerPorts ports,
            MirrorPeers peers,
            EngineOptions options,
            MirrorCredentials credentials,
            InstantSource clock,
            MeterRegistry registry) {
        this.ports = ports;
        this.peers = peers;
        this.options = options;
        this.clock = clock;
        this.credentials = credentials;
        this.registry = registry;
        this.group = Transports.newGroup(FetchPipeline.ioThreads(), "mirror-io");
        this.frameBytesMax = options.frameBytesMax();
        this.budget = new FlightBudget(options.fetchedBytesMax(), options.bytesPerSecond());
    }

    @Override
    public CompletionStage<ListKeptRecordsResponse> unownedFiles(TopicRequest topics) {
        return new UnownedItems(ports, clock).list(topics);
    }

    @Override
    public CompletionStage<List<TopicResult>> removeUnownedFiles(List<String> keptIds) {
        return new UnownedItems(ports, clock).remove(keptIds);
    }

    @Override
    public synchronized void apply(Collection<MirrorSpec> specs) {
        if (closed) {
            return;
        }
        Set<String> wanted = new HashSet<>();
        for (MirrorSpec spec : specs) {
            wanted.add(spec.name());
            Entry running = mirrors.get(spec.name());
            if (running != null && !sameMirror(running.spec(), spec)) {
                end(running);
                running = null;
            }
            if (running == null) {
                begin(spec);
            } else {
                reconfigure(running, spec).reconcileSoon();
            }
        }
        for (String name : mirrors.keySet()) {
            if (!wanted.contains(name)) {
                end(mirrors.get(name));
            }
        }
    }

    /**
     * Applies the dynamic settings to all mirrors. Static settings are unchanged. Equal settings are passed on too, because the change may have been to a
     * default of topic configs, against which the mirrors must protect their topics.
     */
    public synchronized void configure(EngineOptions wanted) {
        EngineOptions now = options.with(wanted);
        if (closed) {
            return;
        }
        if (now.bytesPerSecond() != options.bytesPerSecond()) {
            budget.rate(now.bytesPerSecond());
        }
        options = now;
        mirrors.values()
                .forEach(entry -> entry.loop()
                        .post(() -> entry.mirror()
                                .configure(now, config -> client(entry.spec().name(), config))));
    }

    private static boolean sameMirror(MirrorSpec before, MirrorSpec after) {
        // A different pinned id means that the mirror was deleted and recreated.
        return before.sourceClusterId() == null || Objects.equals(before.sourceClusterId(), after.sourceClusterId());
    }

    /** Reconfigures the mirror without restarting it. */
    private Entry reconfigure(Entry running, MirrorSpec spec) {
        if (running.spec().equals(spec)) {
            return running;
        }
        MirrorConfig config = running.spec().configs().equals(spec.configs()) ? null : parse(spec);
        Entry now = new Entry(spec, running.loop(), running.mirror(), running.pending());
        mirrors.put(spec.name(), now);
        now.loop().post(() -> now.mirror().source().onPinned(spec.sourceClusterId()));
        if (running.spec().transactional() != spec.transactional()) {
            now.loop().post(() -> now.mirror().onTransactional(spec.transactional()));
        }
        if (config != null) {
            LOG.atInfo().addKeyValue("mirror", spec.name()).log("The configuration of the mirror was changed");
            now.loop().post(() -> now.mirror().configure(config, () -> client(spec.name(), config)));
        }
        return now;
    }

    private static MirrorConfig parse(MirrorSpec spec) {
        MirrorConfig config = MirrorConfig.stored(spec.configs());
        if (!config.problems().isEmpty()) {
            LOG.atError()
                    .addKeyValue("mirror", spec.name())
                    .addKeyValue(
                            "reason", MirrorConfig.invalid(config.problems()).getMessage())
                    .log("The stored configuration is invalid; the mirror does not connect until it is altered");
        }
        return config;
    }

    private ClusterClient client(String mirror, MirrorConfig stored) {
        return client(CLIENT_ID + mirror, stored, credentials.security(mirror, stored.security()));
    }

    /** For a mirror that does not exist, whose configuration is in clear text. */
    ClusterClient planClient(String mirror, MirrorConfig requested) {
        return client(CLIENT_ID + mirror, requested, credentials.securityAsGiven(requested.security()));
    }

    private ClusterClient client(String clientId, MirrorConfig config, ClientSecurity security) {
        if (!config.problems().isEmpty()) {
            return new DisabledClient(
                    "invalid stored " + MirrorConfig.invalid(config.problems()).getMessage()
                            + "; correct it with the configs alter command, or delete the mirror");
        }
        ClusterClient source = new NettyClusterClient(
                new ClientOptions(
                        config.bootstrapServers(),
                        clientId,
                        Duration.ofMillis(config.requestTimeoutMs()),
                        Duration.ofMillis(config.setupTimeoutMs()),
                        config.receiveBufferBytes(),
                        frameBytesMax,
                        Duration.ofMillis(config.idleMs()),
                        options.sourceHosts(),
                        security,
                        Duration.ofMillis(config.fetchTimeoutMs())),
                group,
                ports.cluster().clusterId());
        return PrefixedClient.wrap(source, config.prefix());
    }

    MirrorLoop loop(String name) {
        return new MirrorLoop(name, clock);
    }

    LeaderContext context(String name, MirrorConfig config, MirrorLoop loop, MeterRegistry meters) {
        Settings settings = new Settings(config, options);
        ports.cluster().frozenAt().ifPresent(settings::setFrozenAt);
        return new LeaderContext(name, settings, loop, ports, new MirrorMeters(meters, name, loop), buffer);
    }

    private void begin(MirrorSpec spec) {
        MirrorConfig config = parse(spec);
        MirrorLoop loop = loop(spec.name());
        LeaderContext context = context(spec.name(), config, loop, registry);
        context.settings().setTransactional(spec.transactional());
        Mirror mirror = new Mirror(context, budget, client(spec.name(), config), spec.sourceClusterId(), peers);
        mirror.source()
                .connectUndosWith(stored -> client(
                        UNDO_CLIENT_ID + spec.name(), context.config(), credentials.security(spec.name(), stored)));
        mirrors.put(spec.name(), new Entry(spec, loop, mirror, new AtomicBoolean()));
        loop.post(mirror::begin);
    }

    /** Does not wait for appends in flight, which are fenced by their expected log end offset. */
    private CompletableFuture<Void> end(Entry entry) {
        mirrors.remove(entry.spec().name(), entry);
        CompletableFuture<Void> done = new CompletableFuture<>();
        entry.loop().post(() -> {
            entry.mirror().close();
            entry.loop().shutdown();
            done.complete(null);
        });
        return done;
    }

    /**
     * The mirror on this node, for calls from the others.
     *
     * @throws Refused if there is no such mirror
     */
    public <T> T view(Class<T> calls, String mirror) {
        return running(mirror).view(calls);
    }

    /** Completes the result of each write. Any thread; the order of one thread's calls is kept. */
    public void forward(String mirror, List<ClientWrite> writes) {
        Runnable refuse = () -> writes.forEach(write -> write.refuse(ClientWrite.NOT_SENT, ForwardLeader.CLOSED));
        Entry entry = mirrors.get(mirror);
        if (entry == null) {
            refuse.run();
        } else {
            entry.loop().post(() -> entry.mirror().forward(writes), refuse);
        }
    }

    /** Whether the mirror's source responds to this node now. It is false if the mirror does not run here, or ends meanwhile. */
    public CompletionStage<Boolean> sourceResponds(String mirror) {
        Entry entry = mirrors.get(mirror);
        return entry == null
                ? CompletableFuture.completedFuture(false)
                : entry.mirror().sourceResponds().exceptionally(ended -> false);
    }

    Mirror running(String name) {
        Entry entry = mirrors.get(name);
        if (entry == null) {
            throw new Refused(MirrorError.UNKNOWN_CLUSTER_MIRROR.code(), "There is no mirror \"" + name + "\".");
        }
        return entry.mirror();
    }

    @Override
    public <T> CompletionStage<T> atCoordinator(String mirror, Function<CoordinatorCalls, CompletionStage<T>> work) {
        return atCoordinator(mirror, true, work);
    }

    private <T> CompletionStage<T> atCoordinator(
            String mirror, boolean repeatable, Function<CoordinatorCalls, CompletionStage<T>> work) {
        try {
            return running(mirror).link().call(FORWARD_TIMEOUT_MS, repeatable, work);
        } catch (Refused e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public CompletionStage<List<TopicResult>> pause(String mirror, List<String> topics, List<String> exclude) {
        return atCoordinator(mirror, coordinator -> coordinator.pause(topics, exclude));
    }

    @Override
    public CompletionStage<List<TopicResult>> resume(String mirror, List<String> topics, List<String> exclude) {
        return atCoordinator(mirror, coordinator -> coordinator.resume(topics, exclude));
    }

    @Override
    public CompletionStage<List<TopicResult>> recover(
            String mirror, List<String> topics, List<String> exclude, Set<Flag> permits, List<String> keptIds) {
        // A repeated recopy would empty the log again. Every other command finds what its first run did.
        return atCoordinator(
                mirror,
                !permits.contains(Permit.RECOPY),
                coordinator -> keptIds.isEmpty()
                        ? coordinator.recover(topics, exclude, permits)
                        : coordinator.recoverConfirmed(topics, exclude, permits, keptIds));
    }

    @Override
    public CompletionStage<MirrorDescription> describe(String mirror, boolean withPartitions) {
        return atCoordinator(mirror, peer -> peer.describe(withPartitions));
    }

    @Override
    public CompletionStage<SourceCheck> checkSource(String mirror) {
        return atCoordinator(mirror, CoordinatorCalls::checkSource);
    }

    @Override
    public CompletionStage<KnownCommon.Memory> memory(String clusterId, Uuid topicId, int partition) {
        return ports.journal().readMemory(clusterId, topicId, partition);
    }

    @Override
    public void close() {
        List<Entry> ending;
        synchronized (this) {
            closed = true;
            ending = List.copyOf(mirrors.values());
        }
        CompletableFuture<Void> stored = CompletableFuture.allOf(ending.stream()
                .map(entry -> entry.mirror().checkpoint().toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new));
        // Only a mirror that has been deleted meanwhile refuses.
        Tasks.completeOnTimeout(stored.exceptionally(deleted -> null), null, CHECKPOINT_WAIT_MS)
                .join();
        for (Entry entry : ending) {
            Tasks.completeOnTimeout(end(entry), null, CLOSE_WAIT_MS).join();
            entry.loop().close();
        }
        group.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(5, TimeUnit.SECONDS);
    }
}
