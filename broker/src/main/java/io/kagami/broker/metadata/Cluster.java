package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.SecurityChange;
import io.kagami.broker.metadata.core.SecurityState;
import io.kagami.raft.Quorum;
import java.util.List;
import java.util.Map;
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

    /** This node's heap in {@link io.kagami.broker.node.HeapPlan#UNIT_BYTES}. */
    int heapUnits();

    /** Tells in advance which new partitions the brokers have heap for. */
    PartitionRoom.Forecast forecastRoom();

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

    /** Whether a voter of this new cluster has yet to register, so that the number of brokers is not final. */
    boolean awaitsFounders();

    /**
     * Creates the topic of a coordinator with as many replicas as are wanted and possible; the controller adds the others when brokers join.
     * Refused with COORDINATOR_NOT_AVAILABLE while the founders of a new cluster are still registering.
     */
    CompletionStage<ClusterImage> createInternalTopic(
            String name, int partitions, Map<String, String> configs, int replicationFactor);

    /**
     * The new partitions get as many replicas as the topic's first.
     *
     * @param byMirror with the source's topic; else refused while the topic is mirrored */
    CompletionStage<ClusterImage> growTopic(Uuid id, List<Integer> addedLeaderEpochs, boolean byMirror);

    /** Adds partitions for a client. */
    CompletionStage<ClusterImage> growTopic(Uuid id, int added, Placement placement);

    /** Records that add partitions go through the methods above, which place the replicas. */
    CompletionStage<ClusterImage> propose(ClusterRecord record);

    /** Completes with an image that has every change that was committed before the call. Costs one metadata record. */
    CompletionStage<ClusterImage> barrier();

    /** Completes when the listeners have seen the image with this index; at once if they have. */
    CompletionStage<Void> published(long index);

    /** Hands out a durable block; completes with its first id. */
    CompletionStage<Long> allocateProducerIds(int count);

    /** Changes ACLs, credentials or quotas. Returns the state just before the change. */
    CompletionStage<SecurityState> alterSecurity(SecurityChange change);

    Quorum quorum();

    /** Only the quorum's leader can change the voters; other nodes refuse with NOT_CONTROLLER. A zero directory id matches any. */
    CompletionStage<Void> addVoter(int id, Uuid directoryId);

    CompletionStage<Void> removeVoter(int id, Uuid directoryId);

    @Override
    void close();
}
