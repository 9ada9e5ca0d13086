package io.kagami.mirror.ports;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/** The salvage files of all nodes, with the pins that they name. Any thread, nothing blocks. */
public interface SavedRanges {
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
     * RESOURCE_NOT_FOUND if the node does not have the file.
     */
    CompletionStage<ByteBuffer> read(int node, String path, long offset);

    /**
     * Deletes the file, and its pin unless another file names it. It can be repeated, and refuses a path that is no salvage file of the node with
     * INVALID_REQUEST. A file with a pin is removed only while all brokers respond.
     */
    CompletionStage<Void> remove(int node, String path);
}
