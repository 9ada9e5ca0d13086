package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushConfigs;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.meters.LagMeters;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.core.Divergence;
import io.kagami.mirror.push.core.LeaderProgress;
import io.kagami.mirror.status.PushStatus;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.Causes;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.Traces;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * One pushed partition, for as long as this node leads it. Kafka has no conditional append, so after any error the leader no longer knows where the target's
 * log ends. It therefore works in rounds, each of which passes through the {@link Phase}s in order, until an error or a command ends it. Used on the mirror's
 * loop only.
 */
final class PartitionPush {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionPush.class);
    private static final long COMPARE_MS = 10_000;

    private sealed interface Phase {}

    /** No round is running. It waits for its {@link PushPauses}, stores a failure, or releases the partition. */
    private record Waiting() implements Phase {}

    private sealed interface Round extends Phase {
        /** The {@link Push#index} at which it began. */
        long index();
    }

    /** Reads the target's log, which must be at rest. */
    private record Reading(long index) implements Round {}

    /** Compares what is not confirmed, stores a new generation, and makes sure that the target's log has not moved meanwhile. */
    private record Checking(long index, PartitionSweep sweep) implements Round {}

    /** Sends the log, compares it when that is due, and takes part in sweeps. */
    private record Writing(long index, PartitionSweep sweep, PushWriter writer) implements Round {}

    private final PushContext context;
    private final MirrorExecutor loop;
    private final MirrorPartition id;
    private final int electedEpoch;
    private final TargetCheck check;
    private final ProgressStore store;
    private final PushPauses pauses;
    private final PushLag lag;
    private final SourceDeletions deletions;
    private final BufferDrops drops;

    private Phase phase = new Waiting();
    private Push push;
    private LeaderProgress reached;

    /** The target's log start offset at the last read, or -1. */
    private long targetStart = -1;

    private long rounds;
    private long collidedAt = -1;
    private long compareUntilMs = Long.MIN_VALUE;
    private long comparedAtMs;
    private boolean comparing;
    private boolean retired;

    /** A failure that is not stored yet. */
    private Notice failure;

    /** Why the last attempt has failed, or null. */
    private Notice retrying;

    PartitionPush(PushContext context, MirrorPartition id, int electedEpoch, Push push) {
        this.context = context;
        this.loop = context.flow().loop();
        this.id = id;
        this.electedEpoch = electedEpoch;
        this.push = push;
        this.check = new TargetCheck(context, id, push.target());
        this.store = new ProgressStore(context, id, electedEpoch, push);
        this.pauses = new PushPauses(loop);
        this.lag = new PushLag(context, id);
        this.deletions = new SourceDeletions(context, id);
        this.drops = new BufferDrops(context.mirror(), id);
        this.reached = LeaderProgress.of(store.stored());
    }

    MirrorPartition id() {
        return id;
    }

    PartitionName at() {
        return id.at();
    }

    Push.Target target() {
        return push.target();
    }

    PushConfigs configs() {
        return context.configs(id.topic(), push);
    }

    /** Whether this is still the push and the leadership of the current metadata. */
    boolean isCurrent() {
        context.mirror()
                .pushed(id.topic())
                .filter(topic -> topic.push().id() == push.id())
                .ifPresentOrElse(topic -> push = topic.push(), () -> retired = true);
        retired |= context.mirror().leadership().electedEpoch(id) != electedEpoch;
        return !retired;
    }

    /** Every command ends the round, so a handover begins with a new check. */
    boolean mayWrite() {
        return isCurrent()
                && !context.isClosing()
                && push.writes()
                && error() == null
                && !(phase instanceof Round round && round.index() != push.index());
    }

    private Notice error() {
        return failure != null ? failure : store.stored().failure();
    }

    private PushProgress progress() {
        return reached.over(store.stored());
    }

    private Optional<LeaderLog> localLog() {
        return context.mirror().pushes().log(id);
    }

    /** Whether it was retired and has nothing left to store. */
    boolean hasEnded() {
        return retired && isReleased();
    }

    /** Whether a successor need not wait for its writes. */
    boolean isReleased() {
        return phase instanceof Waiting && !store.isBusy() && !store.isOwner();
    }

    /** Takes the next step, if one is due. */
    void advance() {
        boolean writes = mayWrite();
        if (store.stored().owner() == PushProgress.NO_OWNER) {
            pauses.onReleased();
        }
        dropIfDue();
        switch (phase) {
            case Waiting _ -> continueIfDue(writes);
            case Reading _, Checking _ -> {}
            case Writing writing when writes -> write(writing);
            case Writing writing -> writing.writer().stop(null);
        }
    }

    private void dropIfDue() {
        boolean sends = phase instanceof Writing writing && !writing.writer().hasCaughtUp();
        if (isCurrent() && drops.areDue(reached.compared(), reached.isCompared() && !sends)) {
            drops.drop(reached.compared());
        }
    }

    private void continueIfDue(boolean writes) {
        if (store.isBusy() || pauses.isBackingOff()) {
            return;
        }
        if (failure != null && !retired) {
            then(store.fail(progress().failed(failure), pauses.isFenced()).thenRun(() -> failure = null));
        } else if (!pauses.isFenced() && writes) {
            then(Flow.attempt(this::round).whenComplete((ended, cause) -> phase = new Waiting()));
        } else if (!pauses.isFenced() && store.isOwner()) {
            then(store.release(progress()));
        }
    }

    /** Completes when the round has ended. */
    private CompletableFuture<Void> round() {
        Push began = push;
        long number = ++rounds;
        phase = new Reading(began.index());
        context.shares().refresh(id.topic());
        LeaderLog local = context.log(id);
        PushWriter.Checked checked = PushWriter.Checked.of(local);
        reached = reached.resumed(store.stored(), local.leaderEpoch(), drops.droppedOffset(local));
        BooleanSupplier current = () -> rounds == number && phase instanceof Round && mayWrite();
        return check.read().thenCompose(log -> {
            targetStart = log.startOffset();
            Checking checking =
                    new Checking(began.index(), new PartitionSweep(context, id, store, began, log, current));
            phase = checking;
            return check.compare(log, progress())
                    .thenCompose(equal -> checking.sweep().checkInterrupted())
                    .thenCompose(intact -> claim(checking, log, checked));
        });
    }

    private CompletableFuture<Void> claim(Checking round, TargetLog seen, PushWriter.Checked checked) {
        PartitionSweep sweep = round.sweep();
        reached = reached.confirmedTo(seen.endOffset());
        lag.onMeasured();
        if (!mayWrite()) {
            return completedFuture(null);
        }
        return (sweep.isFrozen() ? completedFuture(store.stored()) : deletions.follow(seen, store.stored()))
                .thenCompose(raised -> store.claim(progress()
                        .with(sweep.fillers())
                        .filledTo(raised.origin().fillOffset())
                        .pushedFrom(context.log(id).compactedOffset())))
                .thenCompose(claim -> {
                    reached = reached.with(claim.traces());
                    return deleteFilled(seen, claim)
                            .thenCompose(deleted -> check.read())
                            .thenCompose(log -> beginWriting(round, log, claim, checked));
                });
    }

    private CompletableFuture<?> deleteFilled(TargetLog seen, PushProgress claim) {
        long offset = Math.min(reached.confirmed(), claim.origin().fillOffset());
        return seen.startOffset() < offset && claim.fillers().proof() == null
                ? context.logsForWriting(id.topic()).deleteRecords(seen.leader(), at(), offset)
                : completedFuture(null);
    }

    private CompletableFuture<Void> beginWriting(
            Checking round, TargetLog log, PushProgress claim, PushWriter.Checked checked) {
        if (log.endOffset() != reached.confirmed()) {
            throw TargetCheck.notYet("the target's end offset is still moving");
        }
        targetStart = log.startOffset();
        retrying = null;
        PushWriter writer = new PushWriter(context, this, log, claim, checked, round.sweep());
        phase = new Writing(round.index(), round.sweep(), writer);
        loop.post(this::advance);
        return writer.ended()
                .exceptionallyCompose(cause -> Causes.of(cause) instanceof MarkersForbidden forbidden
                        ? forbidden.explain(context, id)
                        : CompletableFuture.failedFuture(cause));
    }

    private void write(Writing writing) {
        compareIfDue(writing);
        if (writing.sweep().needsCheckpoint(reached.confirmed())
                || reached.hasNewTraces(store.stored())
                || (isComplete() && !progress().equals(store.stored()))) {
            checkpoint();
        }
        if (push.hasFillers() && writing.writer().isIdle() && !pauses.isBackingOff()) {
            writing.sweep().advance(reached.confirmed(), reached.compared()).ifPresent(this::then);
        }
        lookAhead();
        writing.writer().pump();
    }

    /** Searches the log for the last gap, while the partition has fillers. */
    void lookAhead() {
        if (phase instanceof Writing writing && !pauses.isBackingOff()) {
            writing.sweep().lookAhead(reached.confirmed()).ifPresent(this::then);
        }
    }

    /** The next round deletes on the target what the source of a relay has deleted. */
    void followSourceDeletions() {
        if (phase instanceof Writing writing && !writing.sweep().isFrozen() && deletions.areDue(store.stored())) {
            writing.writer().stop(null);
        }
    }

    private void then(CompletableFuture<?> step) {
        step.whenComplete((done, cause) -> {
            if (cause == null) {
                loop.post(this::advance);
            } else {
                onError(Causes.of(cause));
            }
        });
    }

    private void onError(Throwable cause) {
        if (cause instanceof Diverged diverged) {
            fail(diverged.divergence());
        } else if (cause instanceof Halt halt) {
            fail(halt.notice(), reached);
        } else if (context.client().cluster().isWrongCluster() && error() == null) {
            fail(context.client().cluster().wrongCluster(), reached);
        } else if (cause instanceof TargetCheck.MirrorBehind) {
            retry(StatusCode.PUSH_AWAITS_MIRROR.of());
        } else {
            Notice reason = StatusCode.PUSH_RETRYING.of("reason", Texts.reason(cause));
            log(pauses.hasRetried() ? LOG.atDebug() : LOG.atInfo(), reason).log("A push is retrying");
            context.mirror().meters().push().retried();
            retry(reason);
        }
    }

    private void retry(Notice reason) {
        retrying = reason;
        loop.after(pauses.backOff(), this::advance);
    }

    private void fail(Divergence divergence) {
        fail(divergence.notice(), reached.before(divergence));
    }

    /** @param intact what is stored with the failure */
    private void fail(Notice cause, LeaderProgress intact) {
        if (error() == null && isCurrent()) {
            log(LOG.atError(), cause).log("A push has failed");
            failure = cause;
            retrying = null;
            reached = intact;
        }
        loop.post(this::advance);
    }

    private LoggingEventBuilder log(LoggingEventBuilder line, Notice reason) {
        return line.addKeyValue("mirror", id.mirror())
                .addKeyValue("topic", id.topic())
                .addKeyValue("partition", id.partition())
                .addKeyValue(
                        "reason",
                        reason.text(CommandContext.NONE.withMirror(id.mirror()).withTopic(id.topic())));
    }

    void onConfirmed(Write write) {
        if (error() == null) {
            reached = reached.confirmedTo(write.endOffset());
        }
        pauses.onSuccess();
        retrying = null;
        lag.onConfirmed(write);
        drops.onConfirmed(write);
        if ((!comparing && phase instanceof Writing writing && needsComparisonForDrop(writing))
                || loop.elapsedMs() < compareUntilMs
                || !store.stored().fillers().isSettled()) {
            loop.post(this::advance);
        }
    }

    void onTraces(Traces added) {
        if (context.storesTraces() && !added.equals(Traces.NONE)) {
            reached = reached.with(reached.traces().plus(added));
            if (reached.hasNewTraces(store.stored())) {
                loop.post(this::advance);
            }
        }
    }

    void onThrottled(long delayMs) {
        lag.onThrottled(delayMs);
    }

    /** The batches behind the first collision are not appended either. */
    void onCollision(long offset) {
        collidedAt = collidedAt < reached.confirmed() ? offset : Math.min(collidedAt, offset);
    }

    long collidedAt() {
        return collidedAt;
    }

    void onUnanswered() {
        pauses.onUnanswered();
    }

    /** Finds a foreign write, or a new leader, while there is nothing to push. */
    void checkIdle() {
        long expected = reached.confirmed();
        if (phase instanceof Writing writing && writing.writer().isIdle()) {
            context.logs().highWatermark(at()).whenComplete((end, cause) -> {
                if (cause == null && end == expected) {
                    pauses.onSuccess();
                    lag.onMeasured();
                } else if (writing.writer().isIdle() && reached.confirmed() == expected) {
                    writing.writer().stop(cause);
                }
            });
        }
    }

    /** Shortens a successor's comparison, and lets compaction proceed. */
    void checkpoint() {
        if (phase instanceof Writing writing && error() == null && !store.isBusy() && !pauses.isBackingOff()) {
            PushProgress next = progress().with(writing.sweep().fillers());
            if (!next.equals(store.stored())) {
                then(store.update(next));
            }
        }
    }

    /** Compares the pushed records during the next seconds. */
    void compareAhead() {
        compareUntilMs = loop.elapsedMs() + COMPARE_MS;
        advance();
    }

    private void compareIfDue(Writing writing) {
        reached = reached.comparedTo(firstOffset());
        if (!comparing
                && !reached.isCompared()
                && (needsComparisonForDrop(writing) || push.hasFillers() || loop.elapsedMs() < compareUntilMs)
                && !pauses.isBackingOff()) {
            comparing = true;
            comparedAtMs = loop.elapsedMs();
            then(compare(reached.compared(), reached.confirmed(), LogComparer.FETCH_BYTES)
                    .thenAccept(result -> drops.onCompared(result.bytes()))
                    .whenComplete((result, cause) -> comparing = false));
        }
    }

    /** Records are dropped only once they are compared. */
    private boolean needsComparisonForDrop(Writing writing) {
        return context.mirror().policy().push().dropsRecords()
                && (drops.isComparisonDue()
                        || (writing.writer().hasCaughtUp()
                                && context.mirror().buffer().isWaiting(id))
                        || loop.elapsedMs() - comparedAtMs >= PushLeader.TICK_MS / 2);
    }

    /** The first offset that the target gets, or 0 if it is unknown. */
    long firstOffset() {
        return localLog()
                .map(log -> Math.max(
                        log.view().startOffset(), store.stored().origin().fillOffset()))
                .orElse(0L);
    }

    /** Compares one step of confirmed offsets. A difference fails the partition. */
    CompletableFuture<RecordComparison.Result> compare(long from, long to, int bytes) {
        long end = Math.min(to, reached.confirmed());
        if (from >= end
                || localLog().filter(log -> log.lastStableOffset() >= end).isEmpty()) {
            return CompletableFuture.failedFuture(
                    TargetCheck.notYet("the partition's leader has not confirmed these offsets yet"));
        }
        return context.comparer()
                .step(check.pair(progress(), Long.MAX_VALUE), from, end, bytes)
                .thenApply(result -> {
                    if (result.difference() != null) {
                        fail(result.difference());
                    } else if (from <= Math.max(reached.compared(), firstOffset())) {
                        reached = reached.comparedTo(result.nextOffset());
                    }
                    return result;
                });
    }

    /** Whether a handover has closed the log, and all of it is pushed and compared. */
    private boolean isComplete() {
        return mayWrite()
                && push.stage() == Push.Stage.CLOSED
                && phase instanceof Writing writing
                && writing.writer().isIdle()
                && localLog()
                        .filter(log -> log.view().endOffset() == reached.compared())
                        .isPresent();
    }

    PushState state() {
        if (error() != null) {
            return PushState.FAILED;
        } else if (push.stage() == Push.Stage.HANDED_OVER
                && !context.mirror().policy().push().mirrorsBack()) {
            return PushState.HANDED_OVER;
        }
        return !push.writes() ? push.state() : phase instanceof Writing ? PushState.PUSHING : PushState.CHECKING;
    }

    PushStatus status() {
        boolean complete = isComplete() && reached.isStoredIn(store.stored());
        Optional<LeaderLog> log = localLog();
        boolean readyForSweep = mayWrite()
                && phase instanceof Writing writing
                && push.hasFillers()
                && log.filter(found -> writing.sweep().isReady(found, reached.confirmed(), reached.compared()))
                        .isPresent();
        return new PushStatus(
                id,
                lag.describe(log, state(), targetStart, reached.confirmed(), error(), notes()),
                reached.compared(),
                log.map(found -> found.view().sizeInBytes()).orElse(-1L),
                complete ? push.index() : -1,
                readyForSweep);
    }

    private List<Notice> notes() {
        List<Notice> notes = new ArrayList<>();
        if (state() == PushState.CHECKING && pauses.isFenced()) {
            notes.add(StatusCode.PUSH_FENCING.of("seconds", PushProgress.FENCE_MS / 1000));
        }
        if (retrying != null && push.writes()) {
            notes.add(retrying);
        }
        deletions.warning().ifPresent(notes::add);
        if (context.mayHaveMissedTombstones(id)) {
            notes.add(StatusCode.PUSH_COMPACTION_GAP.of());
        }
        if (push.stage().isSweep()) {
            notes.add(StatusCode.PUSH_SWEEPING.of().with("broker", awaitedBroker()));
        } else if (push.hasFillers()) {
            notes.add(StatusCode.PUSH_AWAITS_SWEEP.of());
        }
        return notes;
    }

    private Integer awaitedBroker() {
        return switch (phase) {
            case Waiting _, Reading _ -> null;
            case Checking checking -> checking.sweep().awaitedBroker();
            case Writing writing -> writing.sweep().awaitedBroker();
        };
    }

    LagMeters.Lag sampleLag() {
        return lag.sample(reached.confirmed());
    }
}
