package io.kagami.broker.metadata.core;

import io.kagami.mirror.MirrorSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/** Immutable result of replaying the metadata log. */
public interface ClusterImage {
    /** Among the settings of brokers this is the name of all of them. */
    String ALL_BROKERS = "";

    /** Followed by a broker's ID, it names the retention that this broker has declared from its file. No request can read or change that entry. */
    String SERVER_FILE = "file:";

    /** Whether a key of {@link #brokerConfigs} has a {@link #SERVER_FILE} instead of dynamic configs. */
    static boolean isServerFile(String name) {
        return name.startsWith(SERVER_FILE);
    }

    /** Index of the last applied record. */
    long index();

    String clusterId();

    Map<String, TopicImage> topics();

    Optional<TopicImage> topic(Uuid id);

    /** Of all topics together. */
    default int partitions() {
        return topicIndex().partitions();
    }

    TopicIndex topicIndex();

    /** The mirror's topics by name, including stopped ones. It is the same instance until one of them changes. */
    default Map<String, TopicImage> topicsOf(String mirror) {
        return topicIndex().topicsOf(mirror);
    }

    /** In all other topics, every partition has a full ISR, its preferred leader and no reassignment. */
    default List<TopicImage> irregularTopics() {
        return topicIndex().irregular().stream().map(topics()::get).toList();
    }

    Map<String, MirrorSpec> mirrors();

    /** Settings of brokers that were changed while they ran, by broker id, and under {@link #ALL_BROKERS} for all. */
    Map<String, Map<String, String>> brokerConfigs();

    /** Settings of consumer groups that differ from the broker's, by group id. */
    Map<String, Map<String, String>> groupConfigs();

    /** Subscriptions to metrics of clients, by name. */
    Map<String, Map<String, String>> subscriptions();

    /** The existing topic whose name equals this one but for dots and underscores (metric names cannot tell them apart). */
    Optional<String> topicLike(String name);

    /** Deleted topics by id, the newest {@link ClusterState#RETIRED_MAX}; none of them exists. */
    Map<Uuid, RetiredTopic> retired();

    /** First producer id not yet handed out in a block. */
    long nextProducerId();

    /** Mirrored batches may have producer ids below this: none of them is given to a producer any more, whoever holds a block with it. */
    long producerIdsPassed();

    SecurityState security();

    Brokers brokers();

    Incidents incidents();

    default BucketState bucket() {
        return BucketState.NONE;
    }

    /**
     * The replication factor of a topic that asks for none. Brokers that are down count, so that an outage leaves no topic with fewer
     * replicas. A recovered cluster must create topics before it has grown back.
     *
     * @param configured can be {@link ReplicationPolicy#UNSET}
     */
    default int defaultReplicationFactor(int configured) {
        if (configured == ReplicationPolicy.UNSET) {
            return Math.max(
                    1,
                    Math.min(ReplicationPolicy.DURABLE_REPLICAS, brokers().all().size()));
        }
        return incidents().recoveryIndex() == 0
                ? configured
                : Math.min(configured, brokers().all().size());
    }

    default Optional<PartitionImage> partition(PartitionId id) {
        return topic(id.topicId())
                .filter(topic -> id.partition() >= 0 && id.partition() < topic.partitions())
                .map(topic -> topic.partition(id.partition()));
    }

    default ReplicationPolicy policy(TopicImage topic) {
        return ReplicationPolicy.of(topic, brokers(), brokerConfigs());
    }

    /** The {@code min.insync.replicas} of a topic that has so many replicas and no override. */
    default int defaultMinIsr(int replicationFactor) {
        return ReplicationPolicy.of("", Map.of(), brokers(), brokerConfigs()).uncappedMinIsr(replicationFactor);
    }

    /** Returns 0 if the topic does not exist. */
    default int partitionCount(String topic) {
        TopicImage found = topics().get(topic);
        return found == null ? 0 : found.partitions();
    }

    default OperationTable operations() {
        return OperationTable.EMPTY;
    }

    /** The partition of {@code __mirror_state} whose leader is the mirror's coordinator. */
    default Optional<PartitionImage> coordinatorShard(String mirror) {
        return Optional.ofNullable(topics().get(OwnTopics.MIRROR_STATE))
                .map(topic -> topic.partition(coordinatorShardNumber(mirror)));
    }

    /** Requires that {@code __mirror_state} exists. */
    default int coordinatorShardNumber(String mirror) {
        return Math.floorMod(mirror.hashCode(), partitionCount(OwnTopics.MIRROR_STATE));
    }

    /** Changes whenever the mirror gets a new coordinator; -1 before the first. */
    default int coordinatorTerm(String mirror) {
        return coordinatorShard(mirror).map(PartitionImage::electedEpoch).orElse(-1);
    }
}
