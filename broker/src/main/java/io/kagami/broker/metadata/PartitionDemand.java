package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.MirrorRecord.TopicAdopted;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationChange.PartitionsReassigned;
import io.kagami.broker.metadata.core.ReplicationChange.Reassignment;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.broker.metadata.core.TopicRecord.TopicGrown;
import io.kagami.broker.node.PartitionHeap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongBinaryOperator;

/**
 * The heap that a change of the metadata adds on the brokers.
 *
 * @param everywhereBytes on each broker
 * @param hostedBytes in addition, on the brokers that get replicas
 * @param extended whether it serves an existing topic, and so may use {@link io.kagami.broker.node.HeapPlan#extendedPartitionBytesMax}
 */
record PartitionDemand(long everywhereBytes, Map<Integer, Long> hostedBytes, boolean extended) {
    static final PartitionDemand NONE = new PartitionDemand(0, Map.of(), false);

    /** What cannot be refused demands nothing: a full broker still needs its coordinators, and an undo must get its deleted topic back. */
    static PartitionDemand of(ClusterImage image, ClusterRecord record) {
        return switch (record) {
            case TopicCreated created
            when !OwnTopics.holdsState(created.name()) && !image.retired().containsKey(created.id()) ->
                ofPartitions(
                        created.leaderEpochs().size(),
                        created.replicas(),
                        created.mirror() != null,
                        OwnTopics.isKept(created.name()));
            case TopicGrown grown ->
                ofPartitions(
                        grown.addedLeaderEpochs().size(),
                        grown.replicas(),
                        image.topic(grown.id()).map(TopicImage::mirror).isPresent(),
                        grown.byMirror());
            case TopicAdopted adopted ->
                image.topic(adopted.id())
                        .filter(topic -> topic.mirror() == null)
                        .map(PartitionDemand::ofAdoption)
                        .orElse(NONE);
            case PartitionsReassigned reassigned -> ofReassignments(image, reassigned.reassignments());
            default -> NONE;
        };
    }

    /** @param replicas of each partition; empty if they belong to the only node */
    static PartitionDemand ofPartitions(
            int partitions, List<List<Integer>> replicas, boolean mirrored, boolean extended) {
        return spread(partitions, replicas, (all, hosted) -> bytes(all, hosted, mirrored), extended);
    }

    private static PartitionDemand ofAdoption(TopicImage topic) {
        List<List<Integer>> replicas = topic.partitionImages().stream()
                .map(PartitionImage::replicas)
                .filter(assigned -> !assigned.isEmpty())
                .toList();
        return spread(topic.partitions(), replicas, PartitionHeap::mirroringBytes, false);
    }

    /** @param bytes for a number of partitions, and the replicas of them that a broker has */
    private static PartitionDemand spread(
            int partitions, List<List<Integer>> replicas, LongBinaryOperator bytes, boolean extended) {
        Map<Integer, Long> hosted = new HashMap<>();
        replicas.forEach(
                brokers -> brokers.forEach(broker -> hosted.merge(broker, bytes.applyAsLong(0, 1), Long::sum)));
        return new PartitionDemand(bytes.applyAsLong(partitions, partitions - replicas.size()), hosted, extended);
    }

    /** The broker's own topics follow the others, and nobody could act on their refusal. */
    private static PartitionDemand ofReassignments(ClusterImage image, List<Reassignment> reassignments) {
        Map<Integer, Long> hosted = new HashMap<>();
        for (Reassignment each : reassignments) {
            image.topic(each.id().topicId())
                    .filter(topic -> !OwnTopics.contains(topic.name()))
                    .ifPresent(topic -> each.target().stream()
                            .filter(broker -> image.partition(each.id())
                                    .filter(partition -> !partition.hostedBy(broker))
                                    .isPresent())
                            .forEach(broker -> hosted.merge(broker, bytes(0, 1, topic.mirror() != null), Long::sum)));
        }
        return new PartitionDemand(0, hosted, true);
    }

    private static long bytes(long partitions, long replicas, boolean mirrored) {
        return PartitionHeap.of(partitions, replicas).bytes()
                + (mirrored ? PartitionHeap.mirroringBytes(partitions, replicas) : 0);
    }

    long bytesOn(int broker) {
        return everywhereBytes + hostedBytes.getOrDefault(broker, 0L);
    }
}
