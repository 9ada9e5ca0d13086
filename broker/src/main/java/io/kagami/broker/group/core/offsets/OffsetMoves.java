package io.kagami.broker.group.core.offsets;

import java.util.Map;
import org.apache.kafka.common.protocol.Errors;

/**
 * Committed offsets of one partition that must not lie above an offset, because what they stood for was cut.
 *
 * @param toOffset where those that lie above it are put
 * @param leaderEpoch committed with it, -1 when unknown
 * @param moved in an answer: groups that were moved, with their offset before
 * @param error in an answer: why nothing was moved, or NONE
 */
public record OffsetMoves(
        String topic, int partition, long toOffset, int leaderEpoch, Map<String, Long> moved, Errors error) {
    /** The question. */
    public static OffsetMoves back(String topic, int partition, long toOffset, int leaderEpoch) {
        return new OffsetMoves(topic, partition, toOffset, leaderEpoch, Map.of(), Errors.NONE);
    }

    public OffsetMoves with(Map<String, Long> groups, Errors outcome) {
        return new OffsetMoves(topic, partition, toOffset, leaderEpoch, Map.copyOf(groups), outcome);
    }
}
