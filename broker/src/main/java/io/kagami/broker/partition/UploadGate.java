package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.partition.core.OffloadRoom;
import io.kagami.log.PartitionLog;
import io.kagami.log.disk.DiskSpace;
import java.util.Map;
import java.util.Set;

/** Makes the mirrors of offloading topics wait for the upload before a disk is full. Thread-safe; it does not access a disk. */
public final class UploadGate {
    private volatile Map<DiskSpace, OffloadRoom> rooms = Map.of();
    private volatile Set<PartitionId> delayedElsewhere = Set.of();

    /** @param elsewhere the partitions whose in-sync replicas on other brokers lack room */
    public void update(Map<DiskSpace, OffloadRoom> local, Set<PartitionId> elsewhere) {
        rooms = local;
        delayedElsewhere = elsewhere;
    }

    /** @param log null if this broker has none */
    boolean delays(PartitionId id, PartitionLog log) {
        OffloadRoom room = log != null && log.options().tiering().enabled() ? rooms.get(log.space()) : null;
        return delayedElsewhere.contains(id)
                || (room != null
                        && room.delays(
                                log.view().localSizeInBytes(),
                                log.space().usage().roomBytes()));
    }
}
