package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.partition.core.ReadLease;
import io.kagami.log.DamagedRange;
import io.kagami.log.LogIntegrity;
import io.kagami.log.LogPrefix;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** A partition as replication sees it. Any thread. */
public interface Replica extends Partition {
    default PartitionId id() {
        return new PartitionId(topicId(), partition());
    }

    ReplicaRole role();

    default ReadLease lease() {
        return role().lease();
    }

    /**
     * Whether the node is still opening the log, and the partition has no leader. Such a replica is not reported as offline, so that the election
     * waits for its log: after a power failure, it may be the longest.
     */
    boolean delaysElection();

    /** The metadata index of the last pending truncation that is durable in this log, or -1. */
    long truncatedIndex();

    /** Like {@link #onChange}, but for a follower's fetch, which waits for the log end. */
    Runnable onAppend(long offset, Runnable wake);

    /**
     * Applies the leader's response on the loop; one that is stale by then changes nothing. The records must stay valid until the stage
     * completes. Fails with a StorageFault, or with CorruptRecordException for batches that cannot be appended.
     */
    CompletionStage<Void> replicate(LeaderResponse response);

    /** The same, but the executor may get the work if the partition has no other task. It must accept it, and may block on the disk. */
    CompletionStage<Void> replicate(LeaderResponse response, Executor fetcher);

    /** See {@link io.kagami.log.PartitionLog#evictedPrefix}. */
    Optional<LogPrefix> evictedPrefix();

    RecordRemover remover();

    /** Empty while the replica is offline. */
    Optional<LogIntegrity> integrity();

    /** See {@link LogIntegrity#advance}. */
    CompletionStage<?> advanceLoss(DamagedRange range, DamagedRange.State next);

    /**
     * Whether this follower must not fetch yet, because its log ends with placeholders, which would count as acknowledged batches. It then
     * truncates them, and fetches those offsets like any that a crash has lost. Must be asked before each fetch.
     */
    boolean dropsDamagedTail(int self, int fetchEpoch);
}
