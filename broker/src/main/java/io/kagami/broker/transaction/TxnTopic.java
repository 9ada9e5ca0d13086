package io.kagami.broker.transaction;

import io.kagami.broker.partition.shard.CoordinatorTopic;
import java.util.Map;

/**
 * How {@code __transaction_state} is made when it is first needed.
 *
 * @param partitions transaction.state.log.num.partitions
 * @param replicationFactor transaction.state.log.replication.factor
 */
public record TxnTopic(int partitions, int replicationFactor) {
    public static final String NAME = "__transaction_state";

    private static final int SEGMENT_BYTES = 100 << 20;

    public CoordinatorTopic asMade() {
        return new CoordinatorTopic(
                partitions,
                replicationFactor,
                Map.of(
                        "cleanup.policy", "compact",
                        "segment.bytes", Integer.toString(SEGMENT_BYTES),
                        "compression.type", "uncompressed"));
    }
}
