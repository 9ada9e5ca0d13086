package io.kagami.mirror.failover.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.Removal;
import io.kagami.log.core.Removal.Reason;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends the handed-over records that a stopping partition has not copied back. They follow the last mirrored position, like the writes of
 * clients. Both steps can be repeated, also by another leader. Used on the mirror's loop only.
 */
final class HandoverRestore {
    private static final Logger LOG = LoggerFactory.getLogger(HandoverRestore.class);

    /** How long a failover waits for a holder that it needs. It covers a restart. */
    private static final long PATIENCE_MS = 60_000;

    private final LeaderContext mirror;
    private final Flow flow;
    private final Flow.Gate chunks;
    private final RetainedRecords retained;
    private final LedPartition part;
    private final MirrorPartition id;
    private final ClosedLog closed;

    /** When reads began to fail, or -1. */
    private long failingSinceMs = -1;

    /** The log cannot be continued, because it could not be rewound. */
    private boolean abandoned;

    /** @param chunks bounds the batches that all partitions hold in memory */
    HandoverRestore(LeaderContext mirror, Flow.Gate chunks, LedPartition part) {
        this.mirror = mirror;
        this.flow = mirror.flow();
        this.chunks = chunks;
        this.retained = mirror.pushes().retained();
        this.part = part;
        this.id = part.id();
        this.closed = new ClosedLog(mirror, part);
    }

    /** Closes the log to the mirror, and moves its end to where the retained records can continue it. */
    CompletionStage<?> close() {
        CompletionStage<Position> closing = mirror.local().closeMirror(id, false);
        CopyBack copy = retained.pending(id).orElse(null);
        return copy == null ? closing : flow.on(closing).thenCompose(log -> rewind(copy, log));
    }

    private CompletableFuture<?> rewind(CopyBack copy, Position log) {
        CopyBack.Original original = copy.original();
        long first = Math.max(original.startOffset(), original.keptOffset());
        boolean belowStart = original.keptOffset() == 0 && log.endOffset() < first;
        if (log.endOffset() >= copy.endOffset() || !(belowStart || (original.compacted() && log.endOffset() > first))) {
            return completedFuture(null);
        }
        Removal removal = original.keptOffset() == 0
                ? Removal.restartAt(first, Reason.HANDOVER_RESTORE)
                : Removal.from(first, Reason.HANDOVER_RESTORE);
        return chunks.run(() -> first == copy.endOffset()
                        ? completedFuture(true)
                        : read(copy, first).thenApply(ByteBuffer::hasRemaining))
                .thenCompose(available -> {
                    abandoned = !available;
                    return abandoned
                            ? completedFuture(log)
                            : flow.on(mirror.journal().lowerPositions(id.topicId(), id.partition(), first))
                                    .thenCompose(lowered -> {
                                        closed.requireCurrent();
                                        return mirror.local().remove(id, removal);
                                    });
                });
    }

    /** Runs after the position is stored. Completes with the position that the stop's control records follow. */
    CompletionStage<LastPosition> after(CompletionStage<LastPosition> stored) {
        return retained.copyBack(id).isEmpty()
                ? stored
                : flow.on(stored)
                        .thenCompose(position -> retained.pending(id)
                                .map(copy -> restore(copy, position.stopId()))
                                .orElse(completedFuture(null))
                                .thenApply(restored -> retained.copyBack(id)
                                        .map(copy -> copy.extend(position))
                                        .orElse(position)));
    }

    private CompletableFuture<Void> restore(CopyBack copy, long stopId) {
        return flow.iterate(
                        !abandoned,
                        more -> !more,
                        more -> closed.awaitsUpload()
                                ? closed.awaitUpload("restoring the handed-over records")
                                : chunks.run(() -> appendNext(copy)))
                .thenCompose(appended -> flow.on(mirror.local().force(id)))
                .thenCompose(log -> {
                    // A record with an unknown outcome can still take effect, so the log must keep this end offset.
                    abandoned = true;
                    return flow.on(retained.storeRestored(id, part.electedEpoch(), stopId, log.endOffset()));
                })
                .thenApply(stored -> null);
    }

    /** Completes with whether anything was appended. */
    private CompletableFuture<Boolean> appendNext(CopyBack copy) {
        Position log = closed.position();
        if (log.endOffset() >= copy.endOffset()) {
            return completedFuture(false);
        }
        part.note("restoring the handed-over records; " + (copy.endOffset() - log.endOffset()) + " offsets are left");
        // This replica may have compacted the last batches that the leader of the handover had kept.
        long from = copy.original().compacted()
                ? Math.max(log.endOffset(), copy.original().keptOffset())
                : log.endOffset();
        return read(copy, from)
                .thenCompose(batches -> !batches.hasRemaining()
                        ? completedFuture(false)
                        : closed.append(log, batches, copy.original().removedOffset())
                                .thenApply(appended -> true));
    }

    /** The buffer is empty if no holder has the offset, or if those that may have it have failed for too long. */
    private CompletableFuture<ByteBuffer> read(CopyBack copy, long offset) {
        List<Integer> holders = copy.holders().stream()
                .sorted(Comparator.comparing(node -> node != mirror.leadership().self()))
                .toList();
        return Stages.branch(
                flow.on(retained.readFromAny(holders, id, copy.pushId(), offset)),
                batches -> {
                    if (!batches.hasRemaining()) {
                        return onUnavailable(offset, null);
                    }
                    failingSinceMs = -1;
                    return completedFuture(batches);
                },
                failure -> onUnavailable(offset, failure));
    }

    private CompletableFuture<ByteBuffer> onUnavailable(long offset, Throwable failure) {
        long nowMs = mirror.executor().elapsedMs();
        failingSinceMs = failingSinceMs < 0 ? nowMs : failingSinceMs;
        if (failure != null && nowMs - failingSinceMs < PATIENCE_MS) {
            return CompletableFuture.failedFuture(failure);
        }
        LOG.atError()
                .addKeyValue("partition", id)
                .addKeyValue("offset", offset)
                .addKeyValue("reason", failure == null ? "no node retains them" : Texts.reason(failure))
                .log("The failover continues without the handed-over records from this offset on");
        return completedFuture(ByteBuffer.allocate(0));
    }
}
