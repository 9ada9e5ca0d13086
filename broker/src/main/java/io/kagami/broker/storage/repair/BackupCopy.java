package io.kagami.broker.storage.repair;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.repair.Donor;
import java.util.concurrent.CompletableFuture;

/** Reads the copies of the logs in the bucket for repairs. */
public interface BackupCopy {
    /** The first batches of the head from an offset on. */
    CompletableFuture<Donor.Chunk> read(PartitionId partition, BucketHead head, long fromOffset);

    /** For how long all reads have failed or hung; 0 if the last one has succeeded. */
    long outageMs();
}
