package io.kagami.broker.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochRaised;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.log.LogView;
import io.kagami.log.StorageFault;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.KeptRange.Tally;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.records.PinnedRange;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves the kept ranges whose logs this node leads. Thread-safe.
 *
 * @param readers may block on the disk and the bucket, but never wait for another node
 */
record KeptLeader(Cluster cluster, Partitions partitions, KeptStore store, Executor readers) implements KeptCalls {
    /** It exceeds the default of {@code replica.lag.time.max.ms}, after which a silent follower has left the ISR. */
    private static final long COMMIT_TIMEOUT_MS = 50_000;

    /** A larger range is counted later, so that nothing waits for it. */
    private static final long COUNTED_BYTES_MAX = 16 << 20;

    private static final int LEADER_EPOCH_AT = 12;

    Optional<Partition> led(String range) {
        return partitions
                .get(KeptLogs.topicOf(range), 0)
                .filter(log -> log.settled() && log.mode() != Partition.Mode.OFFLINE);
    }

    private <T> CompletableFuture<T> on(String range, Function<Partition, CompletionStage<T>> work) {
        return Flow.attempt(() -> work.apply(led(range)
                        .orElseThrow(() -> new Refused(
                                Errors.NOT_LEADER_OR_FOLLOWER.code(),
                                "node " + cluster.nodeId() + " does not lead the kept range " + range + " now"))))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(withCode(Causes.of(failure))));
    }

    private static Throwable withCode(Throwable failure) {
        return failure instanceof ApiException
                ? new Refused(Errors.forException(failure).code(), failure.getMessage())
                : failure instanceof StorageFault
                        ? new Refused(Errors.KAFKA_STORAGE_ERROR.code(), failure.getMessage())
                        : failure;
    }

    @Override
    public CompletionStage<End> end(String range) {
        return on(range, log -> completedFuture(endOf(log.view())));
    }

    private static End endOf(LogView view) {
        return new End(view.endOffset(), view.lastStableOffset(), view.lastEpoch());
    }

    @Override
    public CompletionStage<End> append(String range, long expectedEndOffset, ByteBuffer batches, long removedOffset) {
        int epoch = BatchHeader.maxLeaderEpoch(batches);
        return on(
                range,
                log -> (epoch <= log.leaderEpoch()
                                ? completedFuture(null)
                                : cluster.propose(new LeaderEpochRaised(log.topicId(), 0, epoch)))
                        .thenCompose(raised -> log.appendKept(expectedEndOffset, batches.duplicate(), removedOffset))
                        .thenApply(appended -> endOf(log.view())));
    }

    @Override
    public CompletionStage<Void> commit(String name, long toOffset, long lifetimeMs) {
        return on(name, log -> {
            int tenure = log.tenure();
            long endOffset = log.view().endOffset();
            return log.force()
                    .thenCompose(flushed -> log.committed(tenure, endOffset, COMMIT_TIMEOUT_MS))
                    .thenCompose(committed -> {
                        KeptRange before = store.find(name).orElseThrow(() -> KeptStore.gone(name));
                        long pinnedEnd =
                                before.pinned().map(PinnedRange::toOffset).orElse(0L);
                        long reached = Math.min(toOffset, Math.max(endOffset, pinnedEnd));
                        // The owner is about to remove or restore the records, and nobody lists them meanwhile.
                        long bytesMax = !before.purpose().isOwned() ? COUNTED_BYTES_MAX : 0;
                        return reached <= before.toOffset()
                                ? completedFuture(null)
                                : count(log, before.upTo(reached, before.tally()), bytesMax)
                                        .thenCompose(tally -> store.change(
                                                name,
                                                now -> Optional.of(grown(now, before, reached, tally, lifetimeMs))));
                    })
                    .thenRun(() -> {
                        if (store.find(name).isEmpty()) {
                            throw KeptStore.gone(name);
                        }
                    });
        });
    }

    /** An accept may have shortened the range since it was counted. */
    private static KeptRange grown(KeptRange now, KeptRange counted, long toOffset, Tally tally, long lifetimeMs) {
        Purpose old = now.purpose();
        return toOffset <= now.toOffset()
                ? now
                : now.upTo(toOffset, now.fromOffset() == counted.fromOffset() ? tally : now.tally())
                        .with(new Purpose(
                                old.cause(), old.owner(), Math.max(old.lifetimeMs(), lifetimeMs), old.bytesMax()));
    }

    /** Continues the range's tally over at most so many bytes. */
    CompletionStage<Tally> count(Partition log, KeptRange range, long bytesMax) {
        return log.openTransactions()
                .thenApplyAsync(open -> new RangeCount(log.view(), open, range).advance(bytesMax), readers);
    }

    @Override
    public CompletionStage<ByteBuffer> read(String name, long offset) {
        return on(name, log -> {
            KeptRange range = store.find(name).orElseThrow(() -> KeptStore.gone(name));
            LogView view = log.view();
            if (view.endOffset() < range.toOffset()
                    && range.logFromOffset() < range.toOffset()
                    && offset >= view.endOffset()) {
                throw new Refused(
                        Errors.KAFKA_STORAGE_ERROR.code(),
                        "all replicas of the kept range " + name + " have lost its offsets from " + view.endOffset()
                                + " on");
            }
            return CompletableFuture.supplyAsync(() -> Batches.readLog(view, offset, view.endOffset()), readers);
        });
    }

    /** Unlike those of a range, these batches can differ between two leaders, which only their epochs show. */
    @Override
    public CompletionStage<Void> appendOwn(String name, long expectedEndOffset, ByteBuffer batch) {
        return on(name, log -> {
            int tenure = log.tenure();
            ByteBuffer own = ByteBuffer.allocate(batch.remaining())
                    .put(batch.duplicate())
                    .flip();
            return log.appendKept(expectedEndOffset, own.putInt(LEADER_EPOCH_AT, log.leaderEpoch()), 0)
                    .thenCompose(appended -> log.force())
                    .thenCompose(flushed -> log.committed(tenure, expectedEndOffset + 1, COMMIT_TIMEOUT_MS));
        });
    }
}
