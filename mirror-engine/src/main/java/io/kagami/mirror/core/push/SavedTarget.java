package io.kagami.mirror.core.push;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/**
 * The records of a target topic that an undo has on this cluster, so that a recreation need not salvage them.
 *
 * @param ranges by the target's partition
 * @param complete whether the target must have no later records, because the undo would have to append them
 */
public record SavedTarget(Uuid topicId, List<Range> ranges, boolean complete) {
    public static final SavedTarget NONE = new SavedTarget(Uuid.ZERO_UUID, List.of(), false);

    /** The offsets [from, to). The logs differ from the first of them on. */
    public record Range(long from, long to) {}

    public Optional<Range> rangeOf(Uuid targetTopicId, int partition) {
        return topicId.equals(targetTopicId) && partition < ranges.size()
                ? Optional.of(ranges.get(partition))
                : Optional.empty();
    }

    /** The partitions that have grown since, given their end offsets. */
    public List<Integer> grown(Uuid targetTopicId, List<Long> endOffsets) {
        return IntStream.range(0, complete ? endOffsets.size() : 0)
                .filter(partition -> endOffsets.get(partition)
                        > rangeOf(targetTopicId, partition).map(Range::to).orElse(0L))
                .boxed()
                .toList();
    }
}
