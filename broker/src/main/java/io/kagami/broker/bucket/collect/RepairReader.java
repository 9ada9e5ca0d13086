package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.HeadDonor;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.storage.repair.BackupCopy;
import io.kagami.log.repair.Donor.Chunk;
import io.kagami.protocol.platform.Platform;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** Reads for repairs on a thread of its own, so that they need not wait for a hung bucket. Called on the repair thread. */
final class RepairReader implements BackupCopy, AutoCloseable {
    private static final long NO_OUTAGE = -1;
    /** A failure says nothing about the bucket after this time without a call. */
    private static final long IDLE_MS = 60_000;

    private final ObjectStore store;
    private final BucketReader reader;
    private final Supplier<String> prefix;
    private final ExecutorService thread = Platform.current().newPool("bucket-donor", 1);
    private CompletableFuture<Chunk> last = CompletableFuture.completedFuture(Chunk.NONE);
    private long calledMs;
    private volatile long outageSinceMs = NO_OUTAGE;

    RepairReader(ObjectStore store, Supplier<String> prefix) {
        this.prefix = prefix;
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
                        Chunk chunk = new HeadDonor(new Points(store), prefix.get(), reader, partition, head)
                                .extentAt(fromOffset);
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

    @Override
    public void close() {
        thread.shutdown();
    }
}
