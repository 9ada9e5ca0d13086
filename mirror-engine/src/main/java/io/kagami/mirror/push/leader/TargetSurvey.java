package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.NotLocalException;
import io.kagami.mirror.copy.leader.RemovalCounter;
import io.kagami.mirror.core.push.Fillers;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.peer.PushCalls.BackupStep;
import io.kagami.mirror.peer.PushCalls.HistoryStep;
import io.kagami.mirror.peer.PushCalls.SalvageStep;
import io.kagami.mirror.peer.PushCalls.Survey;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.core.Divergence;
import io.kagami.mirror.push.leader.RecordComparison.Result;
import io.kagami.mirror.push.leader.RecordComparison.Rules;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.Reason;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.Traces;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.Uuid;

/** Finds how a partition of the target relates to this cluster's before a push, and salvages what only the target has. Used on the mirror's loop only. */
final class TargetSurvey {
    /** A smaller start offset is reached with markers if the principal may not delete records. */
    static final long MARKED_START_MAX = 10_000;

    private static final PushProgress.Compaction UNCOMPACTED = new PushProgress.Compaction(0, 0, 0);

    /**
     * What an earlier mirror or push has left.
     *
     * @param known its confirmed offset is the end of what both logs had then
     * @param refilled whether an undo has since replaced the mirrored batches with those of the backup
     */
    private record History(long producerId, PushProgress known, boolean refilled) {
        static final History NONE = mirroredTo(0, false);

        static History mirroredTo(long offset, boolean refilled) {
            return new History(
                    Rules.NO_PRODUCER,
                    new PushProgress(
                            new PushProgress.Origin(offset, offset, 0),
                            UNCOMPACTED,
                            offset,
                            offset,
                            0,
                            PushProgress.NO_OWNER,
                            null),
                    refilled);
        }
    }

    private final PushContext context;
    private final MirrorPartition id;
    private final PushCalls.Target target;
    private final TargetLog log;

    TargetSurvey(PushContext context, MirrorPartition id, PushCalls.Target target) {
        this.context = context;
        this.id = id;
        this.target = target;
        this.log = target.log();
    }

    private CompletableFuture<History> history() {
        if (log.endOffset() == 0) {
            return completedFuture(History.NONE);
        }
        return context.client().metadata(id.topic()).thenCompose(leaders -> {
            Push earlier = context.mirror()
                    .pushes()
                    .find(id.topic())
                    .map(LocalPushes.PushedTopic::push)
                    .filter(push -> push.target().topicId().equals(target.topicId())
                            && id.partition() < push.partitions().size())
                    .orElse(null);
            if (earlier != null) {
                return completedFuture(new History(
                        earlier.target().producerId(),
                        earlier.partitions().get(id.partition()).truncatedTo(log.endOffset()),
                        false));
            }
            Optional<LocalTopic> mirrored = context.mirror()
                    .cluster()
                    .topic(id.topic())
                    .filter(topic -> topic.sourceTopicId().equals(Uuid.ZERO_UUID)
                            ? topic.topicId().equals(target.topicId())
                            : topic.sourceTopicId().equals(target.topicId()));
            return mirrored.isEmpty()
                    ? completedFuture(History.NONE)
                    : context.flow()
                            .on(context.mirror()
                                    .journal()
                                    .readMemory(context.client().cluster().pinned(), id.topicId(), id.partition()))
                            .thenApply(memory -> memory.stopped()
                                    .map(stop -> History.mirroredTo(
                                            Math.min(stop.endOffset(), log.endOffset()),
                                            stop.epoch() < 0
                                                    && stop.endOffset() > 0
                                                    && mirrored.get()
                                                            .role()
                                                            .lastStop()
                                                            .isUndo()))
                                    .orElse(History.NONE));
        });
    }

    private LogComparer.Pair pair(History history, long sharedOffset) {
        boolean compacted = target.compacted() || context.mirror().compacted(id.topic());
        return pair(history, sharedOffset, compacted);
    }

    private LogComparer.Pair pair(History history, long sharedOffset, boolean compacted) {
        return new LogComparer.Pair(
                id,
                target.topicId(),
                new Rules(
                        history.producerId(),
                        sharedOffset,
                        false,
                        compacted ? sharedOffset : 0,
                        history.known(),
                        log.endOffset()));
    }

    /** By these rules, this cluster lacks each record of the other log that it does not have at the same offset. */
    static Rules unrelatedRules(long endOffset) {
        return new Rules(Rules.NO_PRODUCER, 0, false, 0, History.NONE.known(), endOffset);
    }

    CompletableFuture<Survey> survey() {
        return history().thenCompose(history -> {
            if (history.refilled() && !log.isEmpty()) {
                return result(
                        history,
                        new Divergence.Differs(log.startOffset(), "this cluster has its batches from the backup"));
            }
            long floor = Math.max(log.startOffset(), context.log(id).view().startOffset());
            return history.equals(History.NONE) ? unrelated(floor) : related(history, floor);
        });
    }

    private CompletableFuture<Survey> related(History history, long floor) {
        long shared = history.known().confirmedOffset();
        LogComparer.Pair pair = pair(history, shared);
        LogComparer comparer = context.comparer();
        long from = Math.max(shared, log.startOffset());
        boolean pushed = history.producerId() != Rules.NO_PRODUCER;
        return (pushed ? comparer.range(pair, from, log.endOffset()) : comparer.lookBack(pair, from, log.endOffset()))
                .thenCompose(tail -> {
                    if (tail.difference() != null) {
                        return result(history, tail.difference());
                    }
                    // Records from after the stop can only have reached the old source in an export, which has replaced
                    // its batches.
                    return tail.equal() > 0 && !pushed
                            ? unrelated(floor)
                            : comparer.lookBack(pair, floor, shared)
                                    .thenCompose(before -> result(history, before.difference()));
                });
    }

    /** The target may hold an export. A handover compares all of it. */
    private CompletableFuture<Survey> unrelated(long floor) {
        return context.comparer()
                .lookBack(pair(History.NONE, log.endOffset()), floor, log.endOffset())
                .thenCompose(last -> {
                    // A move that continues a topic has compared the end offsets with its receipt, and fetches nothing
                    // below them.
                    boolean vouched =
                            context.mirror().policy().push().continuesLiveTopics() && floor >= log.endOffset();
                    boolean unproven = last.equal() == 0
                            && !vouched
                            && !log.isEmpty()
                            && (last.targetRecords() > 0 || floor > log.startOffset());
                    return result(
                            History.NONE,
                            last.difference() == null && unproven
                                    ? new Divergence.Differs(log.startOffset(), "the two have no record in common")
                                    : last.difference());
                });
    }

    private CompletableFuture<Survey> result(History history, Divergence difference) {
        Deletions deletions = Deletions.of(context.mirror(), id);
        Traces traces = traces(history);
        return context.flow().on(context.scan(id, 0, local -> {
            PushProgress start = start(history.known(), local).with(traces);
            Divergence tail = difference == null && log.endOffset() > local.lastStableOffset()
                    ? TargetCheck.longer(log, local)
                    : difference;
            Notice obstacle = tail != null
                    ? obstacleOf(tail)
                    : NotLocalException.await(() -> deletions.obstacle(log, local, start))
                            .map(Halt::notice)
                            .orElse(null);
            return new Survey(
                    start,
                    obstacle == null
                            ? CostEstimate.of(
                                    local,
                                    start.origin(),
                                    target.sweeps(),
                                    context.flow().loop().nowMs())
                            : PushCost.NONE,
                    obstacle,
                    log.startOffset() > local.view().startOffset());
        }));
    }

    private Notice obstacleOf(Divergence divergence) {
        Notice difference = divergence.notice();
        return divergence instanceof Divergence.Unverifiable
                ? difference
                : StatusCode.PUSH_TAIL.of("partitions", id.partition()).with("detail", Reason.of(difference::cause));
    }

    private PushProgress start(PushProgress known, LeaderLog local) {
        long first = log.isEmpty()
                ? RemovalCounter.retainedOffset(
                        local.view(), target.retention(), context.flow().loop().nowMs())
                : local.view().startOffset();
        long leading = first - log.endOffset();
        boolean fills = log.isEmpty() && !context.hasReaders(id) && leading > (target.canFill() ? 0 : MARKED_START_MAX);
        PushProgress.Origin origin = new PushProgress.Origin(
                known.origin().commonOffset(),
                log.endOffset(),
                fills ? first : known.origin().fillOffset());
        PushProgress.Compaction compaction =
                log.isEmpty() ? new PushProgress.Compaction(Long.MAX_VALUE, 0, 0) : known.compaction();
        return new PushProgress(
                origin,
                compaction,
                known.verifiedOffset(),
                log.endOffset(),
                0,
                PushProgress.NO_OWNER,
                null,
                log.isEmpty() ? Fillers.NONE : known.fillers().with(null),
                Traces.NONE);
    }

    /** What earlier pushes have left. */
    private Traces traces(History history) {
        if (log.endOffset() == 0 || !context.storesTraces()) {
            return Traces.NONE;
        }
        return log.isEmpty()
                ? Traces.NONE.continuing(true)
                : history.known()
                        .traces()
                        .continuing(history.producerId() != Rules.NO_PRODUCER
                                && history.known().isAllPushed());
    }

    CompletableFuture<HistoryStep> compareHistory(long from) {
        return history().thenCompose(history -> {
            long first = Math.max(from, context.log(id).view().startOffset());
            long shared = history.known().confirmedOffset();
            return first >= shared
                    ? completedFuture(new HistoryStep(log.endOffset(), null))
                    : context.comparer()
                            .step(pair(history, shared, false), first, shared, LogComparer.FETCH_BYTES)
                            .thenApply(result -> new HistoryStep(
                                    result.nextOffset(),
                                    result.difference() == null
                                            ? null
                                            : result.difference().notice()));
        });
    }

    /**
     * History that this cluster has deleted gets entries of its own, because an operator must not produce it again. A batch that is already saved
     * gets a backup, unless a replicated range is known to have it: its file may be lost, and the target may have used its offset again.
     */
    CompletableFuture<BackupStep> salvage(long from, Predicate<BatchView> saved) {
        return history().thenCompose(history -> {
            long shared = history.known().confirmedOffset();
            long historyEnd = Math.min(shared, context.log(id).view().startOffset());
            long stopId = context.mirror()
                    .cluster()
                    .topic(id.topic())
                    .orElseThrow(() -> new Halt(StatusCode.SUPERSEDED.of()))
                    .desiredIndex();
            EarlierSalvage earlier = new EarlierSalvage(context, pair(history, shared), stopId);
            return from < historyEnd
                    ? save(earlier, from, EarlierSalvage.Span.unsaved(historyEnd), true, saved)
                    : earlier.next(from, log.endOffset())
                            .thenCompose(span -> save(
                                    earlier, from, span, false, span.files().isEmpty() ? saved : batch -> true));
        });
    }

    /** @param expired whether the range is history that this cluster has deleted */
    private CompletableFuture<BackupStep> save(
            EarlierSalvage earlier, long from, EarlierSalvage.Span span, boolean expired, Predicate<BatchView> saved) {
        long shared = earlier.pair().rules().sharedOffset();
        String what = expired
                ? "the target's records below this cluster's log start offset"
                : "the target's records that this cluster does not have at these offsets";
        ToLongFunction<BatchView> mark = marks(earlier, expired);
        AtomicLong records = new AtomicLong();
        AtomicLong backedUp = new AtomicLong();
        AtomicLong savedEnd = new AtomicLong();
        CompletableFuture<Result> step = context.comparer()
                .step(earlier.pair(), from, span.endOffset(), LogComparer.FETCH_BYTES, (batches, lastHash) -> {
                    List<BatchView> again = span.isReplicated()
                            ? List.of()
                            : batches.stream().filter(saved).toList();
                    List<BatchView> unsaved =
                            batches.stream().filter(saved.negate()).toList();
                    backedUp.set(RemoteSalvage.records(again));
                    records.set(RemoteSalvage.records(unsaved));
                    if (!expired && !batches.isEmpty()) {
                        // The range can end within a batch if the target has used an earlier file's offsets again.
                        savedEnd.set(batches.get(batches.size() - 1).lastOffset() + 1);
                    }
                    return keep(
                                    again,
                                    LedgerEntry.Kind.TAIL_BACKUP,
                                    mark,
                                    "a second copy of the target's salvaged records")
                            .thenAcceptBoth(
                                    keep(unsaved, LedgerEntry.Kind.TARGET_SALVAGED, mark, what),
                                    (backup, salvaged) -> {});
                });
        return step.thenApply(result -> new BackupStep(
                new SalvageStep(
                        Math.max(result.nextOffset(), savedEnd.get()),
                        records.get(),
                        result.difference() == null
                                ? shared
                                : Math.min(shared, result.difference().offset())),
                backedUp.get()));
    }

    /** Derives an entry's mark from its file's last batch. Expired history gets a negative one, because it is in no stop's tail. */
    private ToLongFunction<BatchView> marks(EarlierSalvage earlier, boolean expired) {
        return expired ? last -> earlier.mark(last) | Long.MIN_VALUE : earlier::mark;
    }

    /** On a reader thread. */
    private CompletionStage<LedgerEntry> keep(
            List<BatchView> batches, LedgerEntry.Kind kind, ToLongFunction<BatchView> marks, String what) {
        if (batches.isEmpty()) {
            return completedFuture(null);
        }
        long mark = marks.applyAsLong(batches.get(batches.size() - 1));
        return new RemoteSalvage(context, id)
                .keep(batches, kind, mark, "saved " + what + ", before its topic is recreated");
    }
}
