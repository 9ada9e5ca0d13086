package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.Incident.Affected;
import io.kagami.broker.metadata.core.Incident.Kind;
import io.kagami.log.core.ProducerIdRange;
import io.kagami.mirror.core.copy.CopyBack;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/**
 * Computes the metadata of a new cluster of one node from that of a point. The original has continued since, so the counters skip as in a
 * {@link Recovery}.
 *
 * @param topics those of the point that are recovered
 */
public record PointRecovery(
        ClusterState point, long pointMs, List<TopicImage> topics, String clusterId, boolean frozen) {
    /**
     * Partitions to record in the ledger.
     *
     * @param cause a clause
     * @param fromOffsets the first offset that may be lost in each, or -1
     */
    public record Lost(String cause, Map<PartitionId, Long> fromOffsets) {}

    /** Sets these configs on the clients' topics that have no value of their own. */
    public PointRecovery withDefaults(Map<String, String> defaults) {
        List<TopicImage> configured = new ArrayList<>();
        for (TopicImage topic : topics) {
            Map<String, String> unset = new HashMap<>(OwnTopics.contains(topic.name()) ? Map.of() : defaults);
            unset.keySet().removeAll(topic.configs().keySet());
            configured.add(ConfigRecord.TopicConfigChanged.withConfigs(topic, unset));
        }
        return new PointRecovery(point, pointMs, configured, clusterId, frozen);
    }

    public static int leaderEpoch(PartitionImage before) {
        return Recovery.skip(before.leaderEpoch());
    }

    /** @param index above every index that the original can have reached */
    public ClusterState result(long index, Registration node, List<Lost> losses, BucketState bucket, long nowMs) {
        Map<Uuid, TopicImage> moved = new LinkedHashMap<>();
        topics.forEach(topic -> moved.put(
                topic.id(),
                Freeze.withoutWritesToSource(topic)
                        .withPartitions(IntStream.range(0, topic.partitions())
                                .mapToObj(number -> movedTo(node.id(), topic, number))
                                .toList())));
        Incidents incidents = point.incidents()
                .recovered(
                        index,
                        nowMs,
                        "the point of " + Instant.ofEpochMilli(pointMs)
                                + " was recovered from a bucket, without the nodes of the cluster "
                                + point.clusterId());
        for (Lost lost : losses) {
            List<Affected> affected = new ArrayList<>();
            lost.fromOffsets.forEach((id, offset) -> {
                TopicImage topic = point.topic(id.topicId()).orElseThrow();
                affected.add(Affected.of(topic, id.partition(), movedTo(node.id(), topic, id.partition()), offset));
            });
            incidents = incidents.with(Kind.LOG_LOST, nowMs, lost.cause, affected);
        }
        Map<String, Map<String, String>> clusterWide = new HashMap<>(point.brokerConfigs());
        clusterWide.keySet().retainAll(Set.of(ClusterImage.ALL_BROKERS));
        ProducerIdRange ids = ProducerIdRange.of(clusterId);
        return ClusterState.of(
                        index,
                        clusterId,
                        List.copyOf(moved.values()),
                        List.copyOf(point.mirrors().values()),
                        frozen ? Freeze.mark(clusterWide, pointMs) : clusterWide,
                        point.groupConfigs(),
                        point.subscriptions(),
                        point.security(),
                        Brokers.NONE.with(new BrokerImage(node, index, true)),
                        ids.contains(point.nextProducerId())
                                ? point.nextProducerId() + Recovery.PRODUCER_ID_GAP
                                : ids.first(),
                        0,
                        retired(moved.keySet(), index),
                        incidents,
                        OperationTable.EMPTY)
                .with(bucket);
    }

    /** The topics that were left out count as deleted, so that their group offsets go too. */
    private Map<Uuid, RetiredTopic> retired(Set<Uuid> kept, long index) {
        Map<Uuid, RetiredTopic> retired = new HashMap<>(point.retired());
        for (TopicImage topic : point.topics().values()) {
            if (!kept.contains(topic.id())) {
                retired.put(
                        topic.id(),
                        new RetiredTopic(topic.name(), index, Recovery.skip(Collections.max(topic.leaderEpochs()))));
            }
        }
        return retired;
    }

    /** The bucket's copy reflects the pending truncations already, and no stop must wait for the old holders of retained records. */
    private PartitionImage movedTo(int node, TopicImage topic, int number) {
        PartitionImage before = topic.partition(number);
        Mirroring mirroring = before.mirroring();
        CopyBack copy = mirroring.copyBack();
        return PartitionImage.created(List.of(node), leaderEpoch(before))
                .with(new Mirroring(
                        mirroring.readOnly(),
                        false,
                        mirroring.releasedAtMs(),
                        Map.of(),
                        copy == null
                                ? null
                                : new CopyBack(
                                        copy.pushId(),
                                        copy.original(),
                                        copy.pushed(),
                                        point.topicIndex().keptRangesOf(new PartitionId(topic.id(), number)).stream()
                                                        .anyMatch(range ->
                                                                range.purpose().owner() == copy.pushId())
                                                ? List.of(node)
                                                : List.of(),
                                        copy.stopId(),
                                        copy.restoredOffset())));
    }
}
