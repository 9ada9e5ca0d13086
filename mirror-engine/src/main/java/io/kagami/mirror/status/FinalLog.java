package io.kagami.mirror.status;

import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupRules;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.Optional;

/**
 * A stopping partition's log, after the stop has appended its control records.
 *
 * @param action see {@link FencedOffset}
 * @param range the offsets that a group may have; empty if the log is offline
 * @param mirroredEnd end offset of the mirrored records
 */
public record FinalLog(
        MirrorPartition id, long action, Optional<GroupRules.Log> range, long mirroredEnd, boolean neverAligned) {
    public static FinalLog of(PartitionStatus status, long mirroredEnd) {
        return new FinalLog(
                status.id(),
                status.action(),
                status.log().map(FencedOffset::range),
                mirroredEnd,
                Lifecycle.neverAligned(status.state()));
    }

    /** The partition as consumer groups identify it. */
    public PartitionName at() {
        return id.at();
    }
}
