package io.kagami.broker.mirror.kept;

import io.kagami.mirror.ports.KeptRange;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;

/** What the leader of a kept range's log does for any node. Each call names the range. */
public interface KeptCalls {
    /** @param stableOffset the first offset of the oldest transaction that has no marker in the log, or the end offset */
    record End(long endOffset, long stableOffset, int lastEpoch) {}

    CompletionStage<End> end(String range);

    /** @param removedOffset compaction has removed tombstones and markers below it */
    CompletionStage<End> append(String range, long expectedEndOffset, ByteBuffer batches, long removedOffset);

    /**
     * Waits until all in-sync replicas have flushed the log, and then lets the range reach the offset.
     *
     * @param lifetimeMs see {@link KeptRange.Purpose}
     */
    CompletionStage<Void> commit(String range, long toOffset, long lifetimeMs);

    /** Verified batches from the one that contains the offset, or the first after it. The buffer is empty at the log's end. */
    CompletionStage<ByteBuffer> read(String range, long offset);

    /** Appends one batch of the {@link ProduceJournals} in the leader's epoch, and waits as {@link #commit} does. */
    CompletionStage<Void> appendOwn(String range, long expectedEndOffset, ByteBuffer batch);
}
