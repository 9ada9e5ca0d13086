package io.kagami.mirror.failover.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.Removal;
import io.kagami.log.core.Removal.Reason;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.align.core.CopyBack;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.protocol.records.BatchSuffix;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;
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

    private static final long UPLOAD_POLL_MS = 250;

    private final LeaderContext mirror;
    private final Flow flow;
    private final Flow.Gate chunks;
    private final RetainedRecords retained;
    private final LedPartition part;
    private final MirrorPartition id;
    private final long action;

    /** When reads began to fail, or -1. */
    private long failingSinceMs = -1;

    /** The log cannot be continued, because it could not be rewound. */
    private boolean abandoned;

    private long uploadWaitMs;

    /** @param chunks bounds the batches that all partitions hold in memory */
    HandoverRestore(LeaderContext mirror, Flow.Gate chunks, LedPartition part) {
        this.mirror = mirror;
        this.flow = mirror.flow();
        this.chunks = chunks;
        this.retained = mirror.pushes().retained();
        this.part = part;
        this.id = part.id();
        this.action = part.action();
    }

    /** Closes the log to the mirror, and moves its end to where the retained records can continue it. */
    CompletionStage<?> close() {
        CompletionStage<Position> closed = mirror.local().closeMirror(id, false);
        CopyBack copy = retained.pending(id).orElse(null);
        return copy == null ? closed : flow.on(closed).thenCompose(log -> rewind(copy, log));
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
                                        requireCurrent();
                                        return mirror.local().remove(id, removal);
                                    });
                });
    }

    /** Runs after the position is stored. Completes with the position that the stop's control records follow. */
    CompletionStage<LastPosition> after(CompletionStage<LastPosition> stored) {
        return retained.copyBack(id).isEmpty()
                ? stored
                : flow.on(stored).thenCompose(position -> retained.pending(id)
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
                        more -> awaitsUpload() ? awaitUpload() : chunks.run(() -> appendNext(copy)))
                .thenCompose(appended -> flow.on(mirror.local().force(id)))
                .thenCompose(log -> {
                    // A record with an unknown outcome can still take effect, so the log must keep this end offset.
                    abandoned = true;
                    return flow.on(retained.storeRestored(id, part.electedEpoch(), stopId, log.endOffset()));
                })
                .thenApply(stored -> null);
    }

    /** If the upload stands still, the failover is worth the disk's margin. */
    private boolean awaitsUpload() {
        uploadWaitMs = mirror.cluster().awaitsUpload(id) ? uploadWaitMs + UPLOAD_POLL_MS : 0;
        return uploadWaitMs > 0 && uploadWaitMs <= PATIENCE_MS;
    }

    private CompletableFuture<Boolean> awaitUpload() {
        requireCurrent();
        part.note("restoring the handed-over records as fast as they are offloaded to the bucket");
        return flow.delay(UPLOAD_POLL_MS).thenApply(waited -> true);
    }

    /** Completes with whether anything was appended. */
    private CompletableFuture<Boolean> appendNext(CopyBack copy) {
        requireCurrent();
        Position log = mirror.local()
                .position(id)
                .orElseThrow(() -> new Refused(Errors.KAFKA_STORAGE_ERROR.code(), "the log takes no writes"));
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
                        : CompletableFuture.supplyAsync(
                                        () -> continuing(log, batches),
                                        mirror.pushes().readers())
                                .thenCompose(next -> mirror.local()
                                        .appendRestored(
                                                id,
                                                log.endOffset(),
                                                next,
                                                copy.original().removedOffset()))
                                .thenApply(appended -> true));
    }

    /** The batches keep their leader epochs where that is possible, because committed group offsets refer to them. */
    private static ByteBuffer continuing(Position log, ByteBuffer retained) {
        ByteBuffer batches = BatchSuffix.from(log.endOffset(), retained);
        for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            if (BatchHeader.magic(batches, at) >= 2 && BatchHeader.leaderEpoch(batches, at) < log.lastBatchEpoch()) {
                BatchHeader.stampLeaderEpoch(batches, at, log.lastBatchEpoch());
            }
        }
        return batches;
    }

    /** The buffer is empty if no holder has the offset, or if those that may have it have failed for too long. */
    private CompletableFuture<ByteBuffer> read(CopyBack copy, long offset) {
        List<Integer> holders = copy.holders().stream()
                .sorted(Comparator.comparing(node -> node != mirror.leadership().self()))
                .toList();
        return read(copy, offset, holders, null);
    }

    private CompletableFuture<ByteBuffer> read(CopyBack copy, long offset, List<Integer> holders, Throwable earlier) {
        if (holders.isEmpty()) {
            return onUnavailable(offset, earlier);
        }
        List<Integer> others = holders.subList(1, holders.size());
        return flow.on(retained.read(holders.get(0), id, copy.pushId(), offset))
                .handle((batches, failure) -> {
                    if (failure != null || !batches.hasRemaining()) {
                        return read(copy, offset, others, failure == null ? earlier : failure);
                    }
                    failingSinceMs = -1;
                    return completedFuture(batches);
                })
                .thenCompose(next -> next);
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

    private void requireCurrent() {
        if (part.action() != action) {
            throw new Refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "the stop has been superseded");
        }
    }
}
