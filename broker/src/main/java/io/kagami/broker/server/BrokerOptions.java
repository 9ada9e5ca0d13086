package io.kagami.broker.server;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.BrokerMirrors;
import io.kagami.broker.mirror.api.InspectionHandler.LazyTopic;
import io.kagami.broker.network.ConnectionLimits;
import io.kagami.broker.node.HeapPlan;
import io.kagami.broker.server.coordinators.GroupOptions;
import io.kagami.broker.server.coordinators.TxnOptions;
import io.kagami.broker.storage.clean.CleanerLoop;
import io.kagami.broker.transaction.TxnTopic;
import io.kagami.broker.transaction.core.TxnLimits;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.clean.Compactor;
import io.kagami.mirror.config.EngineOptions;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.client.AdvertisedHosts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates the broker's configuration into the options of its parts. Dynamic settings are read at each call. */
public final class BrokerOptions {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerOptions.class);

    private final BrokerConfig config;
    private final DynamicBrokerConfig live;
    private final BoundAddresses addresses;
    private final HeapPlan heapAtStart;

    public BrokerOptions(BrokerConfig config, DynamicBrokerConfig live, BoundAddresses addresses) {
        this.config = config;
        this.live = live;
        this.addresses = addresses;
        this.heapAtStart = HeapPlan.ofThisProcess(config.groups().stateBytesMax(), cleanerBytes(config.cleaning()));
    }

    public HeapPlan heap() {
        return heap(live.now().cleaning());
    }

    private HeapPlan heap(BrokerConfig.Cleaning cleaning) {
        long bytes = cleanerBytes(cleaning);
        return bytes == HeapPlan.AUTOMATIC ? heapAtStart : heapAtStart.withCleanerBytes(bytes);
    }

    private long cleanerBytes(BrokerConfig.Cleaning cleaning) {
        return live.isSet("log.cleaner.dedupe.buffer.size")
                ? cleaning.mapBytes() * cleaning.threads()
                : HeapPlan.AUTOMATIC;
    }

    public CleanerLoop.Settings cleanerSettings(BrokerConfig.Cleaning wanted) {
        HeapPlan heap = heap(wanted);
        long mapBytes = heap.cleanerMapBytes() / wanted.threads();
        Compactor.Limits limits =
                new Compactor.Limits(mapBytes, wanted.mapLoadFactor(), wanted.bufferBytes(), heap.inflatedBytesMax());
        return new CleanerLoop.Settings(wanted.threads(), wanted.bytesPerSecond(), wanted.backoffMs(), limits);
    }

    List<LazyTopic> lazyTopics() {
        return List.of(
                new LazyTopic(
                        OffsetsTopic.NAME,
                        "offsets.topic.replication.factor",
                        config.cluster().offsetsReplicationFactor()),
                new LazyTopic(
                        TxnTopic.NAME,
                        "transaction.state.log.replication.factor",
                        config.cluster().transactionsReplicationFactor()));
    }

    BrokerMirrors.Options mirrorOptions(MirrorCredentials credentials) {
        return new BrokerMirrors.Options(
                config.mirroring().statePartitions(),
                config.mirroring().stateReplicas(),
                this::engineOptions,
                credentials);
    }

    long ledgerRetentionMs() {
        return live.number(BrokerKey.MIRROR_LEDGER_RETENTION);
    }

    private EngineOptions engineOptions() {
        BrokerConfig.Mirroring wanted = live.now().mirroring();
        return new EngineOptions(
                wanted.refreshIntervalMs(),
                !live.isSet("mirror.metadata.refresh.interval.ms"),
                wanted.fetchersPerBroker(),
                new RetryPolicy(wanted.retryInitialMs(), wanted.retryMaxMs(), wanted.retryAttemptsMax()),
                wanted.inFlightBytesMax(),
                wanted.frameBytesMax(),
                wanted.bytesPerSecond(),
                AdvertisedHosts.of(
                        wanted.sourceHosts(),
                        addresses.listeners().values().stream()
                                .map(InetSocketAddress::getPort)
                                .toList()),
                !live.isSet("mirror.num.replica.fetchers"),
                live.number(BrokerKey.MIRROR_BUFFER_BYTES),
                HeapPlan.cutBytes());
    }

    GroupOptions groupOptions() {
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
                () -> Math.max(
                        wanted.offsetsRetentionMs(),
                        TimeUnit.MINUTES.toMillis(live.number(BrokerKey.OFFSETS_RETENTION))));
        OffsetsTopic topic = new OffsetsTopic(
                wanted.offsetsPartitions(),
                OffsetsTopic.DEFAULT_SEGMENT_BYTES,
                config.cluster().offsetsReplicationFactor());
        return new GroupOptions(
                limits,
                () -> live.now().groups().consumers(),
                topic,
                wanted.offsetsRetentionEveryMs(),
                heapAtStart.coordinatorLimitBytes(),
                addresses::advertised);
    }

    TxnOptions txnOptions() {
        BrokerConfig.Transactions wanted = config.transactions();
        return new TxnOptions(
                new TxnTopic(wanted.statePartitions(), config.cluster().transactionsReplicationFactor()),
                new TxnLimits(wanted.timeoutMaxMs(), wanted.idExpirationMs(), TxnLimits.DEFAULT.idsMax()));
    }

    public LogOptions logOptions(ClusterImage image, LogName name) {
        TopicImage topic = image.topics().get(name.topic());
        return logOptions(name.topic(), topic == null ? Map.of() : topic.configs());
    }

    public LogOptions logOptions(String topic, Map<String, String> overrides) {
        BrokerConfig now = live.now();
        LogOptions options = TopicConfigs.logOptions(overrides, OwnTopics.defaults(topic, now.topicDefaults()))
                .withProducerExpiryMs(live.isFrozen() ? Long.MAX_VALUE : now.producerExpiryMs());
        if (live.number(BrokerKey.MIRROR_BUFFER_BYTES) > 0 && !OwnTopics.contains(topic)) {
            return options.asBuffer();
        }
        return config.cleaning().enabled() ? options : options.with(neverDue(options.compaction()));
    }

    /** Size retention waits for a compaction that is due, which must not happen on a node without a cleaner. */
    private static LogOptions.Compaction neverDue(LogOptions.Compaction policy) {
        return new LogOptions.Compaction(
                policy.enabled(), policy.deleteRetentionMs(), policy.minLagMs(), Long.MAX_VALUE, 1);
    }

    public static ConnectionLimits.Limits connectionLimits(BrokerConfig.Connections wanted) {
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
}
