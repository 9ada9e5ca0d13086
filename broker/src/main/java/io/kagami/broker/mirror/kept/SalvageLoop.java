package io.kagami.broker.mirror.kept;

import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.log.SalvageFile;
import io.kagami.log.StorageFault;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * The thread {@code salvage}, which writes salvage files, one partition after the other, so that no partition waits for the copy of
 * another one. It ends when it has had nothing to do for a while.
 */
final class SalvageLoop implements AutoCloseable {
    /** More than the partitions of one broker. */
    private static final int WAITING_MAX = 100_000;

    private static final long CLOSE_MS = 5_000;

    private final Partitions partitions;
    private final Optional<OffloadedRanges> offloaded;
    private final ExecutorService thread;
    private final Semaphore room = new Semaphore(WAITING_MAX);
    private volatile boolean closed;

    SalvageLoop(Partitions partitions, Optional<OffloadedRanges> offloaded) {
        this.partitions = partitions;
        this.offloaded = offloaded;
        this.thread = Platform.current().newPool("salvage", 1);
    }

    /** Completes on the partition's loop: with the file, empty when there was nothing, or with why there is none. */
    CompletableFuture<Optional<SalvageFile>> copy(Partition partition, long from, long to) {
        return offloaded.isPresent()
                        && partition.readable()
                        && !partition.view().isLocalFrom(from)
                ? offloaded
                        .get()
                        .salvage(partition, from, to)
                        .whenCompleteAsync((file, failure) -> {}, partition.loop())
                : run(partition, () -> partitions.salvage(partition, from, to));
    }

    /** As {@link #copy}, of bytes that are not in the log. */
    CompletableFuture<SalvageFile> keep(Partition partition, long from, long to, String suffix, ByteBuffer bytes) {
        return run(partition, () -> partitions.keep(partition, from, to, suffix, bytes));
    }

    private <T> CompletableFuture<T> run(Partition partition, Supplier<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        try {
            if (!room.tryAcquire()) {
                throw new RejectedExecutionException();
            }
            thread.execute(() -> {
                room.release();
                runOne(partition, work, result);
            });
        } catch (RejectedExecutionException e) {
            result.completeExceptionally(
                    new StorageFault("batches of " + partition + " cannot be salvaged now: " + state(), e));
        }
        return result;
    }

    private String state() {
        return closed ? "the broker is shutting down" : WAITING_MAX + " other partitions are already queued";
    }

    private <T> void runOne(Partition partition, Supplier<T> work, CompletableFuture<T> result) {
        T file;
        try {
            if (closed) {
                throw new StorageFault(
                        "batches of " + partition + " are not salvaged: the broker is shutting down", null);
            }
            file = work.get();
        } catch (RuntimeException | Error e) {
            onLoop(partition, result, () -> result.completeExceptionally(e));
            return;
        }
        onLoop(partition, result, () -> result.complete(file));
    }

    private static void onLoop(Partition partition, CompletableFuture<?> result, Runnable answer) {
        try {
            partition.loop().execute(answer);
        } catch (RejectedExecutionException e) {
            result.completeExceptionally(e);
        }
    }

    /** Refuses what waits and lets the copy that is under way end, within a limit; a half one is a temporary file. */
    @Override
    public void close() {
        closed = true;
        thread.shutdown();
        if (!Tasks.awaitTermination(thread, CLOSE_MS)) {
            thread.shutdownNow();
        }
    }
}
