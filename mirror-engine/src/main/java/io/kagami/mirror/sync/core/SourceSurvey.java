package io.kagami.mirror.sync.core;

import io.kagami.mirror.core.PartitionName;
import java.util.Map;

/**
 * The source's topics and end offsets, which were read after the group offsets of all rounds.
 *
 * @param atMs on the mirror's clock
 * @param listed whether the source has no topics other than those of {@code counts}
 * @param counts by topic, its partitions: 0 if it was deleted or recreated, or else {@link #UNKNOWN_COUNT} if the source has returned an error
 * @param ends of the partitions that the mirror has or is going to copy; -1 if unknown
 */
public record SourceSurvey(long atMs, boolean listed, Map<String, Integer> counts, Map<PartitionName, Long> ends) {
    public static final int UNKNOWN_COUNT = Integer.MAX_VALUE;

    /** The source's metadata could not be read. */
    public static final SourceSurvey FAILED = new SourceSurvey(-1, false, Map.of(), Map.of());

    private boolean lacks(PartitionName at) {
        return at.partition() >= counts.getOrDefault(at.topic(), listed ? 0 : UNKNOWN_COUNT);
    }

    /** Whether neither cluster had the partition yet, so that all its records are later. */
    boolean precedes(PartitionName at) {
        return lacks(at) && !ends.containsKey(at);
    }

    /** Whether the source has lost a partition that the mirror has. */
    boolean hasLost(PartitionName at) {
        return lacks(at) && end(at) < 0;
    }

    /** It is -1 without the topic's partition count, because the topic may have output in further partitions. */
    long end(PartitionName at) {
        if (precedes(at)) {
            return 0;
        }
        return counts.getOrDefault(at.topic(), 0) == UNKNOWN_COUNT ? -1 : ends.getOrDefault(at, -1L);
    }
}
