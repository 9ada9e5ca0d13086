package io.kagami.broker;

import io.kagami.broker.BrokerConfig.Listener;
import io.kagami.broker.api.ApiVersionsHandler;
import io.kagami.broker.api.Apis;
import io.kagami.broker.api.Handler;
import io.kagami.broker.api.HostPort;
import io.kagami.broker.api.admin.DeleteRecordsHandler;
import io.kagami.broker.api.admin.LogDirsHandler;
import io.kagami.broker.api.admin.MetadataApis;
import io.kagami.broker.api.admin.MetadataOptions;
import io.kagami.broker.api.admin.QuorumHandler;
import io.kagami.broker.api.coordinators.GroupApis;
import io.kagami.broker.api.coordinators.GroupOptions;
import io.kagami.broker.api.coordinators.TxnOptions;
import io.kagami.broker.api.fetch.FetchHandler;
import io.kagami.broker.api.fetch.OffsetsHandler;
import io.kagami.broker.api.guard.GuardedApis;
import io.kagami.broker.api.mirrors.HungDiskHandler;
import io.kagami.broker.api.produce.ProduceHandler;
import io.kagami.broker.api.security.MirrorAudit;
import io.kagami.broker.api.security.SecurityApis;
import io.kagami.broker.audit.SecurityWriter;
import io.kagami.broker.auth.BrokerSecurity;
import io.kagami.broker.clean.CleanerLoop;
import io.kagami.broker.clean.CleanerMeters;
import io.kagami.broker.clean.RecordRewriter;
import io.kagami.broker.cluster.QuorumHealth;
import io.kagami.broker.cluster.RaftCluster;
import io.kagami.broker.cluster.Rejoin;
import io.kagami.broker.config.DynamicBrokerConfig;
import io.kagami.broker.config.PeerConfig;
import io.kagami.broker.config.StatusPageAccess;
import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.coordinator.OffsetsTopic;
import io.kagami.broker.coordinator.TxnTopic;
import io.kagami.broker.core.cluster.Brokers;
import io.kagami.broker.core.cluster.ClusterRecord.LeaderEpochRaised;
import io.kagami.broker.core.cluster.ClusterRules;
import io.kagami.broker.core.cluster.OwnTopics;
import io.kagami.broker.core.cluster.Registration;
import io.kagami.broker.core.cluster.SecurityState;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.group.GroupLimits;
import io.kagami.broker.core.txn.TxnLimits;
import io.kagami.broker.disk.DiskLoop;
import io.kagami.broker.hang.DiskHang;
import io.kagami.broker.hang.DiskWatchLoop;
import io.kagami.broker.hang.HungDisks;
import io.kagami.broker.metrics.ClusterHealth;
import io.kagami.broker.metrics.ClusterMeters;
import io.kagami.broker.metrics.Meters;
import io.kagami.broker.metrics.Scrape;
import io.kagami.broker.metrics.ScrapeServer;
import io.kagami.broker.mirror.BrokerMirrors;
import io.kagami.broker.mirror.ClusterMembership;
import io.kagami.broker.mirror.MirrorAclsPort;
import io.kagami.broker.move.MoveLoops;
import io.kagami.broker.net.ConnectionLimits;
import io.kagami.broker.net.ConnectionRate;
import io.kagami.broker.net.SocketOptions;
import io.kagami.broker.net.SocketServer;
import io.kagami.broker.partition.LocalNode;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.PartitionLoops;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.peer.ClusterNetwork;
import io.kagami.broker.quota.ClientQuotas;
import io.kagami.broker.replication.DirectoryAuditLoop;
import io.kagami.broker.status.ClusterStatus;
import io.kagami.broker.status.StatusPage;
import io.kagami.broker.time.AwakeTime;
import io.kagami.broker.time.Clocks;
import io.kagami.broker.time.SettledClock;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.clean.Compactor;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileDisk;
import io.kagami.mirror.ConfigAdmission;
import io.kagami.mirror.EngineOptions;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.AdvertisedHosts;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.util.HashedWheelTimer;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of a broker, built and started in order and stopped in reverse. Addresses are taken first, so that a port in use is known
 * before a log is touched; clients are accepted last, so that none meets half a broker.
 */
public final class Broker implements AutoCloseable {
    /** Name of the file in the data directory that holds the bound addresses, one {@code listener=host:port} a line. */
    public static final String PORTS_FILE = "kagami.ports";

    private static final Logger LOG = LoggerFactory.getLogger(Broker.class);
    private static final int TIMER_TICK_MS = 10;
    private static final int INFLATED_MIN = 16 << 20;
    private static final int INFLATED_MAX = 128 << 20;

    private record Part(String name, AutoCloseable closing) {}

    /** What is read at the start alone; the rest is in {@link #live}. */
    private final BrokerConfig config;

    private final DynamicBrokerConfig live;
    private final InstantSource clock;
    private final BiConsumer<String, Throwable> fatal;
    private final UnaryOperator<Disk> dataDisk;
    private final Deque<Part> started = new ArrayDeque<>();
    private final Map<String, InetSocketAddress> bound = new LinkedHashMap<>();
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final Meters meters = new Meters(registry);
    private final Scrape exposition = new Scrape(registry);
    private final AtomicReference<Handler> apis = new AtomicReference<>();
    private final AtomicReference<String> missing = new AtomicReference<>("starting");
    private SocketServer server;
    private InetSocketAddress metricsAddress;
    private volatile RaftCluster cluster;
    private ClusterMember member;
    private volatile String clusterId;
    private boolean served;
    private boolean stoppedCleanly = true;
    private ClusterNetwork network;
    private BrokerSecurity security;
    private PartitionTable partitions;
    private volatile DiskWatchLoop diskWatch;
    private volatile HungDisks hungDisks;
    private volatile LogDirectory dataDirectories;
    private volatile GroupApis coordinators;
    private volatile BrokerMirrors runningMirrors;

    private Broker(
            BrokerConfig config,
            InstantSource clock,
            BiConsumer<String, Throwable> fatal,
            UnaryOperator<Disk> dataDisk) {
        this.dataDisk = dataDisk;
        this.config = config;
        this.live = new DynamicBrokerConfig(config);
        this.clock = clock;
        this.fatal = fatal;
    }

    /**
     * Starts everything and returns when clients are served; blocks meanwhile.
     *
     * @param fatal told what broke when a loop has met a bug; the process should end at once, its logs are recovered at the next start
     * @throws IOException when an address or a directory cannot be used; nothing is left running then
     */
    public static Broker start(BrokerConfig config, InstantSource clock, BiConsumer<String, Throwable> fatal)
            throws IOException {
        return start(config, clock, fatal, UnaryOperator.identity());
    }

    /** @param dataDisk wraps the disk of the log directories */
    static Broker start(
            BrokerConfig config, InstantSource clock, BiConsumer<String, Throwable> fatal, UnaryOperator<Disk> dataDisk)
            throws IOException {
        Broker broker = new Broker(config, clock, fatal, dataDisk);
        try {
            broker.start();
            return broker;
        } catch (IOException | RuntimeException | Error e) {
            broker.close();
            throw e;
        }
    }

    private void start() throws IOException {
        config.warnings().forEach(LOG::warn);
        diskWatch = begun(
                "disk watch",
                new DiskWatchLoop(
                        config.nodeId(),
                        config.logDirs(),
                        config.metadataDir(),
                        config.cluster().replicaLagMaxMs(),
                        fatal));
        diskWatch.bindTo(registry);
        security = begun("security", new BrokerSecurity(config, this::securityState, clock, registry));
        begun("JVM meters", exposition);
        listen();
        missing.set("opening the metadata in " + config.metadataDir());
        boolean metadataLost = MetadataDirectory.prepare(config);
        startNetwork();
        cluster = begun(
                "metadata",
                Rejoin.start(
                        config.metadataDir(),
                        config.nodeId(),
                        failure -> fatal.accept("the metadata log failed", failure),
                        onFailure -> RaftCluster.start(
                                config.metadataDir(),
                                config.nodeId(),
                                config.clusterId(),
                                clock,
                                onFailure,
                                new ControllerLink(
                                        config.cluster(), metadataLost, network, id -> clusterId = id, missing::set),
                                diskWatch.watch())));
        hungDisks = HungDisks.ofCluster(diskWatch, cluster, network.channel());
        network.recoveredAt(cluster.image().incidents().recoveryIndex());
        live.adopt(cluster.image());
        new ClusterMeters(cluster).bindTo(registry);
        Clocks clocks = clocks();
        missing.set("registering with the cluster");
        member = begun(
                "replication", new ClusterMember(config, live, endpoints(), cluster, network, clocks::awakeMs, fatal));
        begun("clean shutdown mark", this::markCleanShutdown);
        missing.set("recovering the logs in " + config.logDirs());
        DiskLoop disks = begun(
                "disk space",
                new DiskLoop(
                        cluster,
                        diskWatch.watch(),
                        config.logDirs(),
                        config.metadataDir(),
                        live::minFreeBytes,
                        clocks::awakeMs));
        LogDirectories logs = begun(
                "logs",
                LogDirectories.open(
                        dataDisk.apply(new FileDisk(FileDisk.filesMax(), disks::space)),
                        diskWatch.watch(),
                        config.logDirs(),
                        this::logOptions,
                        clock,
                        live.now().recoveryThreads()));
        dataDirectories = logs;
        missing.set("recording the state of the log directories in the metadata");
        DirectoryAuditLoop audit = begun("directory audit", member.auditOf(logs, diskWatch.watch(), fatal));
        LocalNode node = member.localNode(audit);
        audit.start(node.checkpoint().keySet());
        missing.set("opening the partitions");
        begun("connections", server::closeConnections);
        PartitionLoops loops =
                begun("partition loops", new PartitionLoops(config.partitionLoops(), diskWatch.watch(), fatal));
        partitions = new PartitionTable(
                logs, loops, this::logOptions, () -> live.now().topicDefaults(), node);
        begun("partitions", partitions::close);
        cluster.prepare((before, after) -> {
            live.adopt(after);
            partitions.follow(before, after);
        });
        partitions.begin(this::raiseLeaderEpochs).toCompletableFuture().join();
        meters.partitions(partitions, loops);
        meters.directories(logs);
        exposition.addDisks(logs);
        disks.start(logs, partitions, registry);
        BrokerConfig.Cleaning cleaning = config.cleaning();
        MoveLoops moves = begun("moves", new MoveLoops(logs.moves(), partitions::movable));
        live.follow(now -> moves.bytesPerSecond(live.moveBytesPerSecond()));
        begun("housekeeping", new HousekeepingLoop(partitions, logs, moves, clocks, cleaning.retentionEveryMs()))
                .start(() -> diskWatch.watch().task(config.metadataDir(), () -> member.checkpoint(partitions)));
        if (cleaning.enabled()) {
            CleanerLoop cleaner =
                    begun("cleaner", cleaner(cleanerSettings(live.now().cleaning()), clocks.settled()));
            live.follow(now -> cleaner.change(cleanerSettings(now.cleaning())));
        }
        missing.set("starting the request handlers");
        Listener controller = config.cluster().controllerListener();
        QuorumHandler quorum = new QuorumHandler(
                cluster,
                network::requestController,
                controller == null ? "" : controller.name(),
                this::advertised,
                clock);
        Handler audited = new MirrorAudit(Apis.of(families(logs, moves, clocks, quorum))::apply, security.audit());
        disks.connect(runningMirrors.calls());
        Handler authorized = security.authorizer().isPresent() ? new GuardedApis(audited, cluster::image) : audited;
        apis.set(new ClientQuotas(authorized, () -> cluster.image().security(), registry));
        network.serve(quorum.onControllerListener(authorized)::handle);
        writePorts();
        missing.set("waiting to be unfenced by the controller quorum");
        member.serve(partitions, diskWatch::requiresFencing);
        begun("watermark checkpoint", () -> member.checkpoint(partitions));
        begun("leaderships", member::handOver);
        served = true;
        server.start();
        missing.set(null);
        LOG.info("ready: {}", describe());
    }

    private Map<String, Registration.Endpoint> endpoints() {
        Map<String, Registration.Endpoint> endpoints = new HashMap<>();
        for (Listener listener : config.listeners()) {
            HostPort address = advertised(listener.name());
            endpoints.put(listener.name(), new Registration.Endpoint(address.host(), address.port()));
        }
        return endpoints;
    }

    /** A start that failed has closed its logs cleanly too, but may hide a crash that the cluster does not know of. */
    private void markCleanShutdown() throws IOException {
        if (served && stoppedCleanly) {
            member.markCleanShutdown();
        }
    }

    private CompletionStage<Void> raiseLeaderEpochs(List<LeaderEpochRaised> raises) {
        List<CompletableFuture<?>> parts = new ArrayList<>();
        for (int from = 0; from < raises.size(); from += ClusterRules.RAISES_MAX) {
            int to = Math.min(raises.size(), from + ClusterRules.RAISES_MAX);
            parts.add(cluster.raiseLeaderEpochs(raises.subList(from, to)).toCompletableFuture());
        }
        return CompletableFuture.allOf(parts.toArray(new CompletableFuture<?>[0]));
    }

    private static CleanerLoop.Settings cleanerSettings(BrokerConfig.Cleaning wanted) {
        Compactor.Limits limits = new Compactor.Limits(
                wanted.mapBytes(), wanted.mapLoadFactor(), wanted.bufferBytes(), inflatedBytesMax());
        return new CleanerLoop.Settings(wanted.threads(), wanted.bytesPerSecond(), wanted.backoffMs(), limits);
    }

    private CleanerLoop cleaner(CleanerLoop.Settings settings, InstantSource settled) {
        return new CleanerLoop(
                () -> List.copyOf(partitions.cleanables()),
                new RecordRewriter(inflatedBytesMax()),
                settings,
                new CleanerMeters(registry),
                settled);
    }

    private static int inflatedBytesMax() {
        return (int) Math.max(
                INFLATED_MIN, Math.min(INFLATED_MAX, Runtime.getRuntime().maxMemory() / 8));
    }

    private void listen() throws IOException {
        ConnectionLimits limits = new ConnectionLimits(connectionLimits(config.connections()));
        live.follow(now -> limits.set(connectionLimits(now.connections())));
        ConnectionRate rate = new ConnectionRate(config.connections().newPerSecond());
        live.follow(now -> rate.set(now.connections().newPerSecond()));
        server = begun(
                "network",
                new SocketServer(
                        new SocketOptions(
                                config.requestBytesMax(),
                                config.idleMs(),
                                config.sendBufferBytes(),
                                config.receiveBufferBytes()),
                        limits,
                        rate,
                        config.networkThreads(),
                        (request, session) -> apis.get().handle(request, session),
                        security::of,
                        meters));
        live.follow(now -> server.threads(now.networkThreads()));
        for (Listener each : config.listeners()) {
            bound.put(
                    each.name(),
                    server.bind(
                            each.name(), each.address().host(), each.address().port()));
        }
        if (config.metricsListener() != null) {
            StatusPage page = begun(
                    "status page",
                    new StatusPage(
                            StatusPageAccess.of(config), new PageSource(), clock, () -> System.nanoTime() / 1_000_000));
            ScrapeServer scrape =
                    begun("metrics", new ScrapeServer(exposition::text, this::missing, this::troubles, page));
            metricsAddress = scrape.start(
                    server.io(),
                    config.metricsListener().host(),
                    config.metricsListener().port());
            page.startSampling(server.io(), metricsAddress.getAddress());
        }
    }

    /** The controller listener accepts connections before the metadata log is open. */
    private void startNetwork() throws IOException {
        network = begun(
                "cluster network",
                ClusterNetwork.start(
                        PeerConfig.of(config),
                        security::openController,
                        () -> clusterId == null ? config.clusterId() : clusterId,
                        () -> cluster == null ? Brokers.NONE : cluster.image().brokers()));
        server.expectBrokers(network::expectsPeers);
    }

    private Handler apiVersions() {
        Handler versions = new ApiVersionsHandler(() -> cluster.image().clusterId(), config.nodeId());
        return (request, session) -> versions.handle(request, session)
                .thenApply(response -> network.recognizePeer(request, session, response));
    }

    private SecurityState securityState() {
        return cluster == null ? SecurityState.EMPTY : cluster.image().security();
    }

    private Clocks clocks() {
        AwakeTime time = new AwakeTime(System::nanoTime);
        // on a thread that hears the clients whose deadlines it is for
        server.io().scheduleWithFixedDelay(time::look, AwakeTime.LOOK_MS, AwakeTime.LOOK_MS, TimeUnit.MILLISECONDS);
        return new Clocks(clock, new SettledClock(clock, System::nanoTime), time);
    }

    private List<Map<Short, Handler>> families(
            LogDirectories logs, MoveLoops moves, Clocks clocks, QuorumHandler quorum) {
        HashedWheelTimer timer = new HashedWheelTimer(
                new DefaultThreadFactory("fetch-timer", true), TIMER_TICK_MS, TimeUnit.MILLISECONDS);
        begun("timer", timer::stop);
        int inflatedBytesMax = inflatedBytesMax();
        FetchHandler fetch = new FetchHandler(
                partitions,
                timer,
                config.fetchBytesMax(),
                config.fetchSessions(),
                listener -> new FetchHandler.Here(
                        config.nodeId(),
                        advertised(listener).host(),
                        advertised(listener).port()),
                () -> Instant.ofEpochMilli(clocks.awakeMs()),
                member.leaderThrottle());
        cluster.listen(fetch::follow);
        OffsetsHandler offsets = new OffsetsHandler(partitions, inflatedBytesMax);

        GroupApis groups = begun(
                "coordinators",
                GroupApis.start(cluster, partitions, network.peers(), groupOptions(), txnOptions(), clocks));
        coordinators = groups;
        LogDirsHandler directories = new LogDirsHandler(logs, partitions, moves::look);
        List<Map<Short, Handler>> families = new ArrayList<>();
        families.add(Map.of(
                ApiKeys.API_VERSIONS.id,
                apiVersions(),
                ApiKeys.PRODUCE.id,
                new ProduceHandler(partitions, groups.transactions(), inflatedBytesMax, clock),
                ApiKeys.FETCH.id,
                fetch,
                ApiKeys.LIST_OFFSETS.id,
                (Handler) offsets::listOffsets,
                ApiKeys.OFFSET_FOR_LEADER_EPOCH.id,
                (Handler) offsets::offsetForLeaderEpoch,
                ApiKeys.DELETE_RECORDS.id,
                new DeleteRecordsHandler(partitions),
                ApiKeys.DESCRIBE_LOG_DIRS.id,
                directories,
                ApiKeys.ALTER_REPLICA_LOG_DIRS.id,
                (Handler) directories::alter));
        families.add(quorum.handlers());
        families.add(Map.of(PrivateApi.NODE_MESSAGES.key(), ClusterNetwork::refuseNodeMessages));
        families.add(groups.handlers());
        SecurityWriter securityWriter = new SecurityWriter(cluster, security.audit());
        families.add(SecurityApis.handlers(securityWriter, security.authorizer().isPresent()));
        MirrorCredentials credentials = config.mirrorSecurity().credentials(new ClusterMembership(cluster));
        ConfigAdmission admission = new ConfigAdmission(credentials);
        BrokerMirrors mirrors = begun(
                "mirrors",
                BrokerMirrors.start(
                        cluster,
                        partitions,
                        network.peers(),
                        groups.local(),
                        this::engineOptions,
                        new BrokerMirrors.StoreOptions(
                                config.mirroring().statePartitions(),
                                config.mirroring().stateReplicas(),
                                config.replicationFactor()),
                        credentials,
                        clock,
                        registry,
                        Broker::problem,
                        this::topicDefault,
                        partitions.cleaning(),
                        new MirrorAclsPort(securityWriter, security.authorizer())));
        runningMirrors = mirrors;
        exposition.addOffsets(config, cluster, partitions, groups.groups(), mirrors.calls());
        exposition.addCertificates(security::certificateExpiry, cluster, credentials);
        partitions.phases(mirrors::phase);
        groups.retainOffsets(mirrors.offsetRetention());
        groups.openTransactions();
        families.add(HungDiskHandler.around(
                mirrors.handlers(admission),
                config.nodeId(),
                node -> cluster.applied().brokers().isActive(node),
                hungDisks));
        families.add(MetadataApis.handlers(
                cluster,
                new MetadataOptions(
                        this::advertised,
                        config.autoCreateTopics(),
                        config.deleteTopics(),
                        config.numPartitions(),
                        config.replicationFactor(),
                        config.topicDefaults(),
                        config.shown(),
                        live,
                        Map.of(
                                OffsetsTopic.NAME,
                                groupOptions().topic().asMade(),
                                TxnTopic.NAME,
                                txnOptions().topic().asMade())),
                (topic, partition) -> partitions
                        .get(topic, partition)
                        .map(Partition::readable)
                        .orElse(true),
                admission));
        // stopped first: what waits is answered while everything behind it still works
        begun("waiting fetches", fetch::stop);
        begun("listeners", server::stopAccepting);
        return families;
    }

    private static String problem(String key, String value) {
        return TopicConfigs.problem(Map.of(key, value)).orElse(null);
    }

    private String topicDefault(String key) {
        return TopicConfigs.known(key)
                ? TopicConfigs.value(key, Map.of(), live.now().topicDefaults())
                : null;
    }

    private EngineOptions engineOptions() {
        BrokerConfig.Mirroring wanted = live.now().mirroring();
        return new EngineOptions(
                wanted.refreshIntervalMs(),
                wanted.fetchersPerBroker(),
                new RetryPolicy(wanted.retryInitialMs(), wanted.retryMaxMs(), wanted.retryAttemptsMax()),
                wanted.inFlightBytesMax(),
                wanted.frameBytesMax(),
                wanted.bytesPerSecond(),
                AdvertisedHosts.of(
                        wanted.sourceHosts(),
                        bound.values().stream().map(InetSocketAddress::getPort).toList()),
                !live.isSet("mirror.num.replica.fetchers"));
    }

    private GroupOptions groupOptions() {
        BrokerConfig.Groups wanted = config.groups();
        GroupLimits usual = GroupLimits.DEFAULT;
        GroupLimits limits = new GroupLimits(
                wanted.sessionTimeoutMinMs(),
                wanted.sessionTimeoutMaxMs(),
                wanted.initialRebalanceDelayMs(),
                usual.newMemberMs(),
                wanted.membersMax(),
                usual.memberBytesMax(),
                usual.groupBytesMax(),
                usual.groupsMax(),
                wanted.offsetMetadataBytesMax(),
                wanted.offsetsRetentionMs());
        return GroupOptions.defaults(this::advertised)
                .with(limits, wanted.offsetsPartitions(), wanted.offsetsRetentionEveryMs())
                .withReplicationFactor(config.cluster().offsetsReplicationFactor())
                .with(() -> live.now().groups().consumers());
    }

    private TxnOptions txnOptions() {
        BrokerConfig.Transactions wanted = config.transactions();
        return new TxnOptions(
                new TxnTopic(wanted.statePartitions(), config.cluster().transactionsReplicationFactor()),
                new TxnLimits(wanted.timeoutMaxMs(), wanted.idExpirationMs(), TxnLimits.DEFAULT.idsMax()));
    }

    private LogOptions logOptions(LogName name) {
        TopicImage topic = cluster.image().topics().get(name.topic());
        return logOptions(name.topic(), topic == null ? Map.of() : topic.configs());
    }

    private LogOptions logOptions(String topic, Map<String, String> overrides) {
        BrokerConfig now = live.now();
        return TopicConfigs.logOptions(overrides, OwnTopics.defaults(topic, now.topicDefaults()))
                .withProducerExpiryMs(now.producerExpiryMs());
    }

    private static ConnectionLimits.Limits connectionLimits(BrokerConfig.Connections wanted) {
        Map<InetAddress, Integer> ofAddress = new HashMap<>();
        wanted.ofHost().forEach((host, count) -> {
            try {
                for (InetAddress each : InetAddress.getAllByName(host)) {
                    ofAddress.put(each, count);
                }
            } catch (UnknownHostException e) {
                LOG.warn("max.connections.per.ip.overrides: host {} cannot be resolved; its override is ignored", host);
            }
        });
        return new ConnectionLimits.Limits(wanted.max(), wanted.perAddress(), Map.copyOf(ofAddress));
    }

    /** What clients of a listener are told; a free port is known by now. */
    private HostPort advertised(String listener) {
        BrokerConfig.HostPort told = config.advertised().get(listener);
        InetSocketAddress address = bound.get(listener);
        if (told == null) {
            return new HostPort(hostOf(listener), address.getPort());
        }
        return new HostPort(told.host(), told.port() == 0 ? address.getPort() : told.port());
    }

    private String hostOf(String listener) {
        return config.listeners().stream()
                .filter(each -> each.name().equals(listener))
                .findFirst()
                .orElseThrow()
                .address()
                .host();
    }

    private <T extends AutoCloseable> T begun(String name, T part) {
        started.push(new Part(name, part));
        return part;
    }

    /** Empty when clients are served. */
    private List<String> missing() {
        String what = missing.get();
        return what == null
                ? List.of()
                : Stream.concat(Stream.of(what), DiskHang.lines(diskWatch.hangs()).stream())
                        .toList();
    }

    /** What an operator should know of the data, though clients are served. */
    private List<String> troubles() {
        List<String> troubles = new ArrayList<>(DiskHang.lines(hungDisks.all()));
        troubles.addAll(coordinators.troubles());
        troubles.addAll(ClusterHealth.troubles(cluster.image(), cluster.quorum().problem()));
        troubles.addAll(QuorumHealth.of(cluster).troubles());
        partitions.fullDisks().describe().ifPresent(troubles::add);
        for (LogDirectory.State each : dataDirectories.states()) {
            List<String> found = new ArrayList<>(each.trouble().stream().toList());
            if (each.offline() > 0) {
                found.add(each.offline() + " of its " + each.logs() + " logs are offline");
            }
            if (!found.isEmpty()) {
                troubles.add("data directory " + each.path() + ": " + String.join("; ", found));
            }
        }
        return troubles;
    }

    /** The listener opens first, so the page is also requested while the other parts do not exist yet. */
    private final class PageSource implements StatusPage.Source {
        @Override
        public ClusterStatus cluster() {
            List<String> reasons = missing();
            return reasons.isEmpty()
                    ? ClusterStatus.of(config.nodeId(), cluster.image(), cluster.quorum(), troubles())
                    : ClusterStatus.notReady(config.nodeId(), String.join("; ", reasons));
        }

        @Override
        public Map<String, MirrorSpec> mirrors() {
            return missing.get() == null ? cluster.image().mirrors() : Map.of();
        }

        @Override
        public CompletionStage<MirrorDescription> describe(String mirror) {
            return runningMirrors.describe(mirror);
        }
    }

    /** Real addresses by listener name. */
    public Map<String, InetSocketAddress> addresses() {
        return Map.copyOf(bound);
    }

    /** Null when there is no metrics listener. */
    public InetSocketAddress metricsAddress() {
        return metricsAddress;
    }

    private void writePorts() {
        List<String> lines = new ArrayList<>();
        bound.forEach((name, address) -> lines.add(name + "=" + text(address)));
        if (metricsAddress != null) {
            lines.add("METRICS=" + text(metricsAddress));
        }
        for (Path directory : config.logDirs()) {
            Path fresh = directory.resolve(PORTS_FILE + ".tmp");
            try {
                Files.write(fresh, lines, StandardCharsets.UTF_8);
                Files.move(
                        fresh,
                        directory.resolve(PORTS_FILE),
                        StandardCopyOption.ATOMIC_MOVE,
                        StandardCopyOption.REPLACE_EXISTING);
                return;
            } catch (IOException e) {
                LOG.warn("{} cannot be written in {}: {}", PORTS_FILE, directory, e.toString());
            }
        }
    }

    private String describe() {
        List<String> listeners = new ArrayList<>();
        bound.forEach((name, address) -> listeners.add(name + "://" + text(address)));
        String version = Broker.class.getPackage().getImplementationVersion();
        return "Kagami " + (version == null ? "(development)" : version) + ", node " + config.nodeId() + " of cluster "
                + cluster.image().clusterId() + ", listeners "
                + (listeners.isEmpty() ? "none for clients" : String.join(",", listeners))
                + (metricsAddress == null ? "" : ", metrics http://" + text(metricsAddress)) + ", transport "
                + Transports.name();
    }

    private static String text(InetSocketAddress address) {
        return new BrokerConfig.HostPort(address.getAddress().getHostAddress(), address.getPort()).toString();
    }

    /** Stops everything in reverse order; a part that fails to stop does not keep the others from it. */
    @Override
    public void close() {
        stop();
    }

    /** A number that grows while the node keeps making disk calls. */
    long diskProgress() {
        return diskWatch.progress();
    }

    /** As {@link #close}; false when a part failed to stop, which is in the log. */
    boolean stop() {
        missing.set("stopping");

        while (!started.isEmpty()) {
            Part part = started.pop();
            try {
                part.closing().close();
            } catch (Exception | Error e) {
                stoppedCleanly = false;
                LOG.error("stopping the {} failed", part.name(), e);
            }
        }
        return stoppedCleanly;
    }
}
