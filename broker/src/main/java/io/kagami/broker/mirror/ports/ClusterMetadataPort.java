package io.kagami.broker.mirror.ports;

import io.kagami.broker.config.ConfigContext;
import io.kagami.broker.config.GroupConfigs;
import io.kagami.broker.config.TieringRules;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.PartitionRoom;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord.ProducerIdsRaised;
import io.kagami.broker.metadata.core.ClusterRules;
import io.kagami.broker.metadata.core.ForwardingSet;
import io.kagami.broker.metadata.core.Freeze;
import io.kagami.broker.metadata.core.MirrorRecord.DesiredSet;
import io.kagami.broker.metadata.core.MirrorRecord.PairingSet;
import io.kagami.broker.metadata.core.MirrorRecord.RestoresFinished;
import io.kagami.broker.metadata.core.MirrorRecord.SourceId;
import io.kagami.broker.metadata.core.MirrorRecord.SourceIdsLearned;
import io.kagami.broker.metadata.core.MirrorRecord.SourcePinned;
import io.kagami.broker.metadata.core.MirrorRecord.TopicAdopted;
import io.kagami.broker.metadata.core.MirrorRecord.TransactionCopied;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.ReplicationPolicy;
import io.kagami.broker.metadata.core.TopicChange;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.core.FullDisks;
import io.kagami.log.core.ProducerIdRange;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalCluster.TopicDelta;
import io.kagami.mirror.ports.LocalConfigs;
import io.kagami.mirror.ports.LocalGroupConfigs;
import io.kagami.mirror.ports.LocalOperations;
import io.kagami.mirror.ports.LocalQuotas;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.MirrorError;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** The cluster metadata as the mirror engine sees it. Thread-safe. */
public final class ClusterMetadataPort implements LocalCluster {
    private final Cluster cluster;
    private final int replicationFactor;
    private final Leadership leadership;
    private final LocalConfigs topicConfigs;
    private final LocalAcls acls;
    private final LocalQuotas quotas;
    private final LocalGroupConfigs groupConfigs;
    private final Supplier<FullDisks> fullDisks;
    private final Predicate<PartitionId> awaitsUpload;

    /** The topics of one image by mirror. The periodic work of a mirror lists them many times, and an idle cluster keeps its image. */
    private record Listing(ClusterImage image, Map<String, List<LocalTopic>> byMirror) {}

    /** Null until the first call. */
    private volatile Listing listing;

    /**
     * @param topicDefaults the topic config defaults that the broker's configuration sets
     * @param replicationFactor of new mirror topics
     */
    public ClusterMetadataPort(
            Cluster cluster,
            PartitionTable partitions,
            Supplier<Map<String, String>> topicDefaults,
            int replicationFactor,
            LocalAcls acls,
            LocalQuotas quotas,
            ConfigContext configs) {
        this.cluster = cluster;
        this.replicationFactor = replicationFactor;
        this.leadership = new ClusterLeadership(cluster);
        this.topicConfigs =
                new TopicConfigsPort(cluster, topicDefaults, partitions, new TieringRules(cluster, configs));
        this.acls = acls;
        this.quotas = quotas;
        this.groupConfigs = new GroupConfigsPort(cluster, new GroupConfigs(cluster, configs));
        this.fullDisks = partitions::fullDisks;
        this.awaitsUpload = partitions::awaitsUpload;
    }

    @Override
    public Optional<Instant> frozenAt() {
        return Freeze.pointOf(cluster.image());
    }

    @Override
    public String clusterId() {
        return cluster.image().clusterId();
    }

    @Override
    public Optional<LocalTopic> topic(String name) {
        return Optional.ofNullable(cluster.image().topics().get(name)).map(ClusterMetadataPort::local);
    }

    @Override
    public Optional<LocalTopic> topicWithId(Uuid id) {
        return cluster.image().topic(id).map(ClusterMetadataPort::local);
    }

    @Override
    public boolean wasCopied(String name) {
        TopicImage topic = cluster.image().topics().get(name);
        return topic != null && (wasMirrored(topic) || topic.push() != null);
    }

    private static boolean wasMirrored(TopicImage topic) {
        return topic.mirror() != null || topic.partition(0).mirroring().releasedAtMs() >= 0;
    }

    @Override
    public OptionalLong localCreationIndex(String name) {
        TopicImage topic = cluster.image().topics().get(name);
        return topic == null || wasMirrored(topic) ? OptionalLong.empty() : OptionalLong.of(topic.incarnation());
    }

    @Override
    public Map<String, String> sourceClusterIds() {
        Map<String, String> ids = new HashMap<>();
        for (MirrorSpec mirror : cluster.image().mirrors().values()) {
            // A mirror that is told its source's ID never stores one.
            String id = mirror.sourceClusterId() != null
                    ? mirror.sourceClusterId()
                    : mirror.configs()
                            .getOrDefault(MirrorKey.SOURCE_CLUSTER_ID.key(), "")
                            .strip();
            if (!id.isEmpty()) {
                ids.put(mirror.name(), id);
            }
        }
        return ids;
    }

    @Override
    public Set<String> mirrorNames() {
        return Set.copyOf(cluster.image().mirrors().keySet());
    }

    @Override
    public CompletionStage<?> deleteMirrorTopic(String mirror, int term, LocalTopic topic) {
        return cluster.propose(new TopicRecord.MirrorTopicDeleted(mirror, term, topic.topicId(), topic.desiredIndex()));
    }

    @Override
    public Set<String> topicNames() {
        return Set.copyOf(cluster.image().topics().keySet());
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // the listing is cached for one image
    public Collection<LocalTopic> topicsOf(String mirror) {
        ClusterImage image = cluster.image();
        Listing known = listing;
        if (known == null || known.image() != image) {
            known = new Listing(image, new ConcurrentHashMap<>());
            listing = known;
        }
        return known.byMirror()
                .computeIfAbsent(
                        mirror,
                        name -> image.topicsOf(name).values().stream()
                                .map(ClusterMetadataPort::local)
                                .toList());
    }

    @Override
    public boolean hasForwardedTopic(String mirror) {
        return cluster.image().topicIndex().hasForwardedTopic(mirror);
    }

    @Override
    public Supplier<List<TopicDelta>> topicDeltas(String mirror) {
        AtomicReference<ClusterImage> seen = new AtomicReference<>();
        return () -> {
            ClusterImage after = cluster.image();
            ClusterImage before = seen.getAndSet(after);
            Stream<TopicChange> changes = before == null
                    ? after.topicsOf(mirror).values().stream().map(topic -> new TopicChange(null, topic))
                    : TopicChange.between(before, after).stream();
            return changes.map(change ->
                            new TopicDelta(inMirror(mirror, change.before()), inMirror(mirror, change.after())))
                    .filter(delta -> delta.before() != null || delta.after() != null)
                    .toList();
        };
    }

    private static LocalTopic inMirror(String mirror, TopicImage topic) {
        return topic != null && mirror.equals(topic.mirror()) ? local(topic) : null;
    }

    private static LocalTopic local(TopicImage topic) {
        return new LocalTopic(
                topic.name(),
                topic.id(),
                topic.partitions(),
                topic.role(),
                topic.sourceTopicId(),
                topic.desiredIndex(),
                topic.aliasNamespace(),
                topic.forwardingIndex());
    }

    @Override
    public CompletionStage<LocalTopic> createMirrorTopic(
            String mirror,
            String topic,
            Uuid sourceTopicId,
            Map<Integer, Integer> leaderEpoch,
            Map<String, String> configs) {
        if (OwnTopics.contains(topic)) {
            return CompletableFuture.failedFuture(internalTopic(topic));
        }
        List<Integer> epochs = new ArrayList<>();
        for (int p = 0; p < leaderEpoch.size(); p++) {
            Integer epoch = leaderEpoch.get(p);
            if (epoch == null) {
                return CompletableFuture.failedFuture(new Refused(
                        Errors.INVALID_PARTITIONS.code(), "the source returned no metadata for partition " + p));
            }
            epochs.add(epoch);
        }
        return cluster.createTopic(topic, sourceTopicId, epochs, configs, mirror, sourceTopicId, placement())
                .thenApply(image -> require(image, topic));
    }

    @Override
    public CompletionStage<?> reinstateMirrorTopic(LocalTopic topic, int leaderEpoch, Map<String, String> configs) {
        return cluster.createTopic(
                topic.name(),
                topic.topicId(),
                Collections.nCopies(topic.partitions(), leaderEpoch),
                configs,
                topic.mirror(),
                topic.sourceTopicId(),
                placement());
    }

    /** A single node ignores {@code default.replication.factor} here, because a server file from a cluster must not keep it from mirroring. */
    @Override
    public int replicationFactor() {
        return cluster.image().brokers().singleNode() ? 1 : cluster.image().defaultReplicationFactor(replicationFactor);
    }

    @Override
    public boolean lacksSpareReplica(String topic, Map<String, String> overrides) {
        ClusterImage image = cluster.image();
        int replicas = Stream.ofNullable(image.topics().get(topic))
                .flatMap(existing -> existing.partitionImages().stream())
                .mapToInt(PartitionImage::replicationFactor)
                .min()
                .orElseGet(this::replicationFactor);
        return ReplicationPolicy.of(topic, overrides, image.brokers(), image.brokerConfigs())
                .lacksSpare(replicas, image.brokers());
    }

    private Placement placement() {
        return Placement.automatic(replicationFactor());
    }

    @Override
    public Optional<Refused> creationProblem(String topic, int partitions) {
        if (OwnTopics.contains(topic)) {
            return Optional.of(internalTopic(topic));
        }
        ClusterImage image = cluster.image();
        return ClusterRules.checkNewTopic(image, topic, partitions)
                .or(() -> placement().check(image.brokers()))
                .map(refusal -> new Refused(refusal.errorCode(), refusal.message()));
    }

    @Override
    public Optional<Shortage> heapShortage(SequencedMap<String, Integer> partitions) {
        PartitionRoom.Forecast room = cluster.forecastRoom();
        Placement placement = placement();
        Set<String> refused = new HashSet<>();
        partitions.forEach((topic, count) -> {
            if (!room.fits(count, placement, true)) {
                refused.add(topic);
            }
        });
        return room.shortage().map(cause -> new Shortage(refused, cause));
    }

    @Override
    public boolean supports(Feature feature) {
        return cluster.image().brokers().supports(feature);
    }

    @Override
    public Leadership leadership() {
        return leadership;
    }

    /** The broker could not write to such a topic while it is mirrored. */
    private static Refused internalTopic(String topic) {
        return new Refused(
                Errors.INVALID_TOPIC_EXCEPTION.code(),
                "Topic '" + topic + "' is internal and is not mirrored; use groups.include to sync committed offsets.");
    }

    @Override
    public CompletionStage<LocalTopic> adoptMirrorTopic(
            String mirror, String topic, Uuid sourceTopicId, Set<Flag> permits) {
        TopicImage existing = cluster.image().topics().get(topic);
        if (existing == null) {
            return unknown(topic);
        }
        if (OwnTopics.contains(topic)) {
            return CompletableFuture.failedFuture(internalTopic(topic));
        }
        Optional<Refusal> refusal = ClusterRules.checkStart(existing, mirror);
        if (refusal.isPresent()) {
            return CompletableFuture.failedFuture(
                    new Refused(refusal.get().errorCode(), refusal.get().message()));
        }
        return cluster.propose(new TopicAdopted(existing.id(), mirror, sourceTopicId, permits))
                .thenApply(image -> require(image, topic));
    }

    @Override
    public CompletionStage<Void> learnSourceIds(String mirror, Map<String, Uuid> byTopic) {
        List<SourceId> ids = new ArrayList<>();
        byTopic.forEach((name, sourceTopicId) -> {
            TopicImage existing = cluster.image().topics().get(name);
            if (existing != null) {
                ids.add(new SourceId(existing.id(), sourceTopicId));
            }
        });
        return cluster.propose(new SourceIdsLearned(mirror, ids)).thenApply(image -> null);
    }

    @Override
    public CompletionStage<LocalTopic> growMirrorTopic(String mirror, String topic, int partitions, int leaderEpoch) {
        TopicImage existing = cluster.image().topics().get(topic);
        if (existing == null) {
            return unknown(topic);
        }
        if (!mirror.equals(existing.mirror())) {
            return CompletableFuture.failedFuture(new Refused(
                    MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR.code(),
                    "Topic '" + topic + "' does not belong to the mirror '" + mirror + "'."));
        }
        int added = partitions - existing.partitions();
        if (added <= 0) {
            return CompletableFuture.completedFuture(local(existing));
        }
        return cluster.growTopic(existing.id(), Collections.nCopies(added, leaderEpoch), true)
                .thenApply(image -> require(image, topic));
    }

    static <T> CompletionStage<T> unknown(String topic) {
        return CompletableFuture.failedFuture(
                new Refused(Errors.UNKNOWN_TOPIC_OR_PARTITION.code(), "There is no topic '" + topic + "'."));
    }

    private static LocalTopic require(ClusterImage image, String name) {
        TopicImage topic = image.topics().get(name);
        if (topic == null) {
            throw new Refused(
                    Errors.UNKNOWN_TOPIC_OR_PARTITION.code(), "Topic '" + name + "' was deleted during the operation.");
        }
        return local(topic);
    }

    @Override
    public CompletionStage<Void> setDesired(
            String mirror, Collection<String> topics, Desired desired, Set<Flag> permits) {
        CompletionStage<Void> done = CompletableFuture.completedFuture(null);
        for (DesiredSet part : new DesiredSet(mirror, List.copyOf(topics), desired, permits).split()) {
            done = done.thenCompose(earlier -> cluster.propose(part)).thenApply(image -> null);
        }
        return done;
    }

    @Override
    public CompletionStage<?> setForwarding(
            String mirror, int term, List<LocalTopic> topics, Forwarding.Stage from, Forwarding.Stage to) {
        return topics.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : cluster.propose(new ForwardingSet(
                        mirror, term, topics.stream().map(LocalTopic::topicId).toList(), from, to));
    }

    @Override
    public CompletionStage<Void> finishRestores(List<LocalTopic> topics) {
        long index = topics.stream().mapToLong(LocalTopic::desiredIndex).max().orElse(0);
        return cluster.propose(new RestoresFinished(
                        topics.stream().map(LocalTopic::topicId).toList(), index))
                .thenApply(image -> null);
    }

    @Override
    public CompletionStage<Void> passProducerId(long producerId) {
        ClusterImage now = cluster.image();
        ProducerIdRange own = ProducerIdRange.of(now.clusterId());
        // Passing an ID of another Kagami would move this cluster into that one's range.
        boolean foreign = producerId > own.first()
                && !own.contains(producerId)
                && own.contains(Math.max(own.first(), now.nextProducerId()));
        if (foreign || producerId < now.producerIdsPassed()) {
            return CompletableFuture.completedFuture(null);
        }
        return cluster.propose(new ProducerIdsRaised(producerId + 1)).thenApply(image -> null);
    }

    @Override
    public CompletionStage<Void> pinSource(String mirror, String sourceClusterId) {
        return cluster.propose(new SourcePinned(mirror, sourceClusterId)).thenApply(image -> null);
    }

    @Override
    public CompletionStage<Void> markTransactional(String mirror) {
        return cluster.propose(new TransactionCopied(mirror)).thenApply(image -> null);
    }

    @Override
    public boolean isPaired(String mirror) {
        MirrorSpec spec = cluster.image().mirrors().get(mirror);
        return spec != null && spec.paired();
    }

    @Override
    public CompletionStage<Void> setPaired(String mirror, boolean paired) {
        return cluster.propose(new PairingSet(mirror, paired)).thenApply(image -> null);
    }

    @Override
    public LocalConfigs configs() {
        return topicConfigs;
    }

    @Override
    public LocalOperations operations() {
        return new OperationsPort(cluster);
    }

    @Override
    public LocalGroupConfigs groupConfigs() {
        return groupConfigs;
    }

    @Override
    public LocalAcls acls() {
        return acls;
    }

    @Override
    public LocalQuotas quotas() {
        return quotas;
    }

    @Override
    public boolean awaitsUpload(MirrorPartition partition) {
        return awaitsUpload.test(new PartitionId(partition.topicId(), partition.partition()));
    }

    @Override
    public boolean lacksSpace(MirrorPartition partition) {
        return fullDisks.get().blocks(cluster.image(), new PartitionId(partition.topicId(), partition.partition()));
    }

    @Override
    public Optional<String> quorumProblem() {
        return Optional.of(cluster.quorum().problem()).filter(problem -> !problem.isEmpty());
    }

    @Override
    public List<String> unavailablePartitions(String name) {
        ClusterImage image = cluster.image();
        TopicImage topic = image.topics().get(name);
        if (topic == null) {
            return List.of();
        }
        ReplicationPolicy policy = image.policy(topic);
        List<String> names = new ArrayList<>();
        for (int number = 0; number < topic.partitions(); number++) {
            PartitionImage partition = topic.partition(number);
            if (partition.leader() == PartitionImage.NO_LEADER
                    || partition.isr().size() < policy.minIsr(partition)) {
                names.add(name + "-" + number);
            }
        }
        return List.copyOf(names);
    }

    @Override
    public List<String> unavailableStores() {
        return Stream.of(OwnTopics.MIRROR_STATE, OwnTopics.MIRROR_LEDGER)
                .flatMap(name -> unavailablePartitions(name).stream())
                .toList();
    }

    @Override
    public Optional<String> fullDisks() {
        return fullDisks.get().describe();
    }
}
