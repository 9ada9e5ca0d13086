package io.kagami.mirror.ports;

import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.KeptItem.Cause;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/**
 * The kept ranges, and the salvage files of all nodes. A file has damaged bytes, or is about to become a range. Any thread, nothing blocks.
 */
public interface SavedRanges {
    /** As the metadata has them, without the empty ones. */
    List<KeptRange> kept();

    /** Those of one partition, whatever their mirror. The newest comes first. */
    List<KeptRange> keptOf(MirrorPartition origin);

    /**
     * The next verified batches, from the one that contains the offset or the first after it. They can exceed the ID's offsets. The buffer is empty at
     * the end. It fails with RESOURCE_NOT_FOUND if the range has ended.
     */
    CompletionStage<ByteBuffer> read(KeptId id, long offset);

    /** Deletes the range's records below the ID's end offset. It can be repeated. */
    CompletionStage<Void> end(KeptId id);

    /** As {@link #end}, but a range with records below the ID's stays as it is. */
    CompletionStage<Void> endIfWhole(KeptId id);

    /** The range's log, which its leader reads like any other. It lacks what is {@link KeptRange#pinned}. Empty if the range has ended. */
    Optional<MirrorPartition> logOf(KeptRange range);

    /** Whether a disk of the cluster is full. */
    boolean lacksSpace();

    /** Keeps the whole range for another cause. */
    CompletionStage<Void> relabel(KeptId id, Cause cause);

    /** Copies the ID's offsets into a range of their own. It can be repeated if the purpose has another owner than the original. */
    CompletionStage<?> copy(KeptId id, KeptRange.Purpose purpose);

    /** Does nothing if the range has grown. See {@link KeptRange.Purpose#returnedBy}. */
    CompletionStage<Void> markReturned(KeptId id, long stopId);

    /**
     * One file. It may have no ledger entry, and its topic may no longer exist.
     *
     * @param toOffset exclusive
     * @param bytes of the file, and of the records that it keeps in the bucket
     */
    record Located(
            int node,
            String path,
            String topic,
            Uuid topicId,
            int partition,
            long fromOffset,
            long toOffset,
            long bytes) {}

    /** @param silentNodes the brokers whose files are missing from the list, because they have not responded */
    record Inventory(List<Located> ranges, List<Integer> silentNodes) {}

    CompletionStage<Inventory> list();

    /**
     * The next verified batches, from the one that contains the offset or the first after it. The buffer is empty at the file's end. It fails with
     * RESOURCE_NOT_FOUND if the node does not have the file. The arguments can also be those of a range's {@link Salvaged}.
     */
    CompletionStage<ByteBuffer> read(int node, String path, long offset);

    /**
     * Deletes the file, and its pin unless another file names it. It can be repeated, and refuses a path that is no salvage file of the node with
     * INVALID_REQUEST. A file with a pin is removed only while all brokers respond.
     */
    CompletionStage<Void> remove(int node, String path);
}
