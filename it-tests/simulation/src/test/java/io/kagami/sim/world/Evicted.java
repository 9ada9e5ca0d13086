package io.kagami.sim.world;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.LogView;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;

/**
 * Reads a replica's evicted batches for a check. It takes no simulated time, and bypasses the node's cache, so that clients still find that cold.
 *
 * @param archive null without a bucket
 * @param head as the replica's node knows it
 */
public record Evicted(BucketReader archive, PartitionId id, BucketHead head) {
    /**
     * The batches whose last offsets lie in {@code [from, to)}. Empty if the head lacks a part of the range, as it does until the replica has followed a
     * truncation or a deletion.
     */
    public Optional<MemoryRecords> read(long from, long to) {
        if (from >= to) {
            return Optional.of(MemoryRecords.EMPTY);
        }
        if (from < head.startOffset() || to > head.endOffset()) {
            return Optional.empty();
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            archive.read(id, head, from, to, (piece, batches) -> bytes.write(Utils.toArray(batches)));
        } catch (IOException e) {
            throw unreadable(e);
        }
        return Optional.of(MemoryRecords.readableRecords(ByteBuffer.wrap(bytes.toByteArray())));
    }

    /** As {@link #read}, for all that the log has evicted. */
    public Optional<List<RecordBatch>> batches(LogView log) {
        return read(log.startOffset(), log.localStartOffset())
                .map(records -> List.copyOf(Utils.toList(records.batches())));
    }

    /** Those below the offloaded end. */
    public List<ChunkRef> chunks() {
        try {
            return archive.layout(id, head, head.startOffset(), head.offloadedEnd())
                    .runs();
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    private Violation unreadable(IOException cause) {
        return new Violation(Invariant.BUCKET_OBJECTS, head + " has never been readable", cause);
    }
}
