package io.kagami.broker.mirror.ports;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.mirror.kept.NodeKeptRanges;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partition.Mode;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.core.Watermarks;
import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import io.kagami.log.LogView.EpochEnd;
import io.kagami.log.NotLocalException;
import io.kagami.log.StartDigest;
import io.kagami.log.StorageFault;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.Removal;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.LocalPartitions.AppendOutcome;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPartitions.Reset;
import io.kagami.mirror.ports.LocalPartitions.Result;
import io.kagami.mirror.ports.LocalPartitions.StopMarks;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.ledger.Receipt.AbortedTransaction;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.platform.Tasks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;

/** The local logs as the mirror engine sees them: every call is posted to the partition's loop. Thread-safe. */
public final class LocalBroker implements LocalPartitions {
    private static final AppendOutcome NOT_LEADER =
            new AppendOutcome(Result.NOT_MIRRORED, new Position(-1, -1, -1, -1, -1, 0));

    private static final long COMMIT_TIMEOUT_MS = 10_000;
    private static final long TIMESTAMP_WAIT_MS = 3_000;

    private final Cluster cluster;
    private final MirrorChanges changes;
    private final EpochRaises raises;
    private final Partitions partitions;
    private final NodeKeptRanges kept;

    public LocalBroker(Cluster cluster, Partitions partitions, NodeKeptRanges kept, MirrorChanges changes) {
        this.changes = changes;
        this.cluster = cluster;
        this.raises = new EpochRaises(cluster);
        this.partitions = partitions;
        this.kept = kept;
    }

    @Override
    public Optional<Position> position(MirrorPartition partition) {
        return view(
                partition,
                (local, view) -> local.mode() == Mode.OFFLINE || !local.settled() ? null : position(local, view));
    }

    private static Position position(Partition local, LogView view) {
        return new Position(
                view.startOffset(),
                view.endOffset(),
                local.highWatermark(),
                view.lastEpoch(),
                local.leaderEpoch(),
                view.sizeInBytes());
    }

    @Override
    public long blockedMs(MirrorPartition partition) {
        return partitions
                .get(partition.topicId(), partition.partition())
                .map(Partition::blockedMs)
                .orElse(0L);
    }

    @Override
    public Optional<CompletionStage<Void>> pendingWrites(MirrorPartition partition) {
        return partitions
                .get(partition.topicId(), partition.partition())
                .filter(Partition::hasTasks)
                .map(local -> CompletableFuture.runAsync(() -> {}, local.loop()));
    }

    private interface Look<T> {
        T at(Partition local, LogView view);
    }

    private <T> Optional<T> view(MirrorPartition partition, Look<T> look) {
        Optional<Partition> local = partitions.get(partition.topicId(), partition.partition());
        if (local.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.ofNullable(look.at(local.get(), local.get().view()));
        } catch (StorageFault e) {
            return Optional.empty(); // it has no log at all; the partition itself has said why
        }
    }

    @Override
    public CompletionStage<AppendOutcome> appendMirrored(
            MirrorPartition partition, long expectedEndOffset, ByteBuffer batches) {
        // The leadership can end between the engine's look at the log and its append.
        return partitions
                .get(partition.topicId(), partition.partition())
                .map(local -> isBehindBucket(local, expectedEndOffset)
                        ? remove(
                                        partition,
                                        Removal.from(expectedEndOffset, Removal.Reason.STORED_TRUNCATION)
                                                .announcedUpTo(expectedEndOffset))
                                .thenApply(position -> new AppendOutcome(Result.STALE, position))
                        : local.appendMirrored(expectedEndOffset, batches))
                .orElseGet(() -> CompletableFuture.completedFuture(NOT_LEADER));
    }

    /**
     * A single replica that has lost its last batches must lower its head before it grows. The source may have other batches at those offsets
     * now, and no leader epoch would tell them from the bucket's.
     */
    private boolean isBehindBucket(Partition local, long endOffset) {
        BucketHead head = partitions.image().bucket().head(idOf(local));
        return endOffset < head.endOffset()
                && head.hasOffsets()
                && local.mode() == Partition.Mode.MIRRORED
                && local.settled()
                && local.view().endOffset() == endOffset;
    }

    @Override
    public CompletionStage<?> appendRestored(
            MirrorPartition partition, long expectedEndOffset, ByteBuffer batches, long removedOffset) {
        return on(partition, local -> local.appendRestored(expectedEndOffset, batches, removedOffset));
    }

    @Override
    public CompletionStage<?> appendOwn(MirrorPartition partition, long expectedEndOffset, ByteBuffer batch) {
        return on(partition, local -> local.appendOwn(expectedEndOffset, batch));
    }

    @Override
    public CompletionStage<Position> append(MirrorPartition partition, ByteBuffer batches) {
        return on(partition, local -> {
            int tenure = local.tenure();
            return local.append(batches)
                    .thenCompose(appended -> local.force()
                            .thenCompose(forced -> local.committed(tenure, appended.endOffset(), COMMIT_TIMEOUT_MS)))
                    .thenApply(committed -> position(local, local.view()));
        });
    }

    @Override
    public CompletionStage<List<Long>> transactionalProducers(MirrorPartition partition) {
        return on(partition, Partition::producers)
                .thenApply(producers -> producers.stream()
                        .filter(producer -> producer.open() || producer.coordinatorEpoch() >= 0)
                        .map(ProducerEntry::producerId)
                        .toList());
    }

    @Override
    public CompletionStage<Position> remove(MirrorPartition partition, Removal removal) {
        return on(partition, local -> {
            int tenure = local.tenure();
            return local.remove(removal)
                    .thenCompose(proposal -> proposal.isEmpty()
                            ? CompletableFuture.completedFuture(position(local, local.view()))
                            : changes.truncate(idOf(local), tenure, proposal.get())
                                    .thenApply(done -> position(local, local.view())));
        });
    }

    private static PartitionId idOf(Partition local) {
        return new PartitionId(local.topicId(), local.partition());
    }

    /** A partition that this broker no longer leads waits for itself, until the engine drops it. */
    @Override
    public List<Integer> replicasApart(MirrorPartition partition, boolean all) {
        return partitions
                .get(partition.topicId(), partition.partition())
                .map(local -> local.followersApart(!all))
                .orElse(List.of(cluster.nodeId()));
    }

    @Override
    public CompletionStage<Long> endIfTruncated(MirrorPartition partition, long endOffset) {
        return read(partition, view -> view.endIfTruncated(endOffset));
    }

    @Override
    public CompletionStage<Optional<ByteBuffer>> lastBatch(MirrorPartition partition, long below) {
        return read(partition, view -> lastBatch(view, below));
    }

    private static Optional<ByteBuffer> lastBatch(LogView view, long below) {
        long end = view.endIfTruncated(below);
        try {
            return end <= view.startOffset() ? Optional.empty() : LogReader.batchAt(view, end - 1);
        } catch (IOException e) {
            throw new StorageFault("cannot read the local batch below offset " + below + ": " + e.getMessage(), e);
        }
    }

    @Override
    public Optional<Integer> evictedCrc(MirrorPartition partition, long endOffset) {
        return view(partition, (local, view) -> {
            LastBatch last =
                    partitions.image().bucket().head(idOf(local)).facts().last();
            boolean evicted = local.settled() && view.endOffset() == endOffset && !view.isLocalFrom(endOffset - 1);
            return evicted && last.offset() == endOffset - 1 ? last.crc() : null;
        });
    }

    @Override
    public Optional<StartDigest> startDigest(MirrorPartition partition) {
        return view(partition, (local, view) -> view.startDigest().orElse(null));
    }

    @Override
    public boolean wasCompacted(MirrorPartition partition) {
        return view(partition, (local, view) -> view.compactedTo() > view.startOffset())
                .orElse(false);
    }

    @Override
    public CompletionStage<Position> raiseLeaderEpoch(MirrorPartition partition, int epoch) {
        // the metadata log first; the partition's own field follows before the stage completes
        return on(
                partition,
                local -> raises.raise(partition.topicId(), partition.partition(), epoch)
                        .thenCompose(raised -> local.leaderEpoch(epoch)));
    }

    @Override
    public void sourceEnd(MirrorPartition partition, long end) {
        partitions.get(partition.topicId(), partition.partition()).ifPresent(local -> local.sourceEnd(end));
    }

    @Override
    public void sourceStart(MirrorPartition partition, long offset) {
        partitions.get(partition.topicId(), partition.partition()).ifPresent(local -> local.sourceStart(offset));
    }

    @Override
    public Optional<EpochEnd> endOfEpoch(MirrorPartition partition, int epoch) {
        return view(partition, (local, view) -> view.endOfEpoch(epoch).orElse(null))
                .map(end -> new EpochEnd(end.epoch(), end.endOffset()));
    }

    @Override
    public CompletionStage<List<ProducerEntry>> openTransactions(MirrorPartition partition) {
        return on(partition, Partition::openTransactions);
    }

    @Override
    public long openTransaction(MirrorPartition partition) {
        return view(
                        partition,
                        (local, view) -> view.lastStableOffset() < view.endOffset() ? view.lastStableOffset() : -1L)
                .orElse(-1L);
    }

    @Override
    public CompletionStage<Position> closeMirror(MirrorPartition partition, boolean writable) {
        return on(
                partition,
                local -> writable
                        ? changes.release(idOf(local), local.tenure()).thenApply(done -> position(local, local.view()))
                        : local.closeMirror());
    }

    /** Completes when the high watermark has reached the current log end. */
    private static CompletionStage<Position> replicated(Partition local) {
        return local.committed(local.tenure(), local.view().endOffset(), COMMIT_TIMEOUT_MS)
                .thenApply(done -> position(local, local.view()));
    }

    @Override
    public CompletionStage<Position> force(MirrorPartition partition) {
        return on(partition, local -> local.force().thenCompose(forced -> replicated(local)));
    }

    @Override
    public CompletionStage<List<AbortedTransaction>> abortOpen(MirrorPartition partition, int leaderEpoch) {
        return on(partition, local -> local.abortOpen(leaderEpoch));
    }

    @Override
    public CompletionStage<?> commitOpen(MirrorPartition partition, int leaderEpoch, PartitionCut cut) {
        Set<Long> kept = Set.copyOf(cut.committed());
        return on(
                partition,
                local -> local.commitOpen(
                        leaderEpoch, open -> kept.contains(open.producerId()) && open.firstOffset() < cut.endOffset()));
    }

    @Override
    public Optional<LeaderLog> log(MirrorPartition partition) {
        return view(partition, (local, view) -> {
            Watermarks watermarks = local.watermarks(view);
            return local.mode() == Mode.OFFLINE || !local.settled()
                    ? null
                    : new LeaderLog(view, watermarks.high(), watermarks.lastStable(), local.leaderEpoch());
        });
    }

    @Override
    public CompletionStage<Reset> resetProducers(MirrorPartition partition, int leaderEpoch, long endOffset) {
        return on(
                partition,
                local -> local.resetProducers(leaderEpoch, endOffset)
                        .thenCompose(
                                reset -> replicated(local).thenApply(log -> new Reset(log, reset.maxProducerId()))));
    }

    @Override
    public CompletionStage<Optional<Salvaged>> salvage(MirrorPartition partition, Purpose purpose, long from, long to) {
        return on(partition, local -> kept.keep(local, partition, purpose, from, to));
    }

    @Override
    public CompletionStage<Salvaged> keepTail(
            MirrorPartition partition, boolean duplicate, long from, long to, ByteBuffer batches) {
        return on(partition, local -> kept.keepTail(local, partition, duplicate, from, to, batches));
    }

    @Override
    public CompletionStage<Salvaged> quarantine(MirrorPartition partition, long from, long to, ByteBuffer batch) {
        return on(partition, local -> kept.quarantine(local, from, to, batch));
    }

    @Override
    public CompletionStage<StopMarks> stopMarks(MirrorPartition partition, long mirroredEnd) {
        CompletionStage<StopMarks> marks = read(partition, view -> StopMarksReader.read(view, mirroredEnd, true));
        if (view(partition, (local, view) -> view.isLocalFrom(mirroredEnd - 1)).orElse(true)) {
            return marks;
        }
        // A failover does not wait for the bucket because of a timestamp.
        return Tasks.orTimeout(marks.toCompletableFuture(), TIMESTAMP_WAIT_MS)
                .exceptionallyCompose(
                        failure -> read(partition, view -> StopMarksReader.read(view, mirroredEnd, false)));
    }

    @Override
    public CompletionStage<Optional<Times>> times(MirrorPartition partition, long from) {
        return read(partition, view -> times(view, from));
    }

    private static Optional<Times> times(LogView view, long from) {
        try {
            Optional<ByteBuffer> first = LogReader.batchAt(view, Math.max(from, view.startOffset()));
            return first.isEmpty()
                    ? Optional.empty()
                    : LogReader.batchAt(view, view.endOffset() - 1)
                            .map(last -> new Times(
                                    BatchHeader.maxTimestamp(first.get(), 0), BatchHeader.maxTimestamp(last, 0)));
        } catch (IOException e) {
            throw new StorageFault("cannot read the timestamps of the local records: " + e.getMessage(), e);
        }
    }

    /** Runs a lookup on the loop, and repeats it after each download that it needs. */
    private <T> CompletionStage<T> read(MirrorPartition partition, Function<LogView, T> lookup) {
        return on(partition, local -> NotLocalException.retry(() -> lookup.apply(local.view()), local.loop()));
    }

    private <T> CompletionStage<T> on(MirrorPartition partition, Function<Partition, CompletionStage<T>> work) {
        Optional<Partition> local = partitions.get(partition.topicId(), partition.partition());
        if (local.isEmpty()) {
            return CompletableFuture.failedFuture(
                    new NotLeaderOrFollowerException("This broker does not lead " + partition + "."));
        }
        return work.apply(local.get());
    }

    @Override
    public Runnable onCommit(MirrorPartition partition, long highWatermark, Runnable wake) {
        return partitions
                .get(partition.topicId(), partition.partition())
                .map(local -> local.onChange(highWatermark, wake))
                .orElse(() -> {});
    }

    @Override
    public ProducerEntry producer(MirrorPartition partition, long producerId) {
        return partitions
                .get(partition.topicId(), partition.partition())
                .map(local -> local.producer(producerId))
                .orElseGet(() -> ProducerEntry.unknown(producerId));
    }

    @Override
    public CompletionStage<Void> flushReplica(MirrorPartition partition) {
        return partitions
                .replica(partition.topic(), partition.partition())
                .map(Partition::force)
                .orElseGet(() -> CompletableFuture.completedFuture(null));
    }
}
