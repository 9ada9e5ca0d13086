package io.kagami.mirror.copy.align;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.Removal;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.copy.align.core.HistoryPrefix;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPartitions.Result;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.Errors;

/**
 * Takes handed-over records from the replicas that retain them, because the source has deleted them before they were copied back, or has never been
 * given them. It can be repeated from any log end. Used on the mirror's loop only.
 *
 * @param chunks bounds the batches that all partitions hold in memory
 */
record RetainedHistory(
        LeaderContext mirror, Flow.Gate chunks, PartitionAlignment part, CopyBack copy, BooleanSupplier current) {
    /** How long a holder may fail. It covers a restart. */
    private static final long PATIENCE_MS = 60_000;

    private static final long NO_SPACE_MS = 250;

    /** Completes with whether the log has reached the offset. It has not if no node can supply the records, or if the alignment has ended. */
    CompletableFuture<Boolean> copy(long fromOffset, long endOffset) {
        Flow flow = mirror.flow();
        HistoryPrefix prefix = new HistoryPrefix(fromOffset, endOffset);
        return flow.iterate(
                        true,
                        more -> !more || !current.getAsBoolean(),
                        more -> chunks.run(() -> read(prefix.surveyedOffset()).thenApply(prefix::survey)))
                .thenCompose(surveyed -> prefix.surveyedOffset() < endOffset
                                && (prefix.surveyedOffset() == fromOffset
                                        || !copy.original().compacted())
                        ? completedFuture(false)
                        : begin(fromOffset)
                                .thenCompose(begun -> flow.iterate(
                                        begun,
                                        log -> log.endOffset() >= endOffset || !current.getAsBoolean(),
                                        log -> chunks.run(() -> append(prefix, log))
                                                .thenCompose(this::paced)))
                                .thenApply(log -> log.endOffset() >= endOffset));
    }

    private CompletableFuture<Position> begin(long fromOffset) {
        Position log = mirror.local()
                .position(part.id())
                .orElseThrow(() -> new Refused(Errors.KAFKA_STORAGE_ERROR.code(), "the log takes no writes"));
        return log.endOffset() >= fromOffset || !log.isEmpty() || !current.getAsBoolean()
                ? completedFuture(log)
                : mirror.flow()
                        .on(mirror.local()
                                .remove(part.id(), Removal.restartAt(fromOffset, Removal.Reason.HANDOVER_RESTORE)));
    }

    private CompletableFuture<LocalPartitions.AppendOutcome> append(HistoryPrefix prefix, Position log) {
        part.owner().note("restoring the records that only this cluster keeps, from offset " + log.endOffset());
        return read(log.endOffset())
                .thenApplyAsync(
                        batches -> prefix.convert(batches, log.endOffset(), Math.max(0, log.lastBatchEpoch())),
                        mirror.pushes().readers())
                .thenCompose(batches -> mirror.local().appendMirrored(part.id(), log.endOffset(), batches));
    }

    private CompletableFuture<Position> paced(LocalPartitions.AppendOutcome outcome) {
        if (outcome.result() != Result.APPENDED && outcome.result() != Result.NO_SPACE) {
            throw new Refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "the log's leader or its end offset has changed");
        }
        return outcome.result() == Result.APPENDED
                ? completedFuture(outcome.position())
                : mirror.flow().delay(NO_SPACE_MS).thenApply(later -> outcome.position());
    }

    /** The buffer is empty only if all holders have responded. */
    private CompletableFuture<ByteBuffer> read(long offset) {
        List<Integer> holders = copy.holders().stream()
                .sorted(Comparator.comparing(node -> node != mirror.leadership().self()))
                .toList();
        return mirror.flow()
                .retry(
                        PATIENCE_MS,
                        () -> current.getAsBoolean()
                                ? mirror.pushes().retained().readFromAny(holders, part.id(), copy.pushId(), offset)
                                : CompletableFuture.failedFuture(new Halt(StatusCode.SUPERSEDED.of())));
    }
}
