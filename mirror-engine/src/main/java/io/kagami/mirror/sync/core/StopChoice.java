package io.kagami.mirror.sync.core;

import java.util.List;

/**
 * What an unplanned failover has decided for one topic, before its stop was recorded.
 *
 * @param desiredIndex the topic's at that time
 * @param round the id of the chosen {@link SyncRound}
 * @param latest whether the groups keep their latest offsets
 * @param goesBack whether an offset was newer than that round
 * @param offsetsAtMs on the mirror's clock, when the source had no newer offsets than the groups get; -1 if that is not known
 * @param leftOut names the partitions, of any topic, that have not passed the round; empty if there are none
 * @param stableOffsets by partition, before the stop aborted the open transactions; -1 if unknown
 */
public record StopChoice(
        long desiredIndex,
        long round,
        boolean latest,
        boolean goesBack,
        long offsetsAtMs,
        String leftOut,
        List<Long> stableOffsets) {
    public long stableOffset(int partition) {
        return partition < stableOffsets.size() ? stableOffsets.get(partition) : -1;
    }

    /** Some offsets go back to this time. */
    public StopChoice backTo(long atMs) {
        long oldestMs = goesBack || offsetsAtMs >= 0 ? Math.min(offsetsAtMs, atMs) : atMs;
        return new StopChoice(desiredIndex, round, latest, true, oldestMs, leftOut, stableOffsets);
    }

    public StopChoice with(String otherLeftOut, List<Long> otherOffsets) {
        return new StopChoice(desiredIndex, round, latest, goesBack, offsetsAtMs, otherLeftOut, otherOffsets);
    }
}
