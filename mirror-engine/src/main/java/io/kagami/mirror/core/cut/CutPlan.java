package io.kagami.mirror.core.cut;

import io.kagami.log.core.Removal;
import io.kagami.protocol.status.Notice;
import java.util.Map;
import java.util.Set;

/**
 * What a failover to the cut does to one log.
 *
 * @param problem why the log cannot be taken to the cut, or null
 * @param truncationOffset the first COMMIT marker that is not kept, or -1 if there is none
 * @param offsets the number that the truncation removes
 * @param plainRecords the removed records that belong to no transaction
 * @param commits the committed transactions that the log loses, whether their records are removed or aborted
 * @param discarded null from a leader of an earlier release
 * @param producers the commits by producer ID, for a bounded number of producers; empty from a leader of an earlier release
 */
public record CutPlan(
        Notice problem,
        long startOffset,
        long truncationOffset,
        long offsets,
        long plainRecords,
        long commits,
        long bytes,
        WriteTimes discarded,
        Map<Long, Long> producers) {
    public static CutPlan refused(Notice problem) {
        return new CutPlan(problem, -1, -1, 0, 0, 0, 0, WriteTimes.NONE, Map.of());
    }

    /** The dropped commits that nobody computes again. Only a transaction that has committed offsets is known to have its input in Kafka. */
    public long lostCommits(Set<Long> producersWithOffsets) {
        return commits
                - producers.keySet().stream()
                        .filter(producersWithOffsets::contains)
                        .mapToLong(producers::get)
                        .sum();
    }

    /** Requires a truncation offset. */
    public Removal removal() {
        return Removal.from(truncationOffset, Removal.Reason.CONSISTENT_FAILOVER);
    }

    /** What the removal takes from the log as it was scanned. */
    public Removal.Extent extent() {
        return removal().extentIn(startOffset, truncationOffset + offsets);
    }
}
