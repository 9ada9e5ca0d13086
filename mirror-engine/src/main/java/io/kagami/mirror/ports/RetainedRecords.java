package io.kagami.mirror.ports;

import io.kagami.mirror.copy.align.core.CopyBack;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The records that handovers truncate, on all nodes. Any thread, nothing blocks. */
public interface RetainedRecords {
    /**
     * @param from the offset to which the log will be truncated
     * @param ahead whether the topic is still writable, and only the work that would prolong its downtime is done
     */
    record Range(long pushId, long from, long to, boolean ahead) {}

    /** Present from a handover until the topic has caught up. */
    Optional<CopyBack> copyBack(MirrorPartition partition);

    default Optional<CopyBack> pending(MirrorPartition partition) {
        return copyBack(partition).filter(CopyBack::isPending);
    }

    /** Completes with the in-sync replicas, when each has retained the range. It can be repeated. */
    CompletionStage<List<Integer>> retain(MirrorPartition partition, Range range);

    /** The next batches that a node retains, from the one that contains the offset. The buffer is empty if it has none. */
    CompletionStage<ByteBuffer> read(int node, MirrorPartition partition, long pushId, long offset);

    /** Records that a stop has restored the log up to the offset. Fails unless this node leads the partition. */
    CompletionStage<?> storeRestored(MirrorPartition partition, int electedEpoch, long stopId, long endOffset);
}
