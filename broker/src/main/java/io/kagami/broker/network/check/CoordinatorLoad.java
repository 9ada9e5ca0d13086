package io.kagami.broker.network.check;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.node.ShardSize;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;

/**
 * The coordinator state of one broker. Only leaders hold it in memory, so unlike the other limits, it grows when another broker fails.
 *
 * @param neededBytes with one more member in each group
 * @param takeoverBytes the part of {@code neededBytes} that each other broker would load if this one failed
 */
public record CoordinatorLoad(long usedBytes, long neededBytes, long limitBytes, Map<Integer, Long> takeoverBytes) {
    /** Below the fraction at which a mirror's new offsets are refused. */
    private static final double WARNING_RATIO = 0.7;

    private static final double ERROR_RATIO = 0.9;

    static CoordinatorLoad of(int node, ClusterImage image, Map<TopicPartition, ShardSize> shards, long limitBytes) {
        long used = 0;
        long needed = 0;
        Map<Integer, Long> takeover = new TreeMap<>();
        for (Map.Entry<TopicPartition, ShardSize> shard : shards.entrySet()) {
            long bytes = shard.getValue().bytes() + shard.getValue().joinBytes();
            used += shard.getValue().bytes();
            needed += bytes;
            successor(node, image, shard.getKey()).ifPresent(broker -> takeover.merge(broker, bytes, Long::sum));
        }
        return new CoordinatorLoad(used, needed, limitBytes, takeover);
    }

    /** The controller elects the first replica that is in sync. */
    private static Optional<Integer> successor(int node, ClusterImage image, TopicPartition shard) {
        TopicImage topic = image.topics().get(shard.topic());
        if (topic == null || shard.partition() >= topic.partitions()) {
            return Optional.empty();
        }
        PartitionImage partition = topic.partition(shard.partition());
        return partition.replicas().stream()
                .filter(replica -> replica != node && partition.isr().contains(replica))
                .findFirst();
    }

    /** What the broker can add before a check warns; negative if it does. */
    public long headroomBytes() {
        return (long) (limitBytes * WARNING_RATIO) - neededBytes;
    }

    /** @param all the loads of the brokers, by ID */
    Optional<NodeFinding> finding(int node, Map<Integer, CoordinatorLoad> all) {
        if (usedBytes >= limitBytes * ERROR_RATIO) {
            Notice full = StatusCode.COORDINATOR_FULL.of("used", usedBytes, "limit", limitBytes);
            return Optional.of(NodeFinding.ofNode(Severity.ERROR, FindingKind.CAPACITY, full));
        }
        if (headroomBytes() < 0) {
            return Optional.of(warning(0, null));
        }
        return all.keySet().stream()
                .max(Comparator.comparingLong(lost -> all.get(lost).movingTo(node)))
                .filter(lost -> all.get(lost).movingTo(node) > headroomBytes())
                .map(lost -> warning(all.get(lost).movingTo(node), lost));
    }

    private long movingTo(int broker) {
        return takeoverBytes.getOrDefault(broker, 0L);
    }

    private NodeFinding warning(long addedBytes, Integer lostNode) {
        Notice notice = StatusCode.COORDINATOR_NEAR_LIMIT.of("needed", neededBytes + addedBytes, "limit", limitBytes);
        return NodeFinding.ofNode(Severity.WARNING, FindingKind.CAPACITY, notice.with("lostNode", lostNode));
    }
}
