package io.kagami.broker.group;

import io.kagami.broker.partition.shard.CoordinatorTopic;
import java.util.Map;

/**
 * How {@code __consumer_offsets} is made when it is first needed.
 *
 * @param partitions offsets.topic.num.partitions
 * @param segmentBytes offsets.topic.segment.bytes
 * @param replicationFactor offsets.topic.replication.factor
 */
public record OffsetsTopic(int partitions, int segmentBytes, int replicationFactor) {
    public static final String NAME = "__consumer_offsets";
    public static final int DEFAULT_SEGMENT_BYTES = 100 << 20;

    public OffsetsTopic {
        if (partitions < 1 || partitions > 10_000) {
            throw new IllegalArgumentException(
                    "offsets.topic.num.partitions must be between 1 and 10000, not " + partitions);
        }
        if (segmentBytes < 1 << 20) {
            throw new IllegalArgumentException(
                    "offsets.topic.segment.bytes must be at least 1048576, not " + segmentBytes);
        }
    }

    public CoordinatorTopic asMade() {
        return new CoordinatorTopic(
                partitions,
                replicationFactor,
                Map.of(
                        "cleanup.policy", "compact",
                        "segment.bytes", Integer.toString(segmentBytes),
                        "compression.type", "producer"));
    }
}
