package io.kagami.mirror.failover.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.Removal;
import io.kagami.log.core.Removal.Reason;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;

/** Replaces a closed log by batches that are kept elsewhere. Used on the mirror's loop only. */
record LogRefill(LeaderContext mirror, Flow.Gate chunks, LedPartition part, ClosedLog closed) {
    /** How long a read is repeated. It covers the restart of a node. */
    private static final long PATIENCE_MS = 60_000;

    /**
     * @param reads the batches from an offset on; an empty buffer is the end
     * @param endOffset the batches that start at or above it are left out
     */
    record Source(LongFunction<CompletionStage<ByteBuffer>> reads, long endOffset) {}

    /**
     * Empties the log only when the first source has responded.
     *
     * @param startOffset may lie inside the first batch
     * @param removedOffset below it, the sources lack tombstones and transaction markers
     */
    CompletableFuture<Void> run(List<Source> sources, long startOffset, long removedOffset) {
        Flow flow = mirror.flow();
        MirrorPartition id = part.id();
        return chunks.run(() -> read(sources.get(0), startOffset)
                        .thenApply(first -> first.hasRemaining()
                                ? Math.min(startOffset, BatchHeader.baseOffset(first, first.position()))
                                : startOffset))
                .thenCompose(first -> remove(Removal.restartAt(first, Reason.UNDO)))
                .thenCompose(emptied -> flow.each(
                        sources,
                        1,
                        source -> flow.iterate(
                                true,
                                more -> !more,
                                more -> closed.awaitsUpload()
                                        ? closed.awaitUpload("restoring the records")
                                        : chunks.run(() -> appendNext(source, removedOffset)))))
                .thenCompose(appended -> flow.on(mirror.local().force(id)))
                .thenCompose(log -> flow.on(mirror.local()
                        .remove(id, Removal.below(Math.min(startOffset, log.endOffset()), Reason.UNDO))))
                .thenAccept(trimmed -> {});
    }

    /** No stored stop position remains valid where the records go. */
    CompletableFuture<Position> remove(Removal removal) {
        MirrorPartition id = part.id();
        return mirror.flow()
                .on(mirror.journal().lowerPositions(id.topicId(), id.partition(), removal.offset()))
                .thenCompose(lowered -> {
                    closed.requireCurrent();
                    return mirror.flow().on(mirror.local().remove(id, removal));
                });
    }

    /** Completes with whether anything was appended. */
    private CompletableFuture<Boolean> appendNext(Source source, long removedOffset) {
        Position log = closed.position();
        part.note("restoring the records from offset " + log.endOffset());
        return read(source, log.endOffset())
                .thenCompose(batches -> !batches.hasRemaining()
                        ? completedFuture(false)
                        : raiseEpoch(log, batches)
                                .thenCompose(raised -> closed.append(log, batches, removedOffset))
                                .thenApply(appended -> true));
    }

    /** The records of a topic that was replaced since can have higher epochs than its successor. */
    private CompletableFuture<?> raiseEpoch(Position log, ByteBuffer batches) {
        int epoch = BatchHeader.maxLeaderEpoch(batches);
        return epoch <= log.leaderEpoch()
                ? completedFuture(log)
                : mirror.flow().on(mirror.local().raiseLeaderEpoch(part.id(), epoch));
    }

    CompletableFuture<ByteBuffer> read(Source source, long offset) {
        return offset >= source.endOffset()
                ? completedFuture(ByteBuffer.allocate(0))
                : mirror.flow()
                        .retry(PATIENCE_MS, () -> source.reads().apply(offset))
                        .thenApply(batches -> {
                            int end = batches.position();
                            while (end < batches.limit() && BatchHeader.baseOffset(batches, end) < source.endOffset()) {
                                end += BatchHeader.sizeInBytes(batches, end);
                            }
                            return batches.slice(batches.position(), end - batches.position());
                        });
    }
}
