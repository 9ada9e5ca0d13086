package io.kagami.mirror.status;

import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.At;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;

/**
 * The only way in which per-mirror work reaches partitions. Requests and responses are immutable values, so an implementation can send them to other brokers.
 *
 * <p>Methods are called on the mirror's loop. A callback runs once, as a later task of that loop, unless the mirror has closed. A response can be out of date
 * when it arrives, and a partition that no leader has loaded is omitted or {@link PartitionStatus#unknown}.
 */
public interface PartitionLeaders {
    void statuses(Collection<String> topics, Consumer<StatusSnapshot> then);

    /** As {@link #statuses}, with the notes of brokers that lead none of the partitions too: they must be able to connect before they are elected. */
    default void statusesOfAllBrokers(Collection<String> topics, Consumer<StatusSnapshot> then) {
        statuses(topics, then);
    }

    /** Responds when the leaders have started to act on the desired states in the current metadata. */
    void applyDesiredStates(Runnable then);

    /** Leaders that found another cluster at the source's address check it again. */
    void recheckSource(Runnable then);

    /** The source's metadata was refreshed: the leaders check epochs, log start offsets and fetcher assignments. */
    void sourceRefreshed();

    /** Fails the topic's partitions from {@code firstPartition} upwards permanently, except stopped ones. */
    void fail(String topic, int firstPartition, String reason);

    /** The source's topic has a new id: the leaders record in the loss ledger where each copy ends. */
    void recordRecreation(String topic, Uuid newId);

    /** Compares the last batch of each partition with the source's. Responds with a reason for each topic that differs or cannot be compared. */
    void compareTails(Collection<String> topics, Consumer<Map<String, String>> then);

    /**
     * Finds what mirroring into an existing topic would truncate, and changes nothing.
     *
     * @param sourceMemory by partition, what the source remembers of its own mirrors from this cluster
     */
    void previewTruncation(
            LocalTopic topic,
            Set<Permit> permits,
            List<KnownCommon.Memory> sourceMemory,
            Consumer<TruncationPreview> then);

    /** Reads what the topic's stop left in each partition. */
    void stopReports(LocalTopic topic, Consumer<List<StopReport>> then);

    /** Commits a group's offsets, except fenced ones. Exactly one of the consumers runs. */
    void commit(String group, List<FencedOffset> offsets, Consumer<Set<At>> applied, Consumer<Throwable> failed);
}
