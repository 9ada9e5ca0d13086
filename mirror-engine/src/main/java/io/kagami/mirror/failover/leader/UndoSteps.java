package io.kagami.mirror.failover.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.LogView;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.GapPadding;
import io.kagami.log.core.Removal;
import io.kagami.log.core.Removal.Reason;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.failover.LogRewrite;
import io.kagami.mirror.core.failover.LogRewrite.Prefix;
import io.kagami.mirror.core.failover.LogRewrite.Rewind;
import io.kagami.mirror.failover.leader.LogRefill.Source;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.peer.LeaderEvents;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.KeptItem.Cause;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * The steps that an undo adds to one partition's stop. They do nothing in any other stop. They can be repeated, also by another leader: before a log
 * is emptied, all in-sync replicas retain it until the stop has ended. The source is not changed before then. Used on the mirror's loop only.
 */
final class UndoSteps {
    private final LeaderContext mirror;
    private final Flow flow;
    private final LeaderEvents events;
    private final StopPositions positions;
    private final LedPartition part;
    private final MirrorPartition id;
    private final long stopId;
    private final ClosedLog closed;
    private final LogRefill refill;
    private final boolean undoing;
    private boolean due;

    private Optional<Prefix> prefix = Optional.empty();

    /** Null unless the log has returned to a point. */
    private Rewind rewound;
    /** Whether its batches now come from the backup. */
    private boolean refilled;

    /** @param chunks bounds the batches that all partitions hold in memory */
    UndoSteps(
            LeaderContext mirror,
            LeaderEvents events,
            StopPositions positions,
            Flow.Gate chunks,
            LedPartition part,
            LocalTopic topic) {
        this.mirror = mirror;
        this.flow = mirror.flow();
        this.events = events;
        this.positions = positions;
        this.part = part;
        this.id = part.id();
        this.stopId = topic.desiredIndex();
        this.closed = new ClosedLog(mirror, part);
        this.refill = new LogRefill(mirror, chunks, part, closed);
        this.undoing = topic.role().lastStop().isUndo();
        this.due = undoing;
    }

    /** It must follow the close of the log, and precede the stop's position. Each attempt asks the coordinator, which may have abandoned the undo. */
    CompletableFuture<?> rewrite() {
        if (!due) {
            return completedFuture(null);
        }
        return events.rewriteOf(id)
                .thenCompose(found -> {
                    rewound = found.map(LogRewrite::rewind).orElse(null);
                    prefix = found.map(LogRewrite::prefix);

                    return found.isEmpty() || positions.stored(id, stopId).isPresent()
                            ? completedFuture(null)
                            : flow.on(mirror.local().force(id))
                                    .thenCompose(log -> apply(found.get(), log))
                                    .thenCompose(done -> flow.on(mirror.groups().fenceCommits(id)));
                })
                .thenRun(() -> due = false);
    }

    private CompletableFuture<Void> apply(LogRewrite rewrite, Position log) {
        if (rewrite.prefix() != null) {
            return prepend(rewrite.prefix(), log);
        }
        return rewrite.rewind() != null ? rewind(rewrite.rewind(), log) : rollBack();
    }

    private CompletableFuture<Void> prepend(Prefix prefix, Position log) {
        part.note("restoring the deleted records");
        List<Source> sources = new ArrayList<>();
        for (int i = 0; i < prefix.files().size(); i++) {
            LogRewrite.SavedFile file = prefix.files().get(i);

            sources.add(new Source(offset -> mirror.saved().read(file.node(), file.path(), offset), prefix.endOf(i)));
        }
        sources.add(retained());
        long removedOffset = view().removals().endOffset();
        return retain(log)
                .thenCompose(retained -> refill.run(sources, prefix.startOffset(), removedOffset))
                .thenCompose(refilled -> pad(prefix.logStartOffset()));
    }

    /** It must follow the restore of an earlier handover's records. */
    CompletionStage<LastPosition> markReturned(LastPosition position) {
        return undoing && rewound == null
                ? new ReturnedRanges(mirror, refill.chunks(), id, view(), prefix, stopId)
                        .mark()
                        .thenApply(marked -> position)
                : completedFuture(position);
    }

    /** The backup's batches may be those of an earlier source topic, so the position of such a log has no leader epoch. */
    LastPosition position(LastPosition atLogEnd) {
        return refilled ? atLogEnd.withoutEpoch() : atLogEnd;
    }

    private CompletableFuture<Void> rewind(Rewind point, Position log) {
        boolean grown = point.isPrefixOf(id.topicId(), mirror.journal().cuts(id.topicId(), id.partition()));
        Source backup = new Source(
                offset -> mirror.points().read(point.point(), point.topicId(), id.partition(), offset),
                point.endOffset());
        return (grown ? hasAllOf(point, log, backup) : completedFuture(false))
                .thenCompose(whole -> {
                    // A longer history than the point's is lost by a refill too.
                    boolean onlyLater = whole || (grown && log.startOffset() >= point.startOffset());
                    long later = Math.min(log.endOffset(), Math.max(log.startOffset(), point.endOffset()));
                    return keep(onlyLater ? later : log.startOffset(), later, ~stopId, "replaced")
                            .thenCompose(replaced -> keep(later, log.endOffset(), stopId, "removed"))
                            .thenCompose(kept -> whole
                                    ? firstRetained()
                                            .thenAccept(first -> refilled = first >= 0)
                                            .thenCompose(known -> truncate(point.endOffset(), log))
                                    : retain(log)
                                            .thenRun(() -> part.note("restoring the records from the backup"))
                                            .thenCompose(retained -> refill.run(
                                                    List.of(backup), point.startOffset(), point.removedOffset()))
                                            .thenRun(() -> refilled = true));
                })
                .thenCompose(done -> pad(point.endOffset()));
    }

    /**
     * Whether neither compaction nor a deletion has removed a record of the point, unless it has expired. Each replica compacts by itself, and one that
     * was copied from another does not know how far that was compacted, so no compacted log counts.
     */
    private CompletableFuture<Boolean> hasAllOf(Rewind point, Position log, Source backup) {
        LogView view = view();
        if ((mirror.compacted(id.topic()) && log.endOffset() > point.endOffset())
                || log.endOffset() < point.endOffset()
                || log.startOffset() > point.endOffset()
                || Math.max(view.replacedTo(), view.removals().endOffset()) > point.compactedMax()) {
            return completedFuture(false);
        }
        return log.startOffset() <= point.startOffset()
                ? completedFuture(true)
                : refill.chunks()
                        .run(() -> refill.read(backup, log.startOffset() - 1)
                                .thenApply(last ->
                                        last.hasRemaining() && BatchHeader.maxTimestamp(last, 0) < point.expiredMs()));
    }

    private CompletableFuture<Void> truncate(long endOffset, Position log) {
        return endOffset == log.endOffset()
                ? completedFuture(null)
                : refill.remove(Removal.from(endOffset, Reason.UNDO).announcedUpTo(log.endOffset()))
                        .thenAccept(truncated -> {});
    }

    /** The mirror config {@code salvage} does not apply, because the source's topic is deleted next. */
    private CompletableFuture<Void> keep(long fromOffset, long toOffset, long mark, String what) {
        if (fromOffset >= toOffset) {
            return completedFuture(null);
        }
        part.note("saving the records that were written after the point");
        String action =
                what + " by an undo, which returned the topic to " + Instant.ofEpochMilli(rewound.pointTimeMs());
        return flow.on(mirror.local().salvage(id, Purpose.of(Cause.UNDONE), fromOffset, toOffset))
                .thenCompose(saved -> saved.map(file -> flow.on(mirror.ledger()
                                        .add(id.ledgerEntry(
                                                mirror.executor().nowMs(),
                                                LedgerEntry.Kind.UNDONE,
                                                fromOffset,
                                                toOffset - 1,
                                                mark,
                                                file.bytes(),
                                                action,
                                                file)))
                                .thenAccept(added -> {}))
                        .orElse(completedFuture(null)));
    }

    /** Compaction or a deletion can have removed the last batches, and their offsets must not be used again. */
    private CompletableFuture<Void> pad(long endOffset) {
        Position log = closed.position();
        return log.endOffset() >= endOffset
                ? completedFuture(null)
                : flow.on(closed.append(
                                log,
                                GapPadding.of(log.endOffset(), endOffset, Math.max(0, log.lastBatchEpoch()), List.of()),
                                0))
                        .thenAccept(padded -> {});
    }

    /** The first retained offset. It is -1 unless an attempt was about to empty the log. */
    private CompletableFuture<Long> firstRetained() {
        return refill.chunks()
                .run(() -> refill.read(retained(), 0)
                        .thenApply(first -> first.hasRemaining() ? BatchHeader.baseOffset(first, 0) : -1L));
    }

    private CompletableFuture<Void> rollBack() {
        return firstRetained()
                .thenCompose(start -> start < 0
                        ? completedFuture(null)
                        : refill.run(
                                List.of(retained()), start, view().removals().endOffset()));
    }

    private CompletableFuture<?> retain(Position log) {
        return log.isEmpty()
                ? completedFuture(null)
                : flow.on(mirror.pushes()
                        .retained()
                        .retain(id, new RetainedRecords.Range(stopId, 0, log.endOffset(), false)));
    }

    /** A replica that has joined since has only a part, so the end is reached when no running node has more. */
    private Source retained() {
        return new Source(
                offset -> mirror.pushes()
                        .retained()
                        .readFromAny(
                                Stream.concat(
                                                Stream.of(mirror.leadership().self()),
                                                mirror.leadership().otherBrokers().stream())
                                        .toList(),
                                id,
                                stopId,
                                offset),
                Long.MAX_VALUE);
    }

    private LogView view() {
        return mirror.local()
                .log(id)
                .orElseThrow(() -> new IllegalStateException("the log is not open"))
                .view();
    }

    /** Commits the transactions of the point's cut whose markers were truncated. It must precede the abort of the open ones. */
    CompletionStage<?> commit(int leaderEpoch) {
        return rewound == null || rewound.committed().isEmpty()
                ? completedFuture(null)
                : mirror.local()
                        .commitOpen(
                                id,
                                leaderEpoch,
                                new PartitionCut(
                                        rewound.startOffset(),
                                        rewound.startOffset(),
                                        rewound.endOffset(),
                                        rewound.committed(),
                                        List.of(),
                                        null));
    }
}
