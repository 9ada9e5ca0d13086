package io.kagami.mirror;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.config.EngineOptions;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.config.Settings;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.ManualLoop;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.meters.MirrorMeters;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.BackupPoints;
import io.kagami.mirror.ports.BrokerPorts;
import io.kagami.mirror.ports.FailoverStore;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalConfigs;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.MirrorJournal;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SavedRanges;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.Statuses;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.sync.configs.ConfigSync;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.status.StatusCode;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** The mirror "m" on a single node with a {@link ManualLoop}. A test adds the methods of the ports that it needs, by name. */
public final class MirrorFixture {
    public static final Uuid TOPIC_ID = Uuid.ONE_UUID;
    public static final MirrorPartition PARTITION = new MirrorPartition("m", "t", TOPIC_ID, 0);
    public static final TopicRole.Mirrored MIRRORED =
            new TopicRole.Mirrored("m", false, Refill.NONE, Trigger.NONE, Set.of());

    private static final Map<String, String> DEFAULTS = Map.of(
            "cleanup.policy",
            "delete",
            "retention.ms",
            "-1",
            "retention.bytes",
            "-1",
            "delete.retention.ms",
            "1000",
            "min.compaction.lag.ms",
            "0",
            "max.compaction.lag.ms",
            Long.toString(Long.MAX_VALUE));

    public final ManualLoop loop = new ManualLoop();
    public final StubSource client = new StubSource();
    public final Map<String, LocalTopic> topics = new TreeMap<>();

    /** Of every local topic. */
    public final Map<String, String> overrides = new HashMap<>();

    public boolean hostsReplicas = true;
    public CompletableFuture<Void> catchUp = completedFuture(null);

    /** Of all tables of the {@link FailoverStore}. */
    public final Map<String, ByteBuffer> rows = new TreeMap<>();

    public boolean storesRows = true;

    public final Set<Feature> missingFeatures = new HashSet<>();
    public final Map<String, Function<Object[], Object>> cluster = new HashMap<>();
    public final Map<String, Function<Object[], Object>> local = new HashMap<>();
    public final Map<String, Function<Object[], Object>> saved = new HashMap<>();
    public final Map<String, Function<Object[], Object>> points = new HashMap<>();
    public final Map<String, Function<Object[], Object>> journal = new HashMap<>();
    public final Map<String, Function<Object[], Object>> ledger = new HashMap<>();
    public final Map<String, Function<Object[], Object>> groups = new HashMap<>();
    public final Map<String, Function<Object[], Object>> synced = new HashMap<>();
    public final Map<String, Function<Object[], Object>> pushes = new HashMap<>();
    public final Map<String, Function<Object[], Object>> failovers = new HashMap<>();
    public final Map<String, Function<Object[], Object>> internalRecords = new HashMap<>();
    public final Map<String, Function<Object[], Object>> leader = new HashMap<>();
    public final LeaderContext mirror;
    public final SourceCluster source;
    public final PartitionLeaders leaders;

    private final Map<String, String> configs = new HashMap<>(Map.of("bootstrap.servers", "127.0.0.1:1"));

    /** Both clusters begin with the topic "t", which has one partition. */
    public MirrorFixture() {
        this(Map.of());
    }

    /** @param fixedConfigs those that a running mirror cannot change */
    public MirrorFixture(Map<String, String> fixedConfigs) {
        configs.putAll(fixedConfigs);
        Leadership leadership = port(
                Leadership.class,
                Map.of(
                        "self",
                        any -> 0,
                        "leader",
                        any -> 0,
                        "coordinator",
                        any -> 0,
                        "quorumProblem",
                        any -> "",
                        "otherBrokers",
                        any -> List.of(),
                        "electedEpoch",
                        any -> 0,
                        "hostsReplicaOf",
                        any -> hostsReplicas,
                        "released",
                        any -> false,
                        "catchUp",
                        any -> catchUp));
        LocalConfigs localConfigs = port(
                LocalConfigs.class,
                Map.of(
                        "overrides",
                        any -> Map.copyOf(overrides),
                        "defaultValue",
                        arguments -> DEFAULTS.get((String) arguments[0]),
                        "problem",
                        any -> null));
        cluster.put("topicDeltas", any -> (Supplier<List<LocalCluster.TopicDelta>>) List::of);
        cluster.put("clusterId", any -> "destination");
        cluster.put("leadership", any -> leadership);
        cluster.put("configs", any -> localConfigs);
        cluster.put("supports", arguments -> !missingFeatures.contains((Feature) arguments[0]));
        cluster.put("topic", arguments -> Optional.ofNullable(topics.get((String) arguments[0])));
        cluster.put("topicsOf", any -> List.copyOf(topics.values()));
        cluster.put("hasForwardedTopic", any -> topics.values().stream().anyMatch(LocalTopic::isForwarded));
        local.put("sourceStart", any -> null);
        Map<Object, Object> facts = new HashMap<>();
        synced.put(
                "last",
                arguments -> Stream.ofNullable(facts.get(arguments[1]))
                        .mapToLong(Long.class::cast)
                        .findAny());
        synced.put("put", arguments -> Stages.after(() -> facts.putAll((Map<?, ?>) arguments[1])));
        failovers.put(
                "load",
                any -> completedFuture(rows.keySet().stream()
                        .collect(Collectors.toMap(
                                name -> name, name -> rows.get(name).duplicate()))));
        failovers.put("write", arguments -> write((Map<?, ?>) arguments[2]));
        pushes.put("find", any -> Optional.empty());
        pushes.put("readers", any -> (Executor) Runnable::run);
        leader.put("clockMs", any -> completedFuture(loop.nowMs()));
        BrokerPorts ports = new BrokerPorts(
                port(LocalPartitions.class, local),
                port(LocalCluster.class, cluster),
                port(MirrorJournal.class, journal),
                port(LossLedger.class, ledger),
                port(LocalGroups.class, groups),
                port(SyncedOffsets.class, synced),
                port(LocalPushes.class, pushes),
                null,
                port(FailoverStore.class, failovers),
                port(InternalRecords.class, internalRecords),
                port(SavedRanges.class, saved),
                port(BackupPoints.class, points));
        mirror = new LeaderContext(
                "m",
                new Settings(MirrorConfig.parse(configs), EngineOptions.DEFAULT),
                loop,
                ports,
                new MirrorMeters(new SimpleMeterRegistry(), "m", loop),
                new RelayBuffer());
        source = new SourceCluster(mirror, client, "source", other -> {});
        leaders = new PartitionLeaders(mirror, port(MirrorPeers.class, "on", any -> port(LeaderCalls.class, leader)));
        addTopic("t", 1);
    }

    private CompletableFuture<Void> write(Map<?, ?> changes) {
        if (!storesRows) {
            return failedFuture(new Refused(Errors.NOT_COORDINATOR.code(), "the coordinator has changed"));
        }
        changes.forEach((name, row) -> rows.compute((String) name, (same, before) -> (ByteBuffer) row));
        return completedFuture(null);
    }

    /** The role of a topic after a failover with these options, or after a drain if they have {@link Permit#DRAIN}. */
    public static TopicRole stopped(Permit... options) {
        return new TopicRole.Writable(
                new TopicRole.Stop("m", List.of(options).contains(Permit.DRAIN), false, false, Set.of(options)), null);
    }

    /** What the leader reports from now on. */
    public void report(PartitionStatus... statuses) {
        leader.put("statuses", any -> completedFuture(Statuses.snapshot(statuses)));
    }

    /** The code with which the stage has halted, or null if it has succeeded. */
    public StatusCode halt(CompletionStage<?> stage) {
        return result(stage.handle((value, failure) -> failure == null
                ? null
                : StatusCode.valueOf(((Halt) Causes.of(failure)).notice().code())));
    }

    public void configure(String key, String value) {
        configs.put(key, value);
        mirror.settings().change(MirrorConfig.parse(configs));
    }

    /** Gives the node the policy of {@code kagami move}. */
    public void makeBuffer() {
        setSizes(1 << 30, mirror.options().cutBytes());
    }

    /** The node gets no authorizer. */
    public Syncs newSyncs() {
        cluster.put("acls", any -> port(LocalAcls.class, "hasAuthorizer", none -> false));
        return new Syncs(mirror, source, leaders, new ConfigSync(mirror, source, leaders), loop::elapsedMs);
    }

    /** As {@link #source}, but these methods of its {@link ClusterClient} replace the stub's. */
    public SourceCluster sourceWith(Map<String, Function<Object[], Object>> methods) {
        Map<String, Function<Object[], Object>> all = new HashMap<>(Map.of(
                "metadata", any -> client.metadata(null),
                "lastMetadata", any -> client.lastMetadata(),
                "send", arguments -> client.sendToAny((ApiMessage) arguments[1]),
                "sendToAny", arguments -> client.sendToAny((ApiMessage) arguments[0]),
                "connect", any -> client.connect(1),
                "coordinator", any -> client.coordinator((byte) 0, "")));
        all.putAll(methods);
        SourceCluster other = new SourceCluster(mirror, port(ClusterClient.class, all), "source", clusterId -> {});
        result(other.metadata(null));
        return other;
    }

    /** See {@link EngineOptions#bufferBytes} and {@link EngineOptions#cutBytes}. */
    public void setSizes(long bufferBytes, long cutBytes) {
        EngineOptions usual = mirror.options();
        mirror.settings()
                .change(new EngineOptions(
                        usual.refreshIntervalMs(),
                        usual.adaptsRefresh(),
                        usual.fetchersPerBroker(),
                        usual.retry(),
                        usual.inFlightBytesMax(),
                        usual.frameBytesMax(),
                        usual.bytesPerSecond(),
                        usual.sourceHosts(),
                        usual.extraConnections(),
                        bufferBytes,
                        cutBytes));
    }

    /** Creates or replaces the topic on both clusters. */
    public void addTopic(String name, int partitions) {
        topics.put(name, new LocalTopic(name, TOPIC_ID, partitions, MIRRORED, TOPIC_ID, 1, -1, 0));
        client.putTopic(name, TOPIC_ID, partitions, Errors.NONE);
        refreshMetadata();
    }

    public void refreshMetadata() {
        assertThat(run(source.metadata(null))).isCompleted();
    }

    /** Syncs that run no round. */
    public Syncs idleSyncs() {
        cluster.putIfAbsent("acls", any -> port(LocalAcls.class, "hasAuthorizer", none -> false));
        Syncs syncs = new Syncs(mirror, source, leaders, new ConfigSync(mirror, source, leaders), loop::elapsedMs);
        syncs.close();
        return syncs;
    }

    /** @param names separated by spaces */
    public List<LocalTopic> topics(String names) {
        return Stream.of(names.split(" ")).map(topics::get).toList();
    }

    /** Applies a command to the topic "t". */
    public LocalTopic setRole(TopicRole role) {
        return setRole("t", role);
    }

    public LocalTopic setRole(String topic, TopicRole role) {
        return topics.compute(
                topic,
                (name, before) -> new LocalTopic(
                        name,
                        TOPIC_ID,
                        before.partitions(),
                        role,
                        TOPIC_ID,
                        before.desiredIndex() + 1,
                        role.isForwarded() ? 0 : -1,
                        before.forwardingIndex() + (role.isForwarded() ? 1 : 0)));
    }

    /** Runs the tasks that are due now. */
    public <T> CompletableFuture<T> run(CompletionStage<T> stage) {
        return run(stage, 0);
    }

    public <T> CompletableFuture<T> run(CompletionStage<T> stage, long ms) {
        loop.run(ms);
        return stage.toCompletableFuture();
    }

    /** The stage must succeed within this time. */
    public <T> T result(CompletionStage<T> stage, long ms) {
        assertThat(run(stage, ms)).isDone();
        return stage.toCompletableFuture().join();
    }

    public <T> T result(CompletionStage<T> stage) {
        return result(stage, 0);
    }

    /** The error by which the stage's failure is reported, or NONE. */
    public Errors error(CompletionStage<?> stage) {
        return result(stage.handle((value, failure) ->
                failure == null ? Errors.NONE : Errors.forCode(Refused.codeOf(Causes.of(failure)))));
    }
}
