package io.kagami.broker.server;

import io.kagami.broker.admin.DeleteRecordsHandler;
import io.kagami.broker.admin.LogDirsHandler;
import io.kagami.broker.admin.MetadataApis;
import io.kagami.broker.admin.MetadataOptions;
import io.kagami.broker.admin.PatternAdmission;
import io.kagami.broker.admin.QuorumHandler;
import io.kagami.broker.admin.StreamsTopics;
import io.kagami.broker.bucket.Backup;
import io.kagami.broker.bucket.collect.Upkeep;
import io.kagami.broker.bucket.read.BucketReads;
import io.kagami.broker.bucket.round.OnlyCopy;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.ListenerSecurityConfig;
import io.kagami.broker.core.group.GroupSettings;
import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.group.api.StreamsGroupHandler;
import io.kagami.broker.group.share.ShareLeader;
import io.kagami.broker.group.share.api.ShareApis;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.mirror.BrokerMirrors;
import io.kagami.broker.mirror.api.CommandTable;
import io.kagami.broker.mirror.api.HungDiskHandler;
import io.kagami.broker.mirror.api.VersionHandler;
import io.kagami.broker.mirror.kept.NodeKeptRanges;
import io.kagami.broker.mirror.kept.OffloadedRanges;
import io.kagami.broker.mirror.ports.ClusterMembership;
import io.kagami.broker.mirror.ports.ClusterMetadataPort;
import io.kagami.broker.mirror.ports.MirrorAclsPort;
import io.kagami.broker.mirror.ports.QuotasPort;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.mirror.undo.BucketPoints;
import io.kagami.broker.monitoring.metrics.Reachability;
import io.kagami.broker.monitoring.metrics.Scrape;
import io.kagami.broker.network.SocketServer;
import io.kagami.broker.network.api.ApiVersionsHandler;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.check.NodeCapacity;
import io.kagami.broker.network.check.NodeCheck;
import io.kagami.broker.network.check.NodeFindings;
import io.kagami.broker.network.check.RecoveryFindings;
import io.kagami.broker.network.peer.ClusterNetwork;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.node.Clocks;
import io.kagami.broker.node.HeapPlan;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.api.disk.DiskReads;
import io.kagami.broker.partition.api.fetch.FetchHandler;
import io.kagami.broker.partition.api.fetch.OffsetsHandler;
import io.kagami.broker.partition.api.fetch.RackAwareReader;
import io.kagami.broker.partition.api.produce.ForwardedWrites;
import io.kagami.broker.partition.api.produce.ProduceHandler;
import io.kagami.broker.security.api.ImportHandler;
import io.kagami.broker.security.api.MirrorAudit;
import io.kagami.broker.security.api.SecurityApis;
import io.kagami.broker.security.audit.SecurityWriter;
import io.kagami.broker.security.auth.BrokerSecurity;
import io.kagami.broker.security.auth.ListenerOffers;
import io.kagami.broker.security.auth.LoginOffers;
import io.kagami.broker.security.certificate.ListenerCertificates;
import io.kagami.broker.security.certificate.MirrorCertificates;
import io.kagami.broker.security.guard.GuardedApis;
import io.kagami.broker.security.quota.ClientQuotas;
import io.kagami.broker.security.quota.MutationQuotas;
import io.kagami.broker.server.coordinators.GroupApis;
import io.kagami.broker.server.coordinators.GroupProtocols;
import io.kagami.broker.storage.hang.HungDisks;
import io.kagami.broker.storage.move.MoveLoops;
import io.kagami.broker.storage.repair.NodeFiles;
import io.kagami.broker.storage.repair.RepairLoop;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.broker.storage.scrub.ClusterScrub;
import io.kagami.broker.storage.scrub.InternalScrub;
import io.kagami.broker.storage.scrub.LocalScrub;
import io.kagami.broker.storage.scrub.ScrubCheckpoint;
import io.kagami.broker.storage.scrub.ScrubLoop;
import io.kagami.broker.transaction.TxnTopic;
import io.kagami.broker.transaction.api.TransactionalAppends;
import io.kagami.log.LogDirectories;
import io.kagami.log.disk.DiskWatch;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.disk.WatchedDisk;
import io.kagami.mirror.config.admission.ConfigAdmission;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.platform.Platform;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.util.Timer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiKeys;

/** Starts the coordinators, the mirrors and the scrub of a node whose partitions are open, and connects each API to its handler. */
public final class RequestHandlers {
    private static final int TIMER_TICK_MS = 10;

    public record Node(
            BrokerConfig config,
            DynamicBrokerConfig live,
            BrokerOptions options,
            BoundAddresses bound,
            BrokerSecurity security,
            SocketServer server,
            ClusterNetwork network,
            RaftCluster cluster,
            ClusterMember member,
            Clocks clocks) {}

    public record Storage(
            FileDisk disk,
            LogDirectories logs,
            PartitionTable partitions,
            MoveLoops moves,
            NodeFiles files,
            DiskWatch watch,
            HungDisks hungDisks,
            Optional<BucketReads> reads) {}

    /** The parts behind the handlers. The caller starts the scrub's schedule. */
    public record Services(
            GroupApis coordinators,
            ShareLeader shares,
            BrokerMirrors mirrors,
            Repairs repairs,
            ScrubLoop scrub,
            ClusterScrub scrubs,
            NodeCheck nodes,
            Reachability reachability,
            Backup backup) {}

    /** The handlers of the client listeners and of the controller listener. */
    public record Wired(Handler clients, Handler controller, Services services) {}

    private final Node node;
    private final Storage storage;
    private final BrokerConfig config;
    private final RaftCluster cluster;
    private final PartitionTable partitions;
    private final DiskReads disks = new DiskReads();
    private final PrometheusMeterRegistry registry;
    private final Scrape exposition;
    private final StartedParts started;
    private final NodeFindings findings = new NodeFindings();
    private final List<Map<Short, Handler>> families = new ArrayList<>();

    public RequestHandlers(
            Node node, Storage storage, PrometheusMeterRegistry registry, Scrape exposition, StartedParts started) {
        this.node = node;
        this.storage = storage;
        this.config = node.config();
        this.cluster = node.cluster();
        this.partitions = storage.partitions();
        this.registry = registry;
        this.exposition = exposition;
        this.started = started;
    }

    /** Call it once. */
    public Wired start() {
        BrokerOptions options = node.options();
        BrokerSecurity security = node.security();
        QuorumHandler quorum = new QuorumHandler(
                cluster,
                node.network()::requestController,
                config.security().controller().map(ListenerSecurityConfig::name).orElse(""),
                node.bound()::advertised,
                node.clocks().wall());
        Timer timer = Platform.current().newWheelTimer("fetch-timer", TIMER_TICK_MS);
        started.add("timer", timer::stop);
        FetchHandler fetch = startFetchHandler(timer);
        NodeCalls calls = new NodeCalls(cluster, node.network().peers());
        GroupApis groups = started.add(
                "coordinators",
                GroupApis.start(
                        cluster,
                        partitions,
                        node.network().peers(),
                        calls,
                        options.groupOptions(),
                        options.txnOptions(),
                        node.clocks()));
        families.add(logHandlers(fetch, timer));
        families.add(quorum.handlers());
        families.add(groups.handlers());
        ShareLeader shareLeader = startShareLeader(calls, groups.groups());
        ShareApis shares = new ShareApis(
                cluster,
                calls,
                groups.groups(),
                shareLeader,
                timer,
                disks,
                config.fetchBytesMax(),
                options.heap().inflatedBytesMax());
        families.add(shares.handlers());
        SecurityWriter securityWriter = new SecurityWriter(cluster, security.audit());
        families.add(SecurityApis.handlers(securityWriter, security.authorizer().isPresent()));

        MirrorCredentials credentials = config.mirrorSecurity().credentials(new ClusterMembership(cluster));
        storage.files().addKeyFile(credentials, cluster, config.metadataDir());
        ConfigAdmission admission = new ConfigAdmission(
                credentials,
                feature -> cluster.image().brokers().supports(feature),
                Boolean.parseBoolean(BrokerKey.REMOTE_STORAGE.valueIn(config)));
        ShardContext shards =
                new ShardContext(cluster, partitions, calls, node.clocks().wall());
        MetadataOptions metadataOptions = metadataOptions();
        families.add(new StreamsGroupHandler(groups.groups(), new StreamsTopics(cluster, metadataOptions)::create)
                .handlers());
        ClusterMetadataPort metadata = new ClusterMetadataPort(
                cluster,
                partitions,
                () -> node.live().now().topicDefaults(),
                config.replicationFactor(),
                new MirrorAclsPort(securityWriter, config.security()),
                new QuotasPort(securityWriter),
                metadataOptions);
        NodeCheck nodes = nodeCheck(calls, groups);
        declareRetention();
        ListenerOffers offers =
                new ListenerOffers(config, security, node.clocks().wall());
        calls.serve(LoginOffers.class, key -> () -> CompletableFuture.completedFuture(offers.list()));
        Optional<OffloadedRanges> offloaded = storage.reads()
                .map(reads -> started.add(
                        "offloaded ranges", new OffloadedRanges(reads.store(), cluster::image, storage.logs())));
        NodeKeptRanges kept = started.add("kept ranges", new NodeKeptRanges(shards, storage.logs(), offloaded));
        BrokerMirrors mirrors = started.add(
                "mirrors",
                BrokerMirrors.start(
                        shards,
                        metadata,
                        groups.local(),
                        nodes,
                        kept,
                        started.add(
                                "backup points",
                                new BucketPoints(cluster, storage.reads().map(BucketReads::store))),
                        options.mirrorOptions(credentials),
                        registry));
        groups.failovers().probeSourcesWith(mirrors::sourceResponds);
        groups.mirroredCommits().askSourcesWith(mirrors::checkCommit);
        families.add(Map.of(
                ApiKeys.PRODUCE.id,
                new ProduceHandler(
                        partitions,
                        new TransactionalAppends(groups.transactions()::within)::append,
                        new ForwardedWrites(partitions, mirrors::forward),
                        groups.failovers(),
                        options.heap().inflatedBytesMax(),
                        node.clocks().wall())));
        exposition.addOffsets(config, cluster, partitions, groups.groups(), mirrors.calls());
        Backup backup = startBackup(calls, credentials);
        Services services = openScrub(groups, shareLeader, mirrors, nodes, backup);
        watchCertificates(credentials);
        partitions.upkeep().phases(mirrors::phase);
        groups.retainOffsets(mirrors.offsetRetention());
        mirrors.retainLedger(options::ledgerRetentionMs, node.clocks().settled());
        groups.openTransactions();

        VersionHandler versions = new VersionHandler(
                cluster, calls, node.network()::requestController, security.certificates()::findings);
        CommandTable commands = new CommandTable(
                cluster,
                HungDiskHandler.around(
                        config.nodeId(), id -> cluster.applied().brokers().isActive(id), storage.hungDisks()),
                config.cluster().interBrokerListener(),
                mirrors.handlers(admission, options.lazyTopics(), nodes, services.scrubs(), versions),
                new ImportHandler(
                        cluster,
                        security.audit(),
                        config.security(),
                        security.givenUsers(),
                        node.clocks().wall()));
        exposition.addUserImports(cluster, node.clocks().wall());
        families.add(commands.handlers());
        families.add(MetadataApis.handlers(cluster, metadataOptions, this::isReadable, admission));
        // These stop before the parts above, so that waiting requests still get their responses.
        started.add("waiting fetches", fetch::stop);
        started.add("share fetches", shares::stop);
        started.add("listeners", node.server()::stopAccepting);

        Handler routed = new GroupProtocols(
                config.groups().protocols(),
                new PatternAdmission(Apis.of(families)::apply, groups.patterns(), cluster::image));
        Handler audited = new MirrorAudit(routed, security.audit(), commands::auditEvent);
        Handler authorized =
                security.authorizer().isPresent() ? new GuardedApis(audited, cluster::image, commands::guard) : audited;
        return new Wired(
                new ClientQuotas(
                        new MutationQuotas(authorized, cluster::image, registry, Platform::nanoTime),
                        () -> cluster.image().security(),
                        registry),
                quorum.onControllerListener(authorized),
                services);
    }

    private FetchHandler startFetchHandler(Timer timer) {
        BoundAddresses bound = node.bound();
        FetchHandler fetch = new FetchHandler(
                partitions,
                disks,
                timer,
                config.fetchBytesMax(),
                config.fetchSessions(),
                node.options().heap().bytes(HeapPlan.Part.FETCH_SESSIONS),
                listener -> new FetchHandler.Here(
                        config.nodeId(),
                        bound.advertised(listener).host(),
                        bound.advertised(listener).port()),
                () -> Instant.ofEpochMilli(node.clocks().awakeMs()),
                node.member().leaderThrottle(),
                new RackAwareReader(
                        partitions,
                        config.rackAwareReplicaSelector(),
                        config.nodeId(),
                        config.cluster().fetchWaitMaxMs(),
                        registry));
        cluster.listen(fetch::follow);
        return fetch;
    }

    private ShareLeader startShareLeader(NodeCalls calls, GroupCoordinator coordinator) {
        GroupSettings settings = node.options().groupOptions().consumers().get().settings();
        int fetchWaitMaxMs = node.config().cluster().fetchWaitMaxMs();
        ShareLeader leader = started.add(
                "share partitions",
                new ShareLeader(cluster, partitions, calls, coordinator, settings, fetchWaitMaxMs, node.clocks()));
        findings.add(leader::findings);
        return leader;
    }

    private Map<Short, Handler> logHandlers(FetchHandler fetch, Timer timer) {
        OffsetsHandler offsets = new OffsetsHandler(
                partitions, disks, timer, node.options().heap().inflatedBytesMax());
        LogDirsHandler directories = new LogDirsHandler(storage.logs(), partitions, storage.moves()::look);
        return Map.of(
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
                (Handler) directories::alter);
    }

    private Handler apiVersions() {
        Handler versions = new ApiVersionsHandler(() -> cluster.image().clusterId(), config.nodeId());
        return (request, session) -> versions.handle(request, session)
                .thenApply(response -> node.network().recognizePeer(request, session, response));
    }

    private MetadataOptions metadataOptions() {
        return new MetadataOptions(
                node.bound()::advertised,
                config.autoCreateTopics(),
                config.deleteTopics(),
                config.numPartitions(),
                config.replicationFactor(),
                config.topicDefaults(),
                config.shown(),
                node.live(),
                Map.of(
                        OffsetsTopic.NAME,
                        node.options().groupOptions().topic().asMade(),
                        TxnTopic.NAME,
                        node.options().txnOptions().topic().asMade()));
    }

    private boolean isReadable(String topic, int partition) {
        return partitions.get(topic, partition).map(Partition::readable).orElse(true);
    }

    private NodeCheck nodeCheck(NodeCalls calls, GroupApis groups) {
        NodeCapacity capacity = new NodeCapacity(
                cluster, node.options()::heap, storage.disk()::segments, node.server(), groups::shardSizes);
        findings.add(capacity::findings);
        exposition.addCapacity(config.nodeId(), capacity);
        return new NodeCheck(cluster, calls, findings, capacity::coordinators, node.network()::requestController);
    }

    private void declareRetention() {
        if (config.cluster().broker()) {
            RetentionDeclaration retention =
                    started.add("retention declaration", new RetentionDeclaration(config, node.live(), cluster));
            retention.start();
            findings.add(retention::findings);
        }
    }

    private void watchCertificates(MirrorCredentials credentials) {
        ListenerCertificates listeners = node.security().certificates();
        findings.add(listeners::findings);
        exposition.addCertificates(listeners::expiry, cluster, credentials);
        if (config.cluster().broker()) {
            MirrorCertificates mirrors = started.add(
                    "certificates",
                    new MirrorCertificates(credentials, node.clocks().wall()));
            cluster.listen((before, after) -> mirrors.follow(after.mirrors().values()));
            findings.add(mirrors::findings);
        }
    }

    private Backup startBackup(NodeCalls calls, MirrorCredentials credentials) {
        Optional<BucketConfig> bucket = storage.reads().flatMap(any -> BucketConfig.of(config));
        if (config.cluster().broker()) {
            OnlyCopy.refuses(cluster.image(), bucket.map(BucketConfig::url).orElse(""))
                    .ifPresent(refusal -> {
                        throw new ConfigFault(refusal.text());
                    });
        }
        Backup backup = started.add(
                "backup",
                new Backup(
                        bucket,
                        storage.reads(),
                        cluster,
                        partitions,
                        calls,
                        credentials,
                        () -> {
                            Map<String, String> settings =
                                    new HashMap<>(node.live().now().topicDefaults());
                            settings.putAll(config.security().accessSettings());
                            return settings;
                        },
                        node.clocks().wall()));
        if (config.cluster().broker()) {
            findings.add(backup::findings);
            findings.add(backup::offloadFindings);
            backup.limitUploads(() -> node.live().number(BrokerKey.REMOTE_COPY_RATE));
            findings.add(partitions::findings);
            exposition.addBackup(backup);
            storage.reads().ifPresent(exposition::addBucketReads);
        }
        return backup;
    }

    private Services openScrub(
            GroupApis groups, ShareLeader shares, BrokerMirrors mirrors, NodeCheck nodes, Backup backup) {
        DynamicBrokerConfig live = node.live();
        Repairs repairs = started.add(
                "repairs",
                new RepairLoop(
                        cluster,
                        storage.logs(),
                        partitions,
                        mirrors.calls(),
                        mirrors.inspections(),
                        mirrors.states()::readState,
                        backup.upkeep().map(Upkeep::copy)));
        repairs.recordLossesIn(mirrors::onLoss, mirrors.damage()::unacknowledged);
        backup.offloadRepair().ifPresent(repair -> repairs.include(repair, mirrors.damage()::propose));
        ScrubCheckpoint checkpoint = new ScrubCheckpoint(
                new WatchedDisk(new FileDisk(), storage.watch()),
                config.metadataDir(),
                node.clocks().wall());
        ScrubLoop scrub = started.add(
                "scrub",
                new ScrubLoop(
                        partitions,
                        config.cluster().broker(),
                        repairs,
                        storage.files(),
                        checkpoint,
                        live.scrubSettings()));
        backup.upkeep().map(Upkeep::scrub).ifPresent(scrub::include);
        live.follow(now -> scrub.configure(live.scrubSettings()));
        findings.add(() -> scrub.status().findings());
        findings.add(() -> RecoveryFindings.of(storage.logs()));
        exposition.addScrub(scrub::status, repairs, mirrors.damage()::ledLosses);
        InternalScrub internal = started.add("scrub of the internal topics", new InternalScrub(partitions, repairs));
        ClusterScrub scrubs = new ClusterScrub(
                cluster,
                mirrors.calls(),
                node.network()::requestController,
                new LocalScrub(config.nodeId(), scrub, internal));
        Reachability reachability = Reachability.serve(config.nodeId(), mirrors.calls());
        return new Services(groups, shares, mirrors, repairs, scrub, scrubs, nodes, reachability, backup);
    }
}
