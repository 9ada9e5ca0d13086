package io.kagami.protocol.client;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * One Metadata answer.
 *
 * @param clusterId null when the broker sends none
 * @param controllerId -1 when unknown
 * @param reliableEpochs false before Metadata version 9, whose leader epochs are stale during a reassignment
 */
public record ClusterMetadata(
        String clusterId,
        int controllerId,
        Map<Integer, Node> nodes,
        Map<String, Topic> topics,
        boolean reliableEpochs) {

    /**
     * @param topicId {@link Uuid#ZERO_UUID} when the broker has no ids
     * @param replicas the fewest of any partition, because a reassignment adds some for a while; 0 when unknown
     */
    public record Topic(
            String name,
            Uuid topicId,
            boolean internal,
            short errorCode,
            List<PartitionInfo> partitions,
            int replicas) {
        public Topic(String name, Uuid topicId, boolean internal, short errorCode, List<PartitionInfo> partitions) {
            this(name, topicId, internal, errorCode, partitions, 0);
        }
    }

    /** @param leaderEpoch -1 when unknown; leader -1 when there is none */
    public record PartitionInfo(int partition, short errorCode, int leader, int leaderEpoch) {}

    public Optional<Node> node(int id) {
        return Optional.ofNullable(nodes.get(id));
    }
}
