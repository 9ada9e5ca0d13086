package io.kagami.broker.cluster;

import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.OwnTopics;
import io.kagami.broker.core.cluster.Refusal;
import io.kagami.log.disk.FileDisk;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/**
 * Each partition has one file open at least: with more partitions than files a broker serves nobody, and does not start again. Clients leave
 * room for connections, and for the topics that the broker makes for coordinators and mirrors. Any thread.
 */
public final class PartitionRoom {
    /** A process has some hundred open before it has a partition; of many files a fifth is kept. */
    private static final int OTHER_FILES = 500;

    /** What the broker's own topics may have beyond the clients' part. */
    private static final int OWN_PARTITIONS = 250;

    private PartitionRoom() {}

    /** How many replicas of the new partitions this broker gets; an even share if the cluster chooses. */
    public static long share(ClusterImage image, int nodeId, long partitions, Placement placement) {
        if (!placement.replicas().isEmpty()) {
            return placement.replicas().stream()
                    .filter(replicas -> replicas.contains(nodeId))
                    .count();
        }
        int brokers = Math.max(1, image.brokers().active().size());
        int factor = Math.max(1, Math.min(brokers, placement.replicationFactor()));
        return (partitions * factor + brokers - 1) / brokers;
    }

    /** Why a client's request may not add so many replicas to this broker, all its topics together; empty when it may. */
    public static Optional<Refusal> forClient(ClusterImage image, int nodeId, long added) {
        return refusal(image, nodeId, added, FileDisk.filesMax(), 0);
    }

    /** The same for whoever asks for partitions of this topic, the broker itself included. */
    static Optional<Refusal> forAll(ClusterImage image, int nodeId, String topic, long added) {
        return refusal(image, nodeId, added, FileDisk.filesMax(), OwnTopics.contains(topic) ? OWN_PARTITIONS : 0);
    }

    static Optional<Refusal> refusal(ClusterImage image, int nodeId, long added, long filesMax, int beyond) {
        long there = image.topicIndex().replicasOn(nodeId);
        long room = Math.min(filesMax - filesMax / 5, Math.max(filesMax / 4, filesMax - OTHER_FILES)) + beyond;
        return there + added <= room
                ? Optional.empty()
                : Optional.of(Refusal.of(
                        Errors.POLICY_VIOLATION,
                        added + " more partitions beside the " + there
                                + " there are need too many files: this broker may open " + filesMax
                                + " (ulimit -n, and half of vm.max_map_count), which is enough for " + room
                                + " partitions."));
    }
}
