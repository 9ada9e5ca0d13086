package io.kagami.mirror.status;

import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.Optional;

/**
 * The part of a {@link PartitionStatus} that each group sync needs of all partitions.
 *
 * @param mirroring whether the stored phase is MIRRORING
 * @param log empty while the destination log is offline
 */
public record LogStatus(MirrorPartition id, boolean mirroring, Optional<Position> log) {
    public static LogStatus unknown(MirrorPartition id) {
        return new LogStatus(id, false, Optional.empty());
    }

    public static LogStatus of(PartitionStatus status) {
        return new LogStatus(status.id(), status.phase() == Phase.MIRRORING, status.log());
    }
}
