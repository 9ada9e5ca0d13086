package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.failover.LogRewrite;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** After an undo's handover, acknowledges its mistakes and ends the ranges whose records the source has again. It can be repeated. Used on the mirror's loop only. */
record ReturnedRecords(MirrorContext mirror, String topic, UndoPlan plan) {
    private static final Logger LOG = LoggerFactory.getLogger(ReturnedRecords.class);

    private static final int AT_ONCE = 64;

    CompletableFuture<?> settle() {
        Set<String> returned =
                ranges().filter(this::isReturned).map(KeptRange::name).collect(Collectors.toSet());
        return mirror.flow()
                .on(mirror.ledger()
                        .acknowledge(
                                mirror.name(),
                                entry -> plan.settles(entry)
                                        || Optional.ofNullable(entry.salvaged())
                                                .flatMap(Salvaged::keptId)
                                                .filter(id -> returned.contains(id.range()))
                                                .isPresent()))
                .thenCompose(acknowledged -> mirror.flow().each(plan.prefixes(), AT_ONCE, this::removeTaken))
                .thenCompose(removed -> mirror.flow().each(ranges().toList(), AT_ONCE, this::settle));
    }

    private Stream<KeptRange> ranges() {
        return IntStream.range(0, plan.mirroredEnds().size())
                .boxed()
                .flatMap(partition ->
                        mirror
                                .saved()
                                .keptOf(new MirrorPartition(mirror.name(), topic, plan.topicId(), partition))
                                .stream())
                .filter(range -> range.cause().isPurge() || range.cause() == Cause.RECREATED);
    }

    private boolean isReturned(KeptRange range) {
        return range.purpose().isReturnedAfter(plan.desiredIndex());
    }

    private CompletionStage<?> removeTaken(LogRewrite.Prefix prefix) {
        return mirror.flow().each(prefix.files(), 1, file -> remove(file, prefix));
    }

    /** Above the part that the log has taken, a range can have other records than the log. */
    private CompletionStage<Void> remove(LogRewrite.SavedFile file, LogRewrite.Prefix prefix) {
        return KeptId.parse(file.path())
                .map(id -> mirror.saved()
                        .end(new KeptId(
                                id.range(), id.fromOffset(), Math.min(id.toOffset(), prefix.takenEnd(id.range())))))
                .orElseGet(() -> mirror.saved().remove(file.node(), file.path()))
                .exceptionally(failure -> {
                    warnOfLeftover(file.path(), failure);
                    return null;
                });
    }

    /** A replacement that this undo has overtaken leaves ranges that only repeat the log. */
    private CompletionStage<Void> settle(KeptRange range) {
        int partition = range.origin().partition();
        if (plan.hasPoint()) {
            return settleByPoint(range, plan.rewrites().get(partition).rewind());
        }
        return isReturned(range)
                        || (range.cause() == Cause.RECREATED
                                && range.toOffset() <= plan.mirroredEnds().get(partition))
                ? mirror.saved().end(range.id())
                : completedFuture(null);
    }

    /** Records from after the point are among those that the undo has removed, so no later undo may return them. */
    private CompletionStage<Void> settleByPoint(KeptRange range, LogRewrite.Rewind point) {
        if (range.begunAtMs() > point.beganAtMs() || range.toOffset() <= point.startOffset()) {
            return completedFuture(null);
        }
        CompletionStage<Boolean> ends =
                point.topicId().equals(plan.topicId()) ? keepEarlier(range, point) : completedFuture(false);
        long returnedEnd = Math.min(range.toOffset(), point.endOffset());
        return ends.thenCompose(mayEnd -> mirror.saved()
                .relabel(range.id(), Cause.UNDONE)
                .thenCompose(relabeled -> !mayEnd || returnedEnd <= range.fromOffset()
                        ? completedFuture(null)
                        : mirror.saved().end(new KeptId(range.name(), range.fromOffset(), returnedEnd))));
    }

    /**
     * A range ends only from its start, so what was purged before the point moves to one of its own. Completes with false if that fails, because a full
     * disk must not stall the undo.
     */
    private CompletionStage<Boolean> keepEarlier(KeptRange range, LogRewrite.Rewind point) {
        if (point.startOffset() <= range.fromOffset()) {
            return completedFuture(true);
        }
        return Stages.map(
                mirror.flow()
                        .on(mirror.saved()
                                .copy(
                                        new KeptId(range.name(), range.fromOffset(), point.startOffset()),
                                        range.purpose().returnedBy(plan.desiredIndex()))),
                copied -> true,
                failure -> {
                    warnOfLeftover(range.id().toString(), failure);
                    return false;
                });
    }

    private static void warnOfLeftover(String records, Throwable failure) {
        LOG.atWarn()
                .addKeyValue("records", records)
                .addKeyValue("reason", Texts.reason(failure))
                .log("Records that an undo has restored stay in the list of kept records");
    }
}
