package io.kagami.mirror.core.cut;

import io.kagami.mirror.core.Cuts;
import java.util.List;

/**
 * One partition's part of a consistent cut. A failover to the cut keeps the transactions whose COMMIT marker is below {@code endOffset}, and those of
 * {@code committed}. It drops all others.
 *
 * @param startOffset the log start offset when the cut was taken
 * @param stableOffset below it, the failover changes nothing that a read_committed consumer can see
 * @param committed the producers whose transaction is kept although it is open at {@code endOffset}
 * @param undecided the producers whose transaction is open at {@code endOffset}, and is neither kept nor known to be aborted
 * @param lastTruncation of the log before the cut was taken, or null
 */
public record PartitionCut(
        long startOffset,
        long stableOffset,
        long endOffset,
        List<Long> committed,
        List<Long> undecided,
        Cuts.Cut lastTruncation) {
    /** For a partition that was added after the cut. No kept transaction has records in it. */
    public static final PartitionCut EMPTY = new PartitionCut(0, 0, 0, List.of(), List.of(), null);

    /** Whether the records below {@code endOffset} are still those from which the cut was derived. */
    public boolean survives(Cuts truncations) {
        // Earlier truncations can have the same time. The last one is missing if a deeper one has replaced it.
        return truncations.all().stream()
                .skip(lastTruncation == null ? 0 : truncations.all().indexOf(lastTruncation) + 1)
                .filter(each -> lastTruncation == null || each.atMs() >= lastTruncation.atMs())
                .allMatch(each -> each.offset() >= endOffset);
    }
}
