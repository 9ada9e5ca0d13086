package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.log.LogOptions;
import io.kagami.log.core.Removal;
import io.kagami.log.disk.DiskSpace;
import io.kagami.mirror.core.cut.CutHold;
import java.util.function.LongSupplier;

/** An online replica of an offloading topic. Any thread; no method waits for the disk or the partition's loop. */
public final class Evictable {
    private final LocalPartition partition;
    private final RemovalHolds holds;

    Evictable(LocalPartition partition, RemovalHolds holds) {
        this.partition = partition;
        this.holds = holds;
    }

    public Replica replica() {
        return partition;
    }

    public DiskSpace space() {
        return partition.log().space();
    }

    public LogOptions.Tiering tiering() {
        return partition.log().options().tiering();
    }

    public CutHold cut() {
        return holds.cut(partition);
    }

    /** The offset below which this log is known to be the partition's, as of the image; 0 if it may still be truncated. */
    public long agreedEnd(ClusterImage image) {
        ReplicaRole role = partition.role();
        boolean agrees =
                image.partition(partition.id()).filter(role.image()::equals).isPresent()
                        && partition.settled()
                        && (partition.tenure() != Partition.NOT_LEADER
                                || role.lease().isConfirmed(role.image().leaderEpoch()));
        return agrees && tiering().enabled() ? partition.remover().bound(Removal.Reason.EVICTION) : 0;
    }

    /** Ends the segment with this base offset, unless it has ended already. */
    public void roll(long baseOffset) {
        partition.queueUpkeep(log -> log.rollIfActive(baseOffset));
    }

    /** @param offset asked on the partition's loop, where no truncation can come between it and the eviction */
    public void evictBelow(LongSupplier offset) {
        partition.queueUpkeep(log -> partition.remover().evictBelow(offset.getAsLong()));
    }
}
