package io.kagami.broker;

import io.kagami.broker.bucket.download.LogRefills;
import io.kagami.broker.bucket.read.BucketReads;
import io.kagami.broker.bucket.store.ObjectStores;
import io.kagami.broker.config.Addresses;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerConfig.Listener;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.config.MetricsConfig;
import io.kagami.broker.config.StatusPageAccess;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRules;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochRaised;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochsRaised;
import io.kagami.broker.mirror.BrokerMirrors;
import io.kagami.broker.monitoring.metrics.ClusterMeters;
import io.kagami.broker.monitoring.metrics.Meters;
import io.kagami.broker.monitoring.metrics.Scrape;
import io.kagami.broker.monitoring.metrics.ScrapeServer;
import io.kagami.broker.monitoring.status.StatusPage;
import io.kagami.broker.network.ConnectionLimits;
import io.kagami.broker.network.ConnectionRate;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.SocketOptions;
import io.kagami.broker.network.SocketServer;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.peer.ClusterNetwork;
import io.kagami.broker.network.peer.PeerConfig;
import io.kagami.broker.node.AwakeTime;
import io.kagami.broker.node.Clocks;
import io.kagami.broker.node.HeapPlan;
import io.kagami.broker.node.SettledClock;
import io.kagami.broker.partition.LocalNode;
import io.kagami.broker.partition.PartitionLoops;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.replication.DirectoryAuditLoop;
import io.kagami.broker.security.auth.BrokerSecurity;
import io.kagami.broker.security.quota.AddressQuotas;
import io.kagami.broker.server.BoundAddresses;
import io.kagami.broker.server.BrokerOptions;
import io.kagami.broker.server.ClusterMember;
import io.kagami.broker.server.ControllerLink;
import io.kagami.broker.server.DynamicBrokerConfig;
import io.kagami.broker.server.HousekeepingLoop;
import io.kagami.broker.server.NodeHealth;
import io.kagami.broker.server.RequestHandlers;
import io.kagami.broker.server.StartedParts;
import io.kagami.broker.storage.clean.CleanerLoop;
import io.kagami.broker.storage.clean.CleanerMeters;
import io.kagami.broker.storage.clean.RecordRewriter;
import io.kagami.broker.storage.disk.DiskLoop;
import io.kagami.broker.storage.hang.DiskWatchLoop;
import io.kagami.broker.storage.hang.HungDisks;
import io.kagami.broker.storage.move.MoveLoops;
import io.kagami.broker.storage.repair.NodeFiles;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.broker.tools.MetadataDirectory;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogStart;
import io.kagami.log.ProducerMemory;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileDisk;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.BuildInfo;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.SystemPlatform;
import io.kagami.protocol.records.InflationLimit;
import io.kagami.protocol.status.StatusCode;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.message.RequestHeaderData;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of a broker, built and started in order and stopped in reverse. Addresses are taken first, so that a port in use is known
 * before a log is touched; clients are accepted last, so that none meets half a broker.
 */
public final class Broker implements AutoCloseable {
    /** Name of the file in the data directory that holds the bound addresses, one {@code listener=host:port} a line. */
    public static final String PORTS_FILE = Addresses.PORTS_FILE;

    private static final Logger LOG = LoggerFactory.getLogger(Broker.class);
    private static final long REFILL_POLL_NANOS = 50_000_000;

    /** What is read at the start alone; the rest is in {@link #live}. */
    private final BrokerConfig config;

    private final DynamicBrokerConfig live;
    private final InstantSource clock;
    private final BiConsumer<String, Throwable> fatal;
    private final UnaryOperator<Disk> dataDisk;
    private final StartedParts started = new StartedParts();
    private final BoundAddresses bound;
    private final BrokerOptions options;
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final Scrape exposition = new Scrape(registry);
    private final Meters meters = new Meters(registry);
    private final AtomicReference<Handler> apis = new AtomicReference<>();
    private final NodeHealth health;
    private final NodeFiles files = new NodeFiles();
    private SocketServer server;
    private volatile RaftCluster cluster;
    private ClusterMember member;
    private volatile String clusterId;
    private boolean served;
    private ClusterNetwork network;
    private BrokerSecurity security;
    private PartitionTable partitions;
    private volatile DiskWatchLoop diskWatch;

    // The simulation inspects these two parts.
    volatile BrokerMirrors runningMirrors;
    volatile Repairs repairs;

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
        this.health = new NodeHealth(config, () -> diskWatch.hangs());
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
        return new Broker(config, clock, fatal, dataDisk).startOrClose(scramUsers, true);
    }

    /** Starts a single node that binds none of its listeners. Only {@link #serve} reaches it. */
    static Broker startUnbound(BrokerConfig config, BiConsumer<String, Throwable> fatal, UnaryOperator<Disk> dataDisk)
            throws IOException {
        return new Broker(config, Platform.current().wallClock(), fatal, dataDisk).startOrClose(Map.of(), false);
    }

    private Broker startOrClose(Map<String, Map<String, String>> scramUsers, boolean binds) throws IOException {
        try {
            start(scramUsers, binds);
            return this;
        } catch (IOException | RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    /** Serves a mirror request of this process, which has every right. */
    CompletionStage<Body> serve(PrivateApi api, Body body) {
        String listener = config.listeners().getFirst().name();
        Request request = new Request(
                ApiTable.find(api.key()),
                new RequestHeaderData().setRequestApiKey(api.key()).setRequestApiVersion(api.latestVersion()),
                PrivateMessages.request(api, body),
                Unpooled.EMPTY_BUFFER,
                Platform.nanoTime());
        return apis.get()
                .handle(request, new Session(bound.listeners().get(listener), listener))
                .thenApply(response -> ((PrivateMessage) response).body());
    }

    private void start(Map<String, Map<String, String>> scramUsers, boolean binds) throws IOException {
        LOG.info("Kagami {}", BuildInfo.CURRENT.summary());
        config.warnings().forEach(LOG::warn);
        diskWatch = started.add(
                "disk watch",
                new DiskWatchLoop(
                        config.nodeId(),
                        config.logDirs(),
                        config.metadataDir(),
                        config.cluster().replicaLagMaxMs(),
                        fatal));
        diskWatch.bindTo(registry);
        security = started.add("security", new BrokerSecurity(config, this::currentImage, scramUsers, clock, registry));
        started.add("JVM meters", exposition);
        listen(binds);
        health.notReady("opening the metadata in " + config.metadataDir());
        boolean metadataLost = MetadataDirectory.prepare(config);
        startNetwork();
        cluster = started.add(
                "metadata",
                RaftCluster.start(
                        config.metadataDir(),
                        config.nodeId(),
                        config.clusterId(),
                        clock,
                        failure -> fatal.accept("the metadata log failed", failure),
                        new ControllerLink(
                                config.cluster(), metadataLost, network, id -> clusterId = id, health::notReady),
                        diskWatch.watch(),
                        options.heap().heapUnits()));
        security.certificates().joined(cluster);
        HungDisks hungDisks = HungDisks.ofCluster(diskWatch, cluster, network.channel());
        network.recoveredAt(cluster.image().incidents().recoveryIndex());
        live.adopt(cluster.image());
        applyHeapPlan();
        new ClusterMeters(cluster).bindTo(registry);
        Clocks clocks = clocks();
        health.notReady("registering with the cluster");
        member = started.add(
                "replication", new ClusterMember(config, live, cluster, network, diskWatch::awakeMs, fatal));
        member.register(config, bound.endpoints());
        started.add("clean shutdown mark", this::markCleanShutdown);
        LogStart logStart = new LogStart(live.now().recoveryThreads(), member::mayOpenLater, clock);
        health.watch(logStart);
        health.notReady("recovering the logs in " + config.logDirs());
        DiskLoop disks = started.add(
                "disk space",
                new DiskLoop(
                        cluster,
                        diskWatch.watch(),
                        config.logDirs(),
                        config.metadataDir(),
                        live::minFreeBytes,
                        diskWatch::awakeMs));
        FileDisk fileDisk = FileDisk.limitedTo(server.logFilesMax(), disks::space);
        cluster.listen((before, after) -> fileDisk.fitSegments(
                options.heap().segmentsMax(after.topicIndex().heapOn(config.nodeId()))));
        server.reserveFiles(fileDisk::reservedFiles);
        LogDirectories logs = started.add(
                "logs",
                LogDirectories.open(
                        dataDisk.apply(fileDisk),
                        diskWatch.watch(),
                        config.logDirs(),
                        name -> options.logOptions(cluster.image(), name),
                        member::hostedTopicId,
                        clock,
                        logStart));
        health.notReady("recording the state of the log directories in the metadata");
        DirectoryAuditLoop audit = started.add("directory audit", member.auditOf(logs, diskWatch.watch(), fatal));
        LocalNode node = member.localNode(audit);
        audit.start(node.checkpoint().keySet());
        files.add(cluster::scrub);
        files.add(logs::scrubFiles);
        files.add((check, pace) -> audit.scrub(check));
        files.add((check, pace) -> member.scrub(check));
        health.notReady("opening the partitions");
        started.add("connections", server::closeConnections);
        PartitionLoops loops =
                started.add("partition loops", new PartitionLoops(config.partitionLoops(), diskWatch.watch(), fatal));
        partitions = new PartitionTable(
                logs, loops, options::logOptions, () -> live.now().topicDefaults(), node);
        started.add("partitions", partitions::close);
        Optional<BucketReads> reads = bucketReads(disks);
        reads.ifPresent(bucket -> partitions.readEvictedFrom(bucket::log));
        reads.ifPresent(bucket -> partitions.refillWith(started.add("log refills", new LogRefills(bucket.store()))));
        partitions.watch(cluster::applied);
        cluster.prepare((before, after) -> {
            live.adopt(after);
            partitions.follow(before, after);
        });
        partitions
                .reopening()
                .begin(this::raiseLeaderEpochs)
                .toCompletableFuture()
                .join();
        meters.partitions(partitions, loops);
        meters.directories(logs);
        exposition.addDisks(logs);
        disks.start(logs, partitions, registry);
        BrokerConfig.Cleaning cleaning = config.cleaning();
        MoveLoops moves = started.add("moves", new MoveLoops(logs.moves(), partitions::movable));
        live.follow(now -> moves.bytesPerSecond(live.moveBytesPerSecond()));
        started.add("housekeeping", new HousekeepingLoop(partitions, logs, moves, clocks, cleaning.retentionEveryMs()))
                .start(
                        config.producerExpiryMs(),
                        () -> diskWatch.watch().task(config.metadataDir(), () -> member.checkpoint(partitions)));
        if (cleaning.enabled()) {
            CleanerLoop cleaner = started.add(
                    "cleaner", cleaner(options.cleanerSettings(live.now().cleaning()), clocks.settled()));
            live.follow(now -> cleaner.change(options.cleanerSettings(now.cleaning())));
        }
        awaitInternalLogs();
        health.notReady("starting the request handlers");

        RequestHandlers handlers = new RequestHandlers(
                new RequestHandlers.Node(
                        config, live, options, bound, security, server, network, cluster, member, clocks),
                new RequestHandlers.Storage(
                        fileDisk, logs, partitions, moves, files, diskWatch.watch(), hungDisks, reads),
                registry,
                exposition,
                started);
        RequestHandlers.Wired wired = handlers.start();
        health.watch(new NodeHealth.Parts(cluster, network, hungDisks, logs, partitions, wired.services()));
        runningMirrors = wired.services().mirrors();
        repairs = wired.services().repairs();
        disks.connect(runningMirrors.calls());
        apis.set(wired.clients());
        network.serve(wired.controller()::handle);
        bound.writePorts();
        health.notReady("waiting to be unfenced by the controller quorum");
        member.serve(partitions, diskWatch::requiresFencing);
        started.add("watermark checkpoint", () -> member.checkpoint(partitions));
        started.add("leaderships", member::handOver);
        served = true;
        wired.services().scrub().start();
        server.limits().applyQuota(new AddressQuotas(() -> cluster.image().security(), Platform::nanoTime)::admit);
        server.start();
        if (config.metricsListener() != null) {
            wired.services().reachability().start(cluster, server.io());
        }
        health.ready();
        health.missingVoters().ifPresent(LOG::warn);
        LOG.info("ready: {}", describe());
    }

    /** The coordinators of a single node read their logs at the start. A node of a cluster leads nothing yet. */
    private void awaitInternalLogs() throws IOException {
        for (Optional<String> awaited = partitions.internalAwaitingBucket();
                awaited.isPresent();
                awaited = partitions.internalAwaitingBucket()) {
            health.notReady("refilling the lost logs from the bucket, such as " + awaited.get());
            LockSupport.parkNanos(REFILL_POLL_NANOS);
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("The start was interrupted while it waited for the bucket");
            }
        }
    }

    private Optional<BucketReads> bucketReads(DiskLoop disks) {
        Optional<BucketConfig> bucket = config.cluster().broker() ? BucketConfig.of(config) : Optional.empty();
        return bucket.map(present -> started.add(
                "bucket reads",
                BucketReads.of(
                        started.add("bucket", ObjectStores.open(present)),
                        live::number,
                        config.logDirs().stream().map(disks::space).toList())));
    }

    private void applyHeapPlan() {
        HeapPlan heap = options.heap();
        LOG.info("heap plan for {}", heap);
        InflationLimit.set(heap.inflatedBytesMax());
        if (heap.isOvercommitted()) {
            LOG.warn(StatusCode.HEAP_OVERCOMMITTED
                    .of("used", heap.committedBytes(), "limit", heap.heapBytes())
                    .text());
        }
        ProducerMemory.PROCESS.limitTo(
                heap.bytes(HeapPlan.Part.PRODUCERS), heap.bytes(HeapPlan.Part.PRODUCER_SNAPSHOTS));
    }

    /** A start that failed has closed its logs cleanly too, but may hide a crash that the cluster does not know of. */
    private void markCleanShutdown() throws IOException {
        if (served && started.stoppedCleanly()) {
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

    private void listen(boolean binds) throws IOException {
        ConnectionLimits limits = new ConnectionLimits(BrokerOptions.connectionLimits(config.connections()));
        live.follow(now -> limits.set(BrokerOptions.connectionLimits(now.connections())));
        ConnectionRate rate = new ConnectionRate(config.connections().newPerSecond());
        live.follow(now -> rate.set(now.connections().newPerSecond()));
        server = started.add(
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
            String host = each.address().host();
            int port = each.address().port();
            bound.addListener(
                    each.name(), binds ? server.bind(each.name(), host, port) : new InetSocketAddress(host, port));
        }
        if (config.metricsListener() != null) {
            StatusPage page = started.add(
                    "status page",
                    new StatusPage(StatusPageAccess.of(config), health, clock, () -> Platform.nanoTime() / 1_000_000));
            ScrapeServer scrape = started.add(
                    "metrics",
                    new ScrapeServer(exposition::text, health::missing, health::behind, health::troubles, page));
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
        network = started.add(
                "cluster network",
                ClusterNetwork.start(
                        PeerConfig.of(config, security::tls),
                        security::openController,
                        () -> clusterId == null ? config.clusterId() : clusterId,
                        () -> cluster == null ? Brokers.NONE : cluster.image().brokers()));
        server.expectBrokers(network::expectsPeers);
    }

    private ClusterImage currentImage() {
        return cluster == null ? ClusterState.EMPTY : cluster.image();
    }

    private Clocks clocks() {
        AwakeTime time = new AwakeTime(Platform::nanoTime);
        // on a thread that hears the clients whose deadlines it is for
        server.io().scheduleWithFixedDelay(time::look, AwakeTime.LOOK_MS, AwakeTime.LOOK_MS, TimeUnit.MILLISECONDS);
        return new Clocks(clock, new SettledClock(clock, Platform::nanoTime).unless(live::isFrozen), time);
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
        return "Kagami " + BuildInfo.CURRENT.version() + ", node " + config.nodeId() + " of cluster "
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
        health.notReady("stopping");
        return started.stop();
    }
}
