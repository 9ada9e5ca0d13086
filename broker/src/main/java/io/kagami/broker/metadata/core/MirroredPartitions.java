package io.kagami.broker.metadata.core;

import io.kagami.broker.node.PartitionHeap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the partitions that belong to a mirror, whatever their role is. Immutable.
 *
 * @param replicas by broker
 */
record MirroredPartitions(int partitions, Map<Integer, Integer> replicas) {
    static final MirroredPartitions NONE = new MirroredPartitions(0, Map.of());

    /** Takes two images of one topic name, each of which may be null. */
    MirroredPartitions updated(TopicImage before, TopicImage after) {
        List<PartitionImage> old = mirrored(before);
        List<PartitionImage> now = mirrored(after);
        Map<Integer, Integer> counts = new HashMap<>(replicas);
        for (int i = 0; i < Math.max(old.size(), now.size()); i++) {
            List<Integer> from = holders(old, i);
            List<Integer> to = holders(now, i);
            if (!from.equals(to)) {
                from.forEach(broker -> counts.merge(broker, -1, Integer::sum));
                to.forEach(broker -> counts.merge(broker, 1, Integer::sum));
            }
        }
        return new MirroredPartitions(partitions - old.size() + now.size(), counts);
    }

    private static List<PartitionImage> mirrored(TopicImage topic) {
        return topic == null || topic.mirror() == null ? List.of() : topic.partitionImages();
    }

    private static List<Integer> holders(List<PartitionImage> partitions, int number) {
        if (number >= partitions.size()) {
            return List.of();
        }
        List<Integer> assigned = partitions.get(number).replicas();
        return assigned.isEmpty() ? List.of(TopicIndex.UNASSIGNED) : assigned;
    }

    long bytesOn(int broker) {
        return PartitionHeap.mirroringBytes(
                partitions, (long) replicas.getOrDefault(TopicIndex.UNASSIGNED, 0) + replicas.getOrDefault(broker, 0));
    }
}
