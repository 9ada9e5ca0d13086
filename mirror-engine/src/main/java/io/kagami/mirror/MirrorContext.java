package io.kagami.mirror;

import io.kagami.mirror.config.EngineOptions;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.config.Policy;
import io.kagami.mirror.config.Settings;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.configs.Offloading;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.copy.StartOffsets;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.RoleRules;
import io.kagami.mirror.core.role.Verdict;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.meters.MirrorMeters;
import io.kagami.mirror.ports.BackupPoints;
import io.kagami.mirror.ports.BrokerPorts;
import io.kagami.mirror.ports.FailoverStore;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.LagStore;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SavedRanges;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.ports.TopicCopy;
import io.kagami.protocol.ledger.LeftOut;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;

/** What all components of one mirror share. It gives no access to logs or partition states; {@link LeaderContext} does. */
public sealed class MirrorContext permits LeaderContext {
    final BrokerPorts ports;
    private final String name;
    private final Settings settings;
    private final MirrorExecutor executor;
    private final MirrorMeters meters;

    MirrorContext(String name, Settings settings, MirrorExecutor executor, BrokerPorts ports, MirrorMeters meters) {
        this.name = name;
        this.settings = settings;
        this.executor = executor;
        this.ports = ports;
        this.meters = meters;
    }

    public MirrorContext with(MirrorExecutor other) {
        return new MirrorContext(name, settings, other, ports, meters);
    }

    public String name() {
        return name;
    }

    /** Dynamic, so values read from them must not be cached. */
    public Settings settings() {
        return settings;
    }

    public MirrorExecutor executor() {
        return executor;
    }

    public MirrorMeters meters() {
        return meters;
    }

    public LocalCluster cluster() {
        return ports.cluster();
    }

    public LossLedger ledger() {
        return ports.ledger();
    }

    public LocalGroups groups() {
        return ports.groups();
    }

    public SyncedOffsets synced() {
        return ports.synced();
    }

    public LagStore lags() {
        return ports.lags();
    }

    public FailoverStore failovers() {
        return ports.failovers();
    }

    public InternalRecords internalRecords() {
        return ports.internalRecords();
    }

    public SavedRanges saved() {
        return ports.saved();
    }

    public BackupPoints points() {
        return ports.points();
    }

    public LocalPushes pushes() {
        return ports.pushes();
    }

    /** Where mirroring of the topic's first partition from that cluster last ended. It outlives the mirror. */
    public CompletionStage<Optional<LastPosition>> lastStop(String sourceClusterId, LocalTopic topic) {
        return ports.journal().readMemory(sourceClusterId, topic.topicId(), 0).thenApply(memory -> memory.stopped());
    }

    /** The offset up to which a failover would restore handed-over records, or -1. */
    public long restorableOffset(MirrorPartition partition) {
        return pushes().retained()
                .pending(partition)
                .map(CopyBack::restorableOffset)
                .orElse(-1L);
    }

    /** The end of the handed-over records that are being copied back, or -1. */
    public long handedOverOffset(MirrorPartition partition) {
        return pushes().retained().pending(partition).map(CopyBack::endOffset).orElse(-1L);
    }

    /** Whether this mirror has pushed the topic since it was last mirrored, which explains the growth of the source's. */
    public boolean hasPushed(String topic) {
        return pushes().find(topic)
                .filter(found -> found.push().mirror().equals(name))
                .isPresent();
    }

    /** Empty unless this mirror pushes the topic. */
    public Optional<LocalPushes.PushedTopic> pushed(String topic) {
        return pushes().find(topic)
                .filter(found ->
                        found.push().isActive() && found.push().mirror().equals(name));
    }

    public Leadership leadership() {
        return cluster().leadership();
    }

    public TopicCopy copyOf(LocalTopic topic) {
        return new TopicCopy(
                topic,
                cluster().configs().overrides(topic.name()),
                partitionsOf(topic).stream().collect(Collectors.toMap(MirrorPartition::partition, id -> id)),
                Set.of());
    }

    public List<MirrorPartition> partitionsOf(LocalTopic topic) {
        return IntStream.range(0, topic.partitions())
                .mapToObj(number -> new MirrorPartition(name, topic.name(), topic.topicId(), number))
                .toList();
    }

    /** Whether the cluster keeps the state of a recovery point. Only a push can then reach the source. */
    public boolean isFrozen() {
        return settings.frozenAt().isPresent();
    }

    public Policy policy() {
        return Policy.of(options());
    }

    public boolean isRelayed(String topic) {
        return cluster().topic(topic).filter(local -> local.role().isRelayed()).isPresent();
    }

    /** The other mirror that has filled a topic which this one pushes. */
    public Optional<String> upstreamOf(String topic) {
        return cluster().topic(topic).map(LocalTopic::mirror).filter(other -> !other.equals(name));
    }

    /** The lowest offset that a group may need outside this cluster, whose log start offset must then not raise it. */
    public long relayedFrom(String topic, int partition) {
        if (policy().push().dropsRecords()) {
            return 0;
        }
        return pushes().find(topic)
                .filter(found -> isRelayed(topic))
                .map(found -> found.push().partitions().get(partition).origin().fillOffset())
                .orElse(Long.MAX_VALUE);
    }

    /** Empty unless the cluster is frozen. */
    public Optional<Notice> frozen() {
        return settings.frozenAt().map(StatusCode.CLUSTER_FROZEN::about);
    }

    /** @throws LocalCluster.Refused with the remedy */
    public void refuseIfFrozen() {
        frozen().ifPresent(cause -> {
            throw new LocalCluster.Refused(Errors.POLICY_VIOLATION.code(), cause.text());
        });
    }

    /** Refuses a command that writes to the source. */
    public void refuseIfPrefixed() {
        if (!config().prefix().isEmpty()) {
            throw new LocalCluster.Refused(
                    Errors.POLICY_VIOLATION.code(),
                    StatusCode.PREFIX_READ_ONLY.of().text());
        }
    }

    public MirrorConfig config() {
        return settings.config();
    }

    public boolean keepsCut() {
        return config().cutPolicy().keepsCut(settings.isTransactional());
    }

    public EngineOptions options() {
        return settings.options();
    }

    /** The configs of a topic of this mirror that has these overrides. */
    public DestinationConfigs destinationConfigs(Map<String, String> overrides) {
        return new DestinationConfigs(
                overrides,
                cluster().configs()::defaultValue,
                config().propertiesExclude()::includes,
                cluster().configs()::problem);
    }

    /** See {@link Offloading#begin}. */
    public Map<String, String> offloadOverrides(
            String topic, Map<String, String> overrides, Optional<EffectiveConfigs> source) {
        return Offloading.begin(
                destinationConfigs(overrides), config().offload().includes(topic), source);
    }

    /** Whether the destination topic is compacted, by an override or by the broker's default. */
    public boolean compacted(String topic) {
        return compacted(cluster().configs().overrides(topic));
    }

    /** Whether a topic with these overrides is compacted. */
    public boolean compacted(Map<String, String> overrides) {
        String policy = destinationConfigs(overrides).value("cleanup.policy");
        return policy != null && policy.contains("compact");
    }

    /** Whether the topic is active in this mirror, or would be started by {@link #discovery}. */
    public boolean covers(String topic) {
        return cluster()
                .topic(topic)
                .map(local -> local.role().isMirroredBy(name))
                .orElseGet(() -> config().discovery() != null && discovery().matches(topic));
    }

    /** What is started without being named, or null. The patterns of starts rest while all topics are failed over, because the source is then retired. */
    public TopicSelector discovery() {
        TopicSelector configured = config().discovery();
        // The default of a format 10 coordinator would pause such a topic.
        if (configured != null
                && !config().filters().containsKey(MirrorKey.TOPICS_EXCLUDE)
                && !cluster().supports(Feature.FORMAT_11)) {
            configured = configured.withoutUnderscored();
        }
        Collection<LocalTopic> topics = cluster().topicsOf(name);
        return configured == null
                        || topics.isEmpty()
                        || topics.stream().anyMatch(topic -> topic.role().isMirrored())
                ? configured
                : configured.withoutStarted();
    }

    /** What the command does to the topic when it names this mirror. */
    public Verdict decide(LocalTopic topic, Command command) {
        return RoleRules.decide(topic.role(), command, name);
    }

    public boolean isForwarded(String topic) {
        return cluster().topic(topic).filter(LocalTopic::isForwarded).isPresent();
    }

    public boolean isRestoring(String topic) {
        return cluster()
                .topic(topic)
                .filter(local -> local.role().isRestoring())
                .isPresent();
    }

    /** Whether an undo has stopped the topic, and it is not mirrored again yet. */
    public boolean isStoppedByUndo(String topic) {
        return cluster()
                .topic(topic)
                .filter(local -> local.role().lastStop().isUndo())
                .isPresent();
    }

    /** Says that the topic has replaced one that is still kept. No undo returns that one after a failover. */
    public Notice predecessorKept(String topic) {
        Notice notice = config().prefix().adapt(StatusCode.PREDECESSOR_KEPT.of());
        boolean failedOver = cluster()
                        .topic(topic)
                        .filter(local -> !local.role().isMirrored())
                        .isPresent()
                && !isStoppedByUndo(topic);
        return failedOver ? notice.withoutUndo() : notice;
    }

    /** The offsets that the topic's start position has left out. */
    public LeftOut leftOut(MirrorPartition id) {
        return StartOffsets.of(cluster().configs().overrides(id.topic())).leftOut(id.partition());
    }

    /** The topics of this mirror, including stopped ones. */
    public List<String> topicNames() {
        return cluster().topicsOf(name).stream().map(LocalTopic::name).toList();
    }

    /** See {@link MirrorExecutor#onComplete}. */
    public <T> void onLoop(CompletionStage<T> stage, Consumer<T> ok, Consumer<Throwable> failed) {
        executor.onComplete(stage, ok, failed);
    }

    /** See {@link MirrorExecutor#whenDone}. */
    public <T> void whenDone(CompletionStage<T> stage, Consumer<T> ok, Consumer<Throwable> failed) {
        executor.whenDone(stage, ok, failed);
    }

    /** For a stage that fails only because of a bug. */
    public <T> void whenDone(CompletionStage<T> stage, Consumer<T> ok) {
        executor.whenDone(stage, ok);
    }

    public Flow flow() {
        return new Flow(executor);
    }
}
