package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Stage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicPartition;

/**
 * How far the source has the target's records, in the topics whose writers are on the target. A forgotten producer can give the source other records beyond
 * that. A group that has read those would skip the target's if it kept its offset.
 */
final class CommonOffsets {
    private final MoveContext move;

    /** Of the opposite direction's node. Null until they are needed. */
    private Map<String, Relay.Topic> copies;

    CommonOffsets(MoveContext move) {
        this.move = move;
    }

    /** The offsets at which a group continues on the target. Empty while a copy to the source has yet to confirm what the group has read. */
    Optional<Map<TopicPartition, Long>> limit(Map<TopicPartition, Long> offsets) {
        Map<TopicPartition, Long> limited = new HashMap<>();
        for (Map.Entry<TopicPartition, Long> offset : offsets.entrySet()) {
            OptionalLong common = common(offset.getKey(), offset.getValue());
            if (common.isEmpty()) {
                return Optional.empty();
            }
            limited.put(offset.getKey(), Math.min(offset.getValue(), common.getAsLong()));
        }
        return Optional.of(limited);
    }

    private OptionalLong common(TopicPartition partition, long wanted) {
        StoredMove stored = move.stored();
        String name = partition.topic();
        if (!stored.isCopiedBack(name)) {
            List<Long> ends = stored.isIn(name, Stage.FINISHED)
                    ? stored.topics().get(name).finishedEnds()
                    : List.of();
            return OptionalLong.of(ends.isEmpty() ? wanted : CopyStarts.of(Map.of(name, ends), partition));
        }
        long begun = CopyStarts.of(stored.opposite().fetchStarts(), partition);
        // Until it is ready for this copy, the node may have an earlier one.
        if (wanted <= begun || stored.opposite().awaitsResumption(name)) {
            return OptionalLong.of(Math.min(wanted, begun));
        }
        copies = copies == null ? move.reversed().relay().topics() : copies;
        Relay.Topic copy = copies.getOrDefault(name, Relay.Topic.ABSENT);
        long confirmed = Math.max(begun, copy.confirmedOffset(partition.partition()));
        return confirmed >= wanted
                        || !copy.isPushed()
                        || copy.isHandedOver()
                        || !copy.failures().isEmpty()
                ? OptionalLong.of(confirmed)
                : OptionalLong.empty();
    }
}
