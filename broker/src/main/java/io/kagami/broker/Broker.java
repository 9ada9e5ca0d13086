package io.kagami.broker;

import io.kagami.broker.BrokerConfig.Listener;
import io.kagami.broker.api.ApiVersionsHandler;
import io.kagami.broker.api.Apis;
import io.kagami.broker.api.Handler;
import io.kagami.broker.api.admin.DeleteRecordsHandler;
import io.kagami.broker.api.admin.LogDirsHandler;
import io.kagami.broker.api.admin.MetadataApis;
import io.kagami.broker.api.admin.MetadataOptions;
import io.kagami.broker.api.admin.QuorumHandler;
import io.kagami.broker.api.coordinators.GroupApis;
import io.kagami.broker.api.fetch.FetchHandler;
import io.kagami.broker.api.fetch.OffsetsHandler;
import io.kagami.broker.api.fetch.RackAwareReader;
import io.kagami.broker.api.guard.GuardedApis;
import io.kagami.broker.api.mirrors.CommandTable;
import io.kagami.broker.api.mirrors.HungDiskHandler;
import io.kagami.broker.api.produce.ForwardedWrites;
import io.kagami.broker.api.produce.ProduceHandler;
import io.kagami.broker.api.security.MirrorAudit;
import io.kagami.broker.api.security.SecurityApis;
import io.kagami.broker.audit.SecurityWriter;
import io.kagami.broker.auth.BrokerSecurity;
import io.kagami.broker.check.NodeCapacity;
import io.kagami.broker.check.NodeCheck;
import io.kagami.broker.check.NodeFindings;
import io.kagami.broker.clean.CleanerLoop;
import io.kagami.broker.clean.CleanerMeters;
import io.kagami.broker.clean.RecordRewriter;
import io.kagami.broker.cluster.QuorumHealth;
import io.kagami.broker.cluster.RaftCluster;
import io.kagami.broker.config.ListenerSecurityConfig;
import io.kagami.broker.config.MetricsConfig;
import io.kagami.broker.config.StatusPageAccess;
import io.kagami.broker.coordinator.OffsetsTopic;
import io.kagami.broker.coordinator.TxnTopic;
import io.kagami.broker.core.cluster.Brokers;
import io.kagami.broker.core.cluster.ClusterRules;
import io.kagami.broker.core.cluster.SecurityState;
import io.kagami.broker.core.cluster.TopicRecord.LeaderEpochRaised;
import io.kagami.broker.core.cluster.TopicRecord.LeaderEpochsRaised;
import io.kagami.broker.disk.DiskLoop;
import io.kagami.broker.hang.DiskHang;
import io.kagami.broker.hang.DiskWatchLoop;
import io.kagami.broker.hang.HungDisks;
import io.kagami.broker.heap.HeapPlan;
import io.kagami.broker.metrics.CatchUp;
import io.kagami.broker.metrics.ClusterHealth;
import io.kagami.broker.metrics.ClusterMeters;
import io.kagami.broker.metrics.Meters;
import io.kagami.broker.metrics.Scrape;
import io.kagami.broker.metrics.ScrapeServer;
import io.kagami.broker.mirror.BrokerMirrors;
import io.kagami.broker.mirror.ledger.KnownDamage;
import io.kagami.broker.mirror.ports.ClusterMembership;
import io.kagami.broker.mirror.ports.ClusterMetadataPort;
import io.kagami.broker.mirror.ports.MirrorAclsPort;
import io.kagami.broker.mirror.retain.RetainLoop;
import io.kagami.broker.mirror.shard.ShardContext;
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
import io.kagami.broker.repair.NodeFiles;
import io.kagami.broker.repair.RepairLoop;
import io.kagami.broker.repair.Repairs;
import io.kagami.broker.replication.DirectoryAuditLoop;
import io.kagami.broker.rpc.NodeCalls;
import io.kagami.broker.scrub.ClusterScrub;
import io.kagami.broker.scrub.InternalScrub;
import io.kagami.broker.scrub.LocalScrub;
import io.kagami.broker.scrub.ScrubCheckpoint;
import io.kagami.broker.scrub.ScrubLoop;
import io.kagami.broker.status.ClusterStatus;
import io.kagami.broker.status.StatusPage;
import io.kagami.broker.time.AwakeTime;
import io.kagami.broker.time.Clocks;
import io.kagami.broker.time.SettledClock;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogDirectory;
import io.kagami.log.ProducerMemory;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.disk.WatchedDisk;
import io.kagami.mirror.ConfigAdmission;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.mirror.status.TotalLag;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.SystemPlatform;
import io.kagami.protocol.status.NodeScrub;
import io.kagami.protocol.status.StatusCode;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.util.Timer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

    private record Part(String name, AutoCloseable closing) {}

    /** What is read at the start alone; the rest is in {@link #live}. */
    private final BrokerConfig config;

    private final DynamicBrokerConfig live;
    private final InstantSource clock;
    private final BiConsumer<String, Throwable> fatal;
    private final UnaryOperator<Disk> dataDisk;
    private final Deque<Part> started = new ArrayDeque<>();
    private final BoundAddresses bound;
    private final BrokerOptions options;
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final Meters meters = new Meters(registry);
    private final Scrape exposition = new Scrape(registry);
    private final AtomicReference<Handler> apis = new AtomicReference<>();
    private final AtomicReference<String> missing = new AtomicReference<>("starting");
    private final NodeFindings findings = new NodeFindings();
    private final NodeFiles files = new NodeFiles();
    private SocketServer server;
    private volatile RaftCluster cluster;
    private ClusterMember member;
    private volatile String clusterId;
    private boolean served;
    private boolean stoppedCleanly = true;
    private ClusterNetwork network;
    private BrokerSecurity security;
    private FileDisk fileDisk;
    private PartitionTable partitions;
    private volatile DiskWatchLoop diskWatch;
    private volatile HungDisks hungDisks;
    private volatile LogDirectory dataDirectories;
    private volatile GroupApis coordinators;
    private volatile BrokerMirrors runningMirrors;
    private Repairs repairs;
    private volatile ScrubLoop scrub;
    private volatile ClusterScrub scrubs;
    private CommandTable commands;

    private Broker(
            BrokerConfig config,
            InstantSource clock,
            BiConsumer<String, Throwable> fatal,
            UnaryOperator<Disk> dataDisk) {
        this.dataDisk = dataDisk;
        this.config = config;
        this.live = new DynamicBrokerConfig(config);
        this.bound = new BoundAddresses(config);
        this.options = new BrokerOptions(config, live, bound);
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
        return start(config, clock, fatal, dataDisk, Map.of());
    }

    /** @param scramUsers SCRAM credentials by user and mechanism, for users that the metadata lacks */
    static Broker start(
            BrokerConfig config,
            InstantSource clock,
            BiConsumer<String, Throwable> fatal,
            UnaryOperator<Disk> dataDisk,
            Map<String, Map<String, String>> scramUsers)
            throws IOException {
        Broker broker = new Broker(config, clock, fatal, dataDisk);
        try {
            broker.start(scramUsers);
            return broker;
        } catch (IOException | RuntimeException | Error e) {
            broker.close();
            throw e;
        }
    }

    private void start(Map<String, Map<String, String>> scramUsers) throws IOException {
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
        security = begun("security", new BrokerSecurity(config, this::securityState, scramUsers, clock, registry));
        begun("JVM meters", exposition);
        listen();
        missing.set("opening the metadata in " + config.metadataDir());
        boolean metadataLost = MetadataDirectory.prepare(config);
        startNetwork();
        cluster = begun(
                "metadata",
                RaftCluster.start(
                        config.metadataDir(),
                        config.nodeId(),
                        config.clusterId(),
                        clock,
                        failure -> fatal.accept("the metadata log failed", failure),
                        new ControllerLink(config.cluster(), metadataLost, network, id -> clusterId = id, missing::set),
                        diskWatch.watch(),
                        options.heap().replicasMax()));
        hungDisks = HungDisks.ofCluster(diskWatch, cluster, network.channel());
        network.recoveredAt(cluster.image().incidents().recoveryIndex());
        live.adopt(cluster.image());
        applyHeapPlan();
        new ClusterMeters(cluster).bindTo(registry);
        Clocks clocks = clocks();
        missing.set("registering with the cluster");
        member = begun("replication", new ClusterMember(config, live, cluster, network, diskWatch::awakeMs, fatal));
        member.register(config, bound.endpoints());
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
                        diskWatch::awakeMs));
        fileDisk = FileDisk.limitedTo(server.logFilesMax(), options.heap().segmentsMax(), disks::space);
        server.reserveFiles(fileDisk::reservedFiles);
        LogDirectories logs = begun(
                "logs",
                LogDirectories.open(
                        dataDisk.apply(fileDisk),
                        diskWatch.watch(),
                        config.logDirs(),
                        name -> options.logOptions(cluster.image(), name),
                        member::hostedTopicId,
                        clock,
                        live.now().recoveryThreads()));
        dataDirectories = logs;
        missing.set("recording the state of the log directories in the metadata");
        DirectoryAuditLoop audit = begun("directory audit", member.auditOf(logs, diskWatch.watch(), fatal));
        LocalNode node = member.localNode(audit);
        audit.start(node.checkpoint().keySet());
        files.add(cluster::scrub);
        files.add(logs::scrubFiles);
        files.add((check, pace) -> audit.scrub(check));
        files.add((check, pace) -> member.scrub(check));
        missing.set("opening the partitions");
        begun("connections", server::closeConnections);
        PartitionLoops loops =
                begun("partition loops", new PartitionLoops(config.partitionLoops(), diskWatch.watch(), fatal));
        partitions = new PartitionTable(
                logs, loops, options::logOptions, () -> live.now().topicDefaults(), node);
        begun("partitions", partitions::close);
        cluster.prepare((before, after) -> {
            live.adopt(after);
            partitions.follow(before, after);
        });
        partitions.reopening().begin(this::raiseLeaderEpochs).toCompletableFuture().join();
        meters.partitions(partitions, loops);
        meters.directories(logs);
        exposition.addDisks(logs);
        disks.start(logs, partitions, registry);
        BrokerConfig.Cleaning cleaning = config.cleaning();
        MoveLoops moves = begun("moves", new MoveLoops(logs.moves(), partitions::movable));
        live.follow(now -> moves.bytesPerSecond(live.moveBytesPerSecond()));
        begun("housekeeping", new HousekeepingLoop(partitions, logs, moves, clocks, cleaning.retentionEveryMs()))
                .start(
                        config.producerExpiryMs(),
                        () -> diskWatch.watch().task(config.metadataDir(), () -> member.checkpoint(partitions)));
        if (cleaning.enabled()) {
            CleanerLoop cleaner =
                    begun("cleaner", cleaner(options.cleanerSettings(live.now().cleaning()), clocks.settled()));
            live.follow(now -> cleaner.change(options.cleanerSettings(now.cleaning())));
        }
        missing.set("starting the request handlers");

        QuorumHandler quorum = new QuorumHandler(
                cluster,
                network::requestController,
                config.security().controller().map(ListenerSecurityConfig::name).orElse(""),
                bound::advertised,
                clock);
        Handler routed = Apis.of(families(logs, moves, clocks, quorum))::apply;
        Handler audited = new MirrorAudit(routed, security.audit(), commands::auditEvent);
        disks.connect(runningMirrors.calls());
        Handler authorized =
                security.authorizer().isPresent() ? new GuardedApis(audited, cluster::image, commands::guard) : audited;
        apis.set(new ClientQuotas(authorized, () -> cluster.image().security(), registry));
        network.serve(quorum.onControllerListener(authorized)::handle);
        bound.writePorts();
        missing.set("waiting to be unfenced by the controller quorum");
        member.serve(partitions, diskWatch::requiresFencing);
        begun("watermark checkpoint", () -> member.checkpoint(partitions));
        begun("leaderships", member::handOver);
        served = true;
        scrub.start();
        server.start();
        missing.set(null);
        missingVoters().ifPresent(LOG::warn);
        LOG.info("ready: {}", describe());
    }

    private void applyHeapPlan() {
        HeapPlan heap = options.heap();
        LOG.info("heap plan for {}", heap);
        if (heap.isOvercommitted()) {
            LOG.warn(StatusCode.HEAP_OVERCOMMITTED
                    .of(heap.committedBytes(), heap.heapBytes())
                    .text());
        }
        ProducerMemory.PROCESS.limitTo(
                heap.bytes(HeapPlan.Part.PRODUCERS), heap.bytes(HeapPlan.Part.PRODUCER_SNAPSHOTS));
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
            parts.add(cluster.propose(new LeaderEpochsRaised(raises.subList(from, to)))
                    .toCompletableFuture());
        }
        return CompletableFuture.allOf(parts.toArray(new CompletableFuture<?>[0]));
    }

    private CleanerLoop cleaner(CleanerLoop.Settings settings, InstantSource settled) {
        return new CleanerLoop(
                () -> List.copyOf(partitions.upkeep().cleanables()),
                new RecordRewriter(options.heap().inflatedBytesMax()),
                settings,
                new CleanerMeters(registry),
                settled);
    }

    private void listen() throws IOException {
        ConnectionLimits limits = new ConnectionLimits(BrokerOptions.connectionLimits(config.connections()));
        live.follow(now -> limits.set(BrokerOptions.connectionLimits(now.connections())));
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
            bound.addListener(
                    each.name(),
                    server.bind(
                            each.name(), each.address().host(), each.address().port()));
        }
        if (config.metricsListener() != null) {
            StatusPage page = begun(
                    "status page",
                    new StatusPage(
                            StatusPageAccess.of(config),
                            new PageSource(),
                            clock,
                            () -> Platform.nanoTime() / 1_000_000));
            ScrapeServer scrape = begun(
                    "metrics",
                    new ScrapeServer(
                            exposition::text,
                            this::missing,
                            () -> CatchUp.missing(config.nodeId(), cluster.image(), cluster.quorum()),
                            this::troubles,
                            page));
            try {
                bound.metrics(scrape.start(
                        server.io(),
                        config.metricsListener().host(),
                        config.metricsListener().port()));
            } catch (IOException e) {
                if (MetricsConfig.isListenerSet(config)) {
                    throw e;
                }
                // Kafka's files for several nodes on one machine do not know this port.
                LOG.warn(
                        "{}. This node serves no metrics and no health checks until metrics.listener names a free port",
                        e.getMessage());
                return;
            }
            page.startSampling(server.io(), bound.metrics().getAddress());
        }
    }

    /** The controller listener accepts connections before the metadata log is open. */
    private void startNetwork() throws IOException {
        network = begun(
                "cluster network",
                ClusterNetwork.start(
                        PeerConfig.of(config, security::tls),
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
        AwakeTime time = new AwakeTime(Platform::nanoTime);
        // on a thread that hears the clients whose deadlines it is for
        server.io().scheduleWithFixedDelay(time::look, AwakeTime.LOOK_MS, AwakeTime.LOOK_MS, TimeUnit.MILLISECONDS);
        return new Clocks(clock, new SettledClock(clock, Platform::nanoTime), time);
    }

    private List<Map<Short, Handler>> families(
            LogDirectories logs, MoveLoops moves, Clocks clocks, QuorumHandler quorum) {
        Timer timer = Platform.current().newWheelTimer("fetch-timer", TIMER_TICK_MS);
        begun("timer", timer::stop);
        int inflatedBytesMax = options.heap().inflatedBytesMax();
        FetchHandler fetch = new FetchHandler(
                partitions,
                timer,
                config.fetchBytesMax(),
                config.fetchSessions(),
                options.heap().bytes(HeapPlan.Part.FETCH_SESSIONS),
                listener -> new FetchHandler.Here(
                        config.nodeId(),
                        bound.advertised(listener).host(),
                        bound.advertised(listener).port()),
                () -> Instant.ofEpochMilli(clocks.awakeMs()),
                member.leaderThrottle(),
                new RackAwareReader(
                        partitions,
                        config.rackAwareReplicaSelector(),
                        config.nodeId(),
                        config.cluster().fetchWaitMaxMs(),
                        registry));
        cluster.listen(fetch::follow);
        OffsetsHandler offsets = new OffsetsHandler(partitions, inflatedBytesMax);

        NodeCalls calls = new NodeCalls(cluster, network.peers());
        GroupApis groups = begun(
                "coordinators",
                GroupApis.start(
                        cluster,
                        partitions,
                        network.peers(),
                        calls,
                        options.groupOptions(),
                        options.txnOptions(),
                        clocks));
        coordinators = groups;
        LogDirsHandler directories = new LogDirsHandler(logs, partitions, moves::look);
        List<Map<Short, Handler>> families = new ArrayList<>();
        families.add(Map.of(
                ApiKeys.API_VERSIONS.id,
                apiVersions(),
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
        families.add(groups.handlers());
        SecurityWriter securityWriter = new SecurityWriter(cluster, security.audit());
        families.add(SecurityApis.handlers(securityWriter, security.authorizer().isPresent()));
        MirrorCredentials credentials = config.mirrorSecurity().credentials(new ClusterMembership(cluster));
        files.addKeyFile(credentials, cluster, config.metadataDir());
        ConfigAdmission admission = new ConfigAdmission(credentials);
        ShardContext node = new ShardContext(cluster, partitions, calls, clock);
        MetadataOptions metadataOptions = new MetadataOptions(
                bound::advertised,
                config.autoCreateTopics(),
                config.deleteTopics(),
                config.numPartitions(),
                config.replicationFactor(),
                config.topicDefaults(),
                config.shown(),
                live,
                Map.of(
                        OffsetsTopic.NAME,
                        options.groupOptions().topic().asMade(),
                        TxnTopic.NAME,
                        options.txnOptions().topic().asMade()));
        ClusterMetadataPort metadata = new ClusterMetadataPort(
                cluster,
                partitions,
                () -> live.now().topicDefaults(),
                config.replicationFactor(),
                new MirrorAclsPort(securityWriter, security.authorizer()),
                metadataOptions);
        NodeCapacity capacity =
                new NodeCapacity(cluster, options::heap, fileDisk::segments, server, groups::shardSizes);
        findings.add(capacity::findings);
        exposition.addCapacity(config.nodeId(), capacity);
        NodeCheck nodes = new NodeCheck(cluster, node.calls(), findings, capacity::coordinators);
        begun("retained segments", new RetainLoop(node, logs.newRetainedSegments()))
                .start();
        BrokerMirrors mirrors = begun(
                "mirrors",
                BrokerMirrors.start(
                        node, metadata, groups.local(), nodes, options.mirrorOptions(credentials), registry));
        runningMirrors = mirrors;
        families.add(Map.of(
                ApiKeys.PRODUCE.id,
                new ProduceHandler(
                        partitions,
                        groups.transactions(),
                        new ForwardedWrites(partitions, mirrors::forward),
                        inflatedBytesMax,
                        clock)));
        exposition.addOffsets(config, cluster, partitions, groups.groups(), mirrors.calls());
        repairs = begun(
                "repairs",
                new RepairLoop(cluster, logs, partitions, mirrors.calls(), mirrors.inspections(), mirrors.states()));
        openScrub(mirrors);
        exposition.addCertificates(security::certificateExpiry, cluster, credentials);
        partitions.upkeep().phases(mirrors::phase);
        groups.retainOffsets(mirrors.offsetRetention());
        mirrors.retainLedger(options.ledgerRetentionMs(), clocks.settled());
        groups.openTransactions();
        commands = new CommandTable(
                cluster,
                HungDiskHandler.around(
                        config.nodeId(), id -> cluster.applied().brokers().isActive(id), hungDisks),
                config.cluster().interBrokerListener(),
                mirrors.handlers(admission, options.lazyTopics(), nodes, scrubs));
        families.add(commands.handlers());
        families.add(MetadataApis.handlers(
                cluster,
                metadataOptions,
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

    private void openScrub(BrokerMirrors mirrors) {
        repairs.recordLossesIn(mirrors::onLoss);
        ScrubCheckpoint checkpoint =
                new ScrubCheckpoint(new WatchedDisk(new FileDisk(), diskWatch.watch()), config.metadataDir(), clock);
        scrub = begun(
                "scrub",
                new ScrubLoop(partitions, config.cluster().broker(), repairs, files, checkpoint, live.scrubSettings()));
        live.follow(now -> scrub.configure(live.scrubSettings()));
        findings.add(() -> scrub.status().findings());
        exposition.addScrub(scrub::status, repairs, mirrors.damage()::ledLosses);
        InternalScrub internal = begun("scrub of the internal topics", new InternalScrub(partitions, repairs));
        scrubs = new ClusterScrub(
                cluster, mirrors.calls(), network::requestController, new LocalScrub(config.nodeId(), scrub, internal));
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

    private Optional<String> missingVoters() {
        return QuorumHealth.missingVoters(
                cluster.quorum(), config.cluster().voters().keySet());
    }

    /** What an operator should know of the data, though clients are served. */
    private List<String> troubles() {
        List<String> troubles = new ArrayList<>(DiskHang.lines(hungDisks.all()));
        scrub.status().describe(config.nodeId()).findings().forEach(found -> troubles.add(found.text()));
        KnownDamage.findings(runningMirrors.damage().ledLosses()).forEach(found -> troubles.add(found.text()));
        troubles.addAll(coordinators.troubles());
        troubles.addAll(ClusterHealth.troubles(cluster.image(), cluster.quorum().problem()));
        troubles.addAll(QuorumHealth.of(cluster).troubles());
        missingVoters().ifPresent(troubles::add);
        troubles.addAll(network.channel().problems());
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

        @Override
        public CompletionStage<TotalLag> lag(String mirror) {
            return runningMirrors.lag(mirror);
        }

        @Override
        public CompletionStage<List<NodeScrub>> scrubs() {
            return missing.get() == null ? scrubs.describeAll() : CompletableFuture.completedFuture(List.of());
        }
    }

    /** Real addresses by listener name. */
    public Map<String, InetSocketAddress> addresses() {
        return bound.listeners();
    }

    /** Null when there is no metrics listener. */
    public InetSocketAddress metricsAddress() {
        return bound.metrics();
    }

    private String describe() {
        String version = Broker.class.getPackage().getImplementationVersion();
        return "Kagami " + (version == null ? "(development)" : version) + ", node " + config.nodeId() + " of cluster "
                + cluster.image().clusterId() + ", " + bound + ", transport "
                + SystemPlatform.transport();
    }

    /** Stops everything in reverse order; a part that fails to stop does not keep the others from it. */
    @Override
    public void close() {
        stop();
    }

    RaftCluster cluster() {
        return cluster;
    }

    PartitionTable partitions() {
        return partitions;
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
