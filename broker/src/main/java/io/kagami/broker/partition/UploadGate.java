package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.partition.core.OffloadRoom;
import io.kagami.log.PartitionLog;
import io.kagami.log.disk.DiskSpace;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Makes the mirrors of offloading topics wait for the upload before a disk is full. Thread-safe; it does not access a disk. */
public final class UploadGate {
    private volatile Map<DiskSpace, OffloadRoom> rooms = Map.of();
    private volatile Set<PartitionId> delayedElsewhere = Set.of();
    private volatile Consumer<PartitionId> listener = id -> {};

    /** The listener gets each append of a follower whose leader must wait. It must not block. */
    public void listen(Consumer<PartitionId> next) {
        listener = next;
    }

    public void rooms(Map<DiskSpace, OffloadRoom> local) {
        rooms = local;
    }

    /** @param elsewhere the partitions whose in-sync replicas on other brokers lack room */
    public void delay(Set<PartitionId> elsewhere) {
        delayedElsewhere = elsewhere;
    }

    void onReplicated(Replica replica, PartitionLog log, int self) {
        if (delaysLeader(replica, self) && lacksRoom(log)) {
            listener.accept(replica.id());
        }
    }

    /** Whether a mirror waits for this replica's disk. One that is out of sync can skip to the leader's local start. */
    public static boolean delaysLeader(Replica replica, int self) {
        return replica.mode() == Partition.Mode.MIRRORED
                && replica.role().image().isr().contains(self);
    }

    /** @param log null if this broker has none */
    boolean delays(PartitionId id, PartitionLog log) {
        return delayedElsewhere.contains(id) || (log != null && lacksRoom(log));
    }

    private boolean lacksRoom(PartitionLog log) {
        OffloadRoom room = log.options().tiering().enabled() ? rooms.get(log.space()) : null;
        return room != null
                && room.delays(
                        log.view().localSizeInBytes(), log.space().usage().roomBytes());
    }
}
