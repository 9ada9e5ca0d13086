package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.core.FullDisks;
import io.kagami.log.NotLocalException;
import io.kagami.log.RemoteLog;
import io.kagami.log.SalvageFile;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** All partitions of this broker; copy-on-write, any thread. Follows the cluster image. */
public interface Partitions {
    /** Empty unless this broker leads the partition. */
    Optional<Partition> get(String topic, int partition);

    Optional<Partition> get(Uuid topicId, int partition);

    /** This broker's replica of the partition, leader or follower. */
    Optional<Partition> replica(String topic, int partition);

    /** All replicas on this broker, including followers. */
    Collection<Partition> all();

    /** The metadata that the partitions follow, which can be ahead of the published image. */
    ClusterImage image();

    /**
     * Whether the cluster has fenced this broker, which then leads nothing. The partitions learn that late while a disk hangs, and a fetch would
     * wait for that disk instead of finding the new leader.
     */
    default boolean isFenced() {
        return false;
    }

    /** Why {@link #get} found nothing: NOT_LEADER_OR_FOLLOWER if the partition exists, else UNKNOWN_TOPIC_OR_PARTITION. */
    default Errors absence(String topic, int partition) {
        TopicImage known = image().topics().get(topic);
        return known != null && partition >= 0 && partition < known.partitions()
                ? Errors.NOT_LEADER_OR_FOLLOWER
                : Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }

    /** As above, with UNKNOWN_TOPIC_ID for an unknown topic. */
    default Errors absence(Uuid topicId, int partition) {
        return image().topic(topicId)
                .map(topic -> absence(topic.name(), partition))
                .orElse(Errors.UNKNOWN_TOPIC_ID);
    }

    /** As {@link io.kagami.log.LogDirectory#salvage}: waits for the disk. */
    Optional<SalvageFile> salvage(Partition partition, long from, long to);

    /** As {@link io.kagami.log.LogDirectory#keep}: waits for the disk. */
    SalvageFile keep(Partition partition, long from, long to, String suffix, ByteBuffer bytes);

    /** The chunks of any head, which need not agree with a local log. */
    default RemoteLog remoteLog(PartitionId partition, BucketHead head) {
        throw NotLocalException.unavailable("this node has no bucket.url", null);
    }

    /** Carries out the refills of lost logs, and does not block. Empty if this node has no bucket. */
    default Optional<Consumer<LogRefill>> refills() {
        return Optional.empty();
    }

    /** The full disks of the cluster, as far as this broker knows them. */
    default FullDisks fullDisks() {
        return FullDisks.NONE;
    }
}
