package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.storage.repair.BackupCopy;
import io.kagami.log.Removals;
import io.kagami.log.repair.Donor.Chunk;
import io.kagami.protocol.platform.Platform;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeoutException;

/** Reads for repairs on a thread of its own, so that they need not wait for a hung bucket. Called on the repair thread. */
final class RepairReader implements BackupCopy, AutoCloseable {
    private static final long NO_OUTAGE = -1;
    /** A failure says nothing about the bucket after this time without a call. */
    private static final long IDLE_MS = 60_000;

    private final ObjectStore store;
    private final BucketReader reader;
    private final ExecutorService thread = Platform.current().newPool("bucket-donor", 1);
    private CompletableFuture<Chunk> last = CompletableFuture.completedFuture(Chunk.NONE);
    private long calledMs;
    private volatile long outageSinceMs = NO_OUTAGE;

    RepairReader(ObjectStore store) {
        this.store = store;
        this.reader = new BucketReader(store);
    }

    @Override
    public CompletableFuture<Chunk> read(PartitionId partition, BucketHead head, long fromOffset) {
        if (outageSinceMs == NO_OUTAGE || Upkeep.nowMs() - calledMs > IDLE_MS) {
            outageSinceMs = Upkeep.nowMs();
        }
        calledMs = Upkeep.nowMs();
        if (!last.isDone()) {
            return CompletableFuture.failedFuture(new TimeoutException());
        }
        last = CompletableFuture.supplyAsync(
                () -> {
                    try {
                        Chunk chunk = readNow(partition, head, fromOffset);
                        outageSinceMs = NO_OUTAGE;
                        return chunk;
                    } catch (BucketException e) {
                        throw new CompletionException(e);
                    }
                },
                thread);
        return last;
    }

    @Override
    public long outageMs() {
        long sinceMs = outageSinceMs;
        return sinceMs == NO_OUTAGE ? 0 : Upkeep.nowMs() - sinceMs;
    }

    /** Returns one extent. What is lost lies below the chunk's start offset, so that it does not pass for a gap. */
    private Chunk readNow(PartitionId partition, BucketHead head, long from) throws BucketException {
        if (from < head.startOffset()) {
            return lacking(head.startOffset());
        }
        long to = head.chunks().pages().stream()
                .mapToLong(ChunkList.Page::endOffset)
                .filter(end -> end > from)
                .findFirst()
                .orElse(from < head.chunkedEnd() ? head.chunkedEnd() : head.endOffset());
        BucketReader.Layout layout = reader.layout(partition, head, from, to);
        for (BucketReader.Loss loss : layout.losses()) {
            ObjectCheck.confirmLoss(store, loss.cause());
        }
        List<ChunkRef> runs = layout.runs();
        if (runs.isEmpty() || runs.get(0).startOffset() > from) {
            return lacking(runs.isEmpty() ? to : runs.get(0).startOffset());
        }
        long end = runs.get(0).endOffset();
        try {
            BucketReader.Piece piece = reader.pieces(partition, runs.get(0)).get(0);
            end = piece.endOffset();
            return new Chunk(
                    from,
                    reader.read(piece),
                    end,
                    end,
                    new Removals(head.facts().removedEnd(), head.generation()));
        } catch (BucketException e) {
            ObjectCheck.confirmLoss(store, e);
            return lacking(end);
        }
    }

    private static Chunk lacking(long belowOffset) {
        return new Chunk(belowOffset, ByteBuffer.allocate(0), belowOffset, 0, Removals.NONE);
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
