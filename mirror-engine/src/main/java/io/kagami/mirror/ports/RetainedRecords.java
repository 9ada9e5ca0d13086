package io.kagami.mirror.ports;

import io.kagami.mirror.core.copy.CopyBack;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The records that handovers truncate, and those of a log that an undo refills, on all nodes. Any thread, nothing blocks. */
public interface RetainedRecords {
    /**
     * @param pushId or the ID of an undo's stop
     * @param from the offset to which the log will be truncated
     * @param ahead whether the topic is still writable, and only the work that would prolong its downtime is done
     */
    record Range(long pushId, long from, long to, boolean ahead) {}

    /** Present from a handover until the topic has caught up. */
    Optional<CopyBack> copyBack(MirrorPartition partition);

    default Optional<CopyBack> pending(MirrorPartition partition) {
        return copyBack(partition).filter(CopyBack::isPending);
    }

    /** Completes with the {@link CopyBack#holders} when a {@link KeptRange} has the records. It can be repeated. */
    CompletionStage<List<Integer>> retain(MirrorPartition partition, Range range);

    /**
     * The next retained batches, from the one that contains the offset. The buffer is empty if there are none.
     *
     * @param node matters only for the files of an earlier release, until they are imported
     */
    CompletionStage<ByteBuffer> read(int node, MirrorPartition partition, long pushId, long offset);

    /** As {@link #read}, from the first of these nodes that has batches. It fails if there is none, and a node has failed. */
    default CompletionStage<ByteBuffer> readFromAny(
            List<Integer> nodes, MirrorPartition partition, long pushId, long offset) {
        if (nodes.isEmpty()) {
            return CompletableFuture.completedFuture(ByteBuffer.allocate(0));
        }
        CompletionStage<ByteBuffer> first = read(nodes.get(0), partition, pushId, offset);
        return first.exceptionally(failure -> ByteBuffer.allocate(0))
                .thenCompose(batches -> batches.hasRemaining()
                        ? first
                        : readFromAny(nodes.subList(1, nodes.size()), partition, pushId, offset)
                                .thenCompose(others ->
                                        others.hasRemaining() ? CompletableFuture.completedFuture(others) : first));
    }

    /** Records that a stop has restored the log up to the offset. Fails unless this node leads the partition. */
    CompletionStage<?> storeRestored(MirrorPartition partition, int electedEpoch, long stopId, long endOffset);
}
