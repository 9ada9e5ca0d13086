package io.kagami.mirror.sync.core;

import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;

/**
 * How far a partition is mirrored.
 *
 * @param stableOffset its last stable offset; -1 if its leader has not reported it
 * @param completeAtMs when it last had all records of the source, or -1
 * @param halted why it does not advance; null if it does
 */
public record Progress(long stableOffset, long highWatermark, long completeAtMs, Shortfall halted) {
    public static final Progress UNKNOWN = halted(-1, null);

    /**
     * A log that may have foreign records covers nothing. A failover restores the handed-over records, so they count as mirrored.
     *
     * @param state null before the first
     * @param highWatermark -1 if the log is offline
     * @param openTransaction the first offset of the oldest one, or -1
     */
    public static Progress of(
            PartitionState state,
            boolean paused,
            long highWatermark,
            long openTransaction,
            long handedOverOffset,
            long completeAtMs) {
        boolean failed = state != null && state.phase() == Phase.FAILED;
        Shortfall halted = paused ? Shortfall.PAUSED : failed ? Shortfall.FAILED : null;
        if (highWatermark < 0) {
            return halted(-1, halted);
        }
        boolean unaligned = state == null || Lifecycle.mayHaveForeignRecords(state);
        long end = Math.max(unaligned ? 0 : highWatermark, handedOverOffset);
        return new Progress(openTransaction < 0 ? end : Math.min(end, openTransaction), end, completeAtMs, halted);
    }

    public static Progress halted(long stableOffset, Shortfall why) {
        return new Progress(stableOffset, stableOffset, -1, why);
    }
}
