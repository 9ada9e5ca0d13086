package io.kagami.broker.cluster;

import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ClusterRecord;
import io.kagami.broker.core.cluster.ClusterRecord.LeaderEpochRaised;
import io.kagami.broker.core.cluster.ClusterRecord.OperationStored;
import io.kagami.broker.core.cluster.ClusterRecord.SourceId;
import io.kagami.broker.core.cluster.ReplicationChange;
import io.kagami.broker.core.cluster.SecurityState;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.raft.Quorum;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.apache.kafka.common.Uuid;

/**
 * The cluster's metadata: current image and the changes that may be proposed. Thread-safe; nothing blocks. Stages complete on the
 * metadata loop with the image that holds the change, after all listeners have run; a refused change fails with
 * {@link io.kagami.mirror.ports.LocalCluster.Refused}.
 */
public interface Cluster extends AutoCloseable {
    ClusterImage image();

    int nodeId();

    /**
     * As {@link #listen}, but called first: {@link #image} shows a change only when this has returned. So nobody is told of a topic
     * that has no logs yet.
     */
    void prepare(BiConsumer<ClusterImage, ClusterImage> first);

    /** Called on the metadata loop with the image before and after, for every applied change, and once at registration with an empty image before.
     * One call can cover any number of records: a topic may have been deleted and created again, or a leadership lost and regained. */
    void listen(BiConsumer<ClusterImage, ClusterImage> listener);

    /** A zero id asks for a fresh one; a null mirror makes an ordinary topic. */
    CompletionStage<ClusterImage> createTopic(
            String name,
            Uuid id,
            List<Integer> leaderEpochs,
            Map<String, String> configs,
            String mirror,
            Uuid sourceTopicId,
            Placement placement);

    /** Creates an ordinary topic with a new id. */
    CompletionStage<ClusterImage> createTopic(
            String name, int partitions, Map<String, String> configs, Placement placement);

    /**
     * Creates the topic of a coordinator with as many replicas as are wanted and possible; the controller adds the others when brokers join.
     * Refused with COORDINATOR_NOT_AVAILABLE while the founders of a new cluster are still registering.
     */
    CompletionStage<ClusterImage> createInternalTopic(
            String name, int partitions, Map<String, String> configs, int replicationFactor);

    CompletionStage<ClusterImage> deleteTopic(Uuid id);

    /**
     * The new partitions get as many replicas as the topic's first.
     *
     * @param byMirror with the source's topic; else refused while the topic is mirrored */
    CompletionStage<ClusterImage> growTopic(Uuid id, List<Integer> addedLeaderEpochs, boolean byMirror);

    /** Adds partitions for a client. */
    CompletionStage<ClusterImage> growTopic(Uuid id, int added, Placement placement);

    CompletionStage<ClusterImage> changeReplication(ReplicationChange change);

    /** Completes with an image that has every change that was committed before the call. Costs one metadata record. */
    CompletionStage<ClusterImage> barrier();

    /** Completes when the listeners have seen the image with this index; at once if they have. */
    CompletionStage<Void> published(long index);

    /** Null values remove an override. */
    CompletionStage<ClusterImage> alterTopicConfigs(Uuid id, Map<String, String> changes);

    /** As one change; at most {@link io.kagami.broker.core.cluster.ClusterRules#RAISES_MAX}. Partitions that are gone are passed over. */
    CompletionStage<ClusterImage> raiseLeaderEpochs(List<LeaderEpochRaised> raises);

    CompletionStage<ClusterImage> createMirror(String name, Map<String, String> configs);

    /** Null values remove one. */
    CompletionStage<ClusterImage> alterMirrorConfigs(String mirror, Map<String, String> changes);

    /** Null values remove one; the broker is named by its id, or by {@link ClusterImage#ALL_BROKERS}. */
    CompletionStage<ClusterImage> alterBrokerConfigs(String broker, Map<String, String> changes);

    /** Of a consumer group, which need not exist; null values remove one. */
    CompletionStage<ClusterImage> alterGroupConfigs(String group, Map<String, String> changes);

    /** Of a subscription to metrics of clients, which need not exist; null values remove one. */
    CompletionStage<ClusterImage> alterSubscription(String name, Map<String, String> changes);

    CompletionStage<ClusterImage> pinSource(String mirror, String sourceClusterId);

    /** Of a mirror whose source had no topic ids before; topics whose id is known already stay as they are. */
    CompletionStage<ClusterImage> learnSourceIds(String mirror, List<SourceId> ids);

    CompletionStage<ClusterImage> deleteMirror(String name);

    CompletionStage<ClusterImage> storeOperation(OperationStored record);

    /** Puts an existing topic under a mirror, desired MIRRORING. */
    CompletionStage<ClusterImage> adoptTopic(Uuid id, String mirror, Uuid sourceTopicId, Set<Permit> permits);

    CompletionStage<ClusterImage> setDesired(
            String mirror, Collection<String> topics, Desired desired, Set<Permit> permits);

    /** No producer id below this one is handed out any more; lower or equal ones change nothing. */
    CompletionStage<ClusterImage> raiseProducerIds(long nextProducerId);

    /** Hands out a durable block; completes with its first id. */
    CompletionStage<Long> allocateProducerIds(int count);

    /** Changes ACLs, credentials or quotas. Returns the state just before the change. */
    CompletionStage<SecurityState> alterSecurity(ClusterRecord.SecurityChange change);

    Quorum quorum();

    /** Only the quorum's leader can change the voters; other nodes refuse with NOT_CONTROLLER. A zero directory id matches any. */
    CompletionStage<Void> addVoter(int id, Uuid directoryId);

    CompletionStage<Void> removeVoter(int id, Uuid directoryId);

    @Override
    void close();

    /** Creates a topic with one replica. */
    default CompletionStage<ClusterImage> createTopic(
            String name,
            Uuid id,
            List<Integer> leaderEpochs,
            Map<String, String> configs,
            String mirror,
            Uuid sourceTopicId) {
        return createTopic(name, id, leaderEpochs, configs, mirror, sourceTopicId, Placement.automatic(1));
    }
}
