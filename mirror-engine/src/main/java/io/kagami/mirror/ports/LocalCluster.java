package io.kagami.mirror.ports;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.protocol.status.Notice;
import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** The local cluster's metadata. Stages complete when the change is durable and applied, or with a {@link Refused}. */
public interface LocalCluster {
    /**
     * A local topic.
     *
     * @param sourceTopicId id at the source; {@link Uuid#ZERO_UUID} when the source has none
     * @param desiredIndex metadata index of the last start, pause, resume, recover or stop, which is a stop's ID; 0 when not in a mirror
     * @param aliasNamespace of the producers' aliases on the source; -1 unless the topic has been forwarded since its start
     * @param forwardingIndex metadata index of the last change of its forwarding
     */
    record LocalTopic(
            String name,
            Uuid topicId,
            int partitions,
            TopicRole role,
            Uuid sourceTopicId,
            long desiredIndex,
            int aliasNamespace,
            long forwardingIndex) {
        /** The mirror that it belongs to, also after its stop; or null. */
        public String mirror() {
            return role.mirror();
        }

        public boolean isForwarded() {
            return role.isForwarded();
        }

        /** At any time since its start. */
        public boolean hasBeenForwarded() {
            return aliasNamespace >= 0;
        }
    }

    /**
     * A topic name whose metadata has changed. Both sides are equal if only configs, leaders or replicas differ.
     *
     * @param before null if the mirror had no such topic
     * @param after null if it has none now
     */
    record TopicDelta(LocalTopic before, LocalTopic after) {
        public String name() {
            return (after == null ? before : after).name();
        }
    }

    /** The change was not made: Kafka or mirror error code and a sentence. */
    final class Refused extends RuntimeException {
        private static final long serialVersionUID = 1L;
        private final short errorCode;

        public Refused(short errorCode, String message) {
            super(message);
            this.errorCode = errorCode;
        }

        public short errorCode() {
            return errorCode;
        }

        /** The error code by which any failure is reported. */
        public static short codeOf(Throwable failure) {
            return failure instanceof Refused refused
                    ? refused.errorCode
                    : (failure instanceof IOException ? Errors.NETWORK_EXCEPTION : Errors.UNKNOWN_SERVER_ERROR).code();
        }
    }

    String clusterId();

    /** The time of the recovery point, or empty unless the cluster is frozen. A running cluster never becomes frozen. */
    Optional<Instant> frozenAt();

    Leadership leadership();

    /** Whether every node has the feature. */
    boolean supports(Feature feature);

    Optional<LocalTopic> topic(String name);

    Optional<LocalTopic> topicWithId(Uuid id);

    Set<String> topicNames();

    /** Whether the topic exists and is mirrored or pushed, or has been mirrored, even by a mirror that is deleted. */
    boolean wasCopied(String topic);

    /** The metadata index at which a client created the topic; empty if it does not exist, or has ever been mirrored. */
    OptionalLong localCreationIndex(String topic);

    Set<String> mirrorNames();

    /** By mirror; without those that have never reached their source. */
    Map<String, String> sourceClusterIds();

    Collection<LocalTopic> topicsOf(String mirror);

    /** It visits no topic. */
    boolean hasForwardedTopic(String mirror);

    /** Each call of the result returns the mirror's topics that have changed since its previous call; the first returns all. */
    Supplier<List<TopicDelta>> topicDeltas(String mirror);

    /**
     * Creates a mirror topic: same name, id (or a fresh one when zero), partition count, overrides; desired MIRRORING.
     *
     * @param leaderEpoch first local leader epoch per partition, by partition number
     */
    CompletionStage<LocalTopic> createMirrorTopic(
            String mirror,
            String topic,
            Uuid sourceTopicId,
            Map<Integer, Integer> leaderEpoch,
            Map<String, String> configs);

    /** Creates a deleted mirror topic again, with its IDs and with empty logs. */
    CompletionStage<?> reinstateMirrorTopic(LocalTopic topic, int leaderEpoch, Map<String, String> configs);

    /** Why {@link #createMirrorTopic} would be refused now. */
    Optional<Refused> creationProblem(String topic, int partitions);

    /** The topics that the brokers have no heap for. The cause names a heap that has room for all. */
    record Shortage(Set<String> topics, Notice cause) {}

    /** What would be refused if mirror topics with these numbers of partitions were created in this order. */
    Optional<Shortage> heapShortage(SequencedMap<String, Integer> partitions);

    /** The replication factor of new mirror topics. */
    int replicationFactor();

    /** Whether the loss of one node of a cluster can block writes to a topic with these overrides, which need not exist yet. */
    boolean lacksSpareReplica(String topic, Map<String, String> overrides);

    /** Makes an existing local topic (same id) a mirror topic again; refused as long as a stop of it has not ended. */
    CompletionStage<LocalTopic> adoptMirrorTopic(String mirror, String topic, Uuid sourceTopicId, Set<Flag> permits);

    /** Keeps ids that the source did not have when its topics were mirrored first; one that is known already stays. */
    CompletionStage<Void> learnSourceIds(String mirror, Map<String, Uuid> byTopic);

    CompletionStage<LocalTopic> growMirrorTopic(String mirror, String topic, int partitions, int leaderEpoch);

    /** Deletes a topic while it is mirrored. Refused if a command has changed it since, or unless the term is that of the mirror's coordinator. */
    CompletionStage<?> deleteMirrorTopic(String mirror, int term, LocalTopic topic);

    CompletionStage<Void> setDesired(String mirror, Collection<String> topics, Desired desired, Set<Flag> permits);

    /** Skips the topics that are stopped or in another stage. Refused with NOT_COORDINATOR unless the term is that of the mirror's coordinator. */
    CompletionStage<?> setForwarding(
            String mirror, int term, List<LocalTopic> topics, Forwarding.Stage from, Forwarding.Stage to);

    /** Removes the marks of restores and recopies from those of the topics that no later command has changed. */
    CompletionStage<Void> finishRestores(List<LocalTopic> topics);

    /** No producer id up to this one is handed out any more, also not from a block that a broker has in hand. */
    CompletionStage<Void> passProducerId(long producerId);

    /** Pins the source cluster id, once. */
    CompletionStage<Void> pinSource(String mirror, String sourceClusterId);

    /** Records that the mirror has copied a transaction. Requires format version 11. */
    CompletionStage<Void> markTransactional(String mirror);

    /** Whether the mirror's source copied this cluster too, as {@link #setPaired} has stored it. */
    boolean isPaired(String mirror);

    /** Requires format version 11. */
    CompletionStage<Void> setPaired(String mirror, boolean paired);

    LocalConfigs configs();

    LocalOperations operations();

    LocalAcls acls();

    LocalQuotas quotas();

    LocalGroupConfigs groupConfigs();

    /** Whether a full disk, of any node, keeps the partition from taking records. Every node can tell. */
    boolean lacksSpace(MirrorPartition partition);

    /** Whether the partition takes no mirrored records until older ones are offloaded. No disk is full then. */
    boolean awaitsUpload(MirrorPartition partition);

    /** The names of the topic's partitions that cannot commit a write, because they have no leader or are below min ISR. */
    List<String> unavailablePartitions(String topic);

    /** The same for the internal topics that store the states and the receipts. */
    List<String> unavailableStores();

    /** Names the full disks of the cluster and the remedy; empty if there is none. */
    Optional<String> fullDisks();

    /** Why the metadata quorum has no leader, with the remedy; empty if it has one. */
    Optional<String> quorumProblem();
}
