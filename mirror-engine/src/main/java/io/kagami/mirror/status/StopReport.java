package io.kagami.mirror.status;

import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.failover.StopFigures;
import io.kagami.mirror.ports.LocalPartitions.StopMarks;
import io.kagami.mirror.ports.MirrorPartition;

/**
 * A stopped partition's input to the receipt.
 *
 * @param position where mirroring ended, or null if that is not known
 * @param marks what the stop wrote, or null if that is not known
 * @param remark why the position or the marks are missing or doubtful, or null
 */
public record StopReport(MirrorPartition id, LastPosition position, StopMarks marks, String remark, Before before) {
    /**
     * What the leader knew when the stop began. It does not survive a restart.
     *
     * @param current whether fetch responses were keeping the source's end offset up to date
     * @param failure the error of a FAILED partition, or null
     */
    public record Before(StopFigures figures, boolean current, String failure) {
        public static final Before UNKNOWN = new Before(StopFigures.UNKNOWN, false, null);
    }
}
