package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Completeness;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.meters.LagMeters;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.push.core.Push;
import io.kagami.mirror.push.core.PushConfigs;
import io.kagami.mirror.push.core.PushProgress;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * One pushed partition, for as long as this node leads it. Each round checks the target's log, takes a generation and writes until an error or a
 * command ends it. Used on the mirror's loop only.
 */
final class PartitionPush {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionPush.class);
    private static final long RETRY_INITIAL_MS = 100;
    private static final long RETRY_MAX_MS = 5_000;
    private static final long COMPARE_MS = 10_000;

    /** A crash forgets at most so many bytes of markers. */
    private static final long UNSTORED_BYTES_MAX = 16 << 10;

    private final PushContext context;
    private final MirrorExecutor loop;
    private final MirrorPartition id;
    private final int electedEpoch;
    private final TargetCheck check;
    private final ProgressStore store;
    private final PushLag lag;
    private final SourceDeletions deletions;
    private final BufferDrops drops;
    private Push push;

    /** The last read of the target's log; null before the first. */
    private TargetLog seen;

    private long confirmed;
    private long compared;
    private Traces traces;

    /** Until when a write of the previous leader can land, unless that has released the partition. */
    private long inheritedFenceMs;

    private long fenceMs = Long.MIN_VALUE;
    private long retryAtMs = Long.MIN_VALUE;
    private long compareUntilMs = Long.MIN_VALUE;
    private long comparedAtMs;
    private long collidedAt = -1;
    private int retries;
    private long rounds;

    /** The leader epoch of the last round. */
    private int checkedEpoch = -1;

    /** The {@link Push#index} at which the running round began, or -1. */
    private long roundIndex = -1;

    private PushWriter writer;

    /** Null until the running round has read the target's log. */
    private PartitionSweep sweep;

    private boolean comparing;
    private boolean retired;

    /** A failure that is not stored yet. */
    private Notice failure;

    private Notice retrying;

    PartitionPush(PushContext context, MirrorPartition id, int electedEpoch, Push push) {
        this.context = context;
        this.loop = context.flow().loop();
        this.id = id;
        this.electedEpoch = electedEpoch;
        this.push = push;
        this.check = new TargetCheck(context, id, push.target());
        this.store = new ProgressStore(context, id, electedEpoch, push);
        this.lag = new PushLag(context, id);
        this.deletions = new SourceDeletions(context, id);
        this.drops = new BufferDrops(context.mirror(), id);
        this.confirmed = store.stored().confirmedOffset();
        this.compared = store.stored().verifiedOffset();
        this.traces = store.stored().traces();
        this.inheritedFenceMs = loop.elapsedMs() + PushProgress.FENCE_MS;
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
                && (roundIndex < 0 || roundIndex == push.index());
    }

    private Notice error() {
        return failure != null ? failure : store.stored().failure();
    }

    /** Whether it was retired and has nothing left to store. */
    boolean hasEnded() {
        return retired && isReleased();
    }

    /** Whether a successor need not wait for its writes. */
    boolean isReleased() {
        return roundIndex < 0 && !store.isBusy() && !store.isOwner();
    }

    /** Takes the next step, if one is due. */
    void advance() {
        boolean writes = mayWrite();
        if (store.stored().owner() == PushProgress.NO_OWNER) {
            inheritedFenceMs = Long.MIN_VALUE;
        }
        if (isCurrent() && drops.areDue(compared, compared >= confirmed && (writer == null || writer.hasCaughtUp()))) {
            drops.drop(compared);
        }
        if (writer != null && !writes) {
            writer.stop(null);
        } else if (writer != null) {
            compareOn();
            if (sweep.needsCheckpoint(confirmed)
                    || hasNewTraces()
                    || (isComplete() && !progress().equals(store.stored()))) {
                checkpoint();
            }
            if (push.hasFillers() && writer.isIdle() && loop.elapsedMs() >= retryAtMs) {
                sweep.advance(confirmed, compared).ifPresent(this::then);
            }
            lookAhead();
            writer.pump();
        } else if (roundIndex < 0 && !store.isBusy() && loop.elapsedMs() >= retryAtMs) {
            if (failure != null && !retired) {
                then(store.fail(progress().failed(failure), fencedForMs() > 0).thenRun(() -> failure = null));
            } else if (fencedForMs() == 0 && writes) {
                round();
            } else if (fencedForMs() == 0 && store.isOwner()) {
                then(store.release(progress()));
            }
        }
    }

    /** Searches the log for the last gap, while the partition has fillers. */
    void lookAhead() {
        if (writer != null && loop.elapsedMs() >= retryAtMs) {
            sweep.lookAhead(confirmed).ifPresent(this::then);
        }
    }

    private long fencedForMs() {
        long untilMs = Math.max(fenceMs, inheritedFenceMs);
        return untilMs > loop.elapsedMs() ? untilMs - loop.elapsedMs() : 0;
    }

    private PushProgress progress() {
        return store.stored().at(compared, confirmed).truncatedTo(confirmed).with(traces);
    }

    private void round() {
        Push began = push;
        long number = ++rounds;
        roundIndex = push.index();
        context.shares().refresh(id.topic());
        then(Flow.attempt(() -> {
                    LeaderLog local = context.log(id);
                    PushWriter.Checked checked = PushWriter.Checked.of(local);
                    resume(local);
                    return check.read()
                            .thenCompose(log -> {
                                seen = log;
                                sweep = new PartitionSweep(
                                        context,
                                        id,
                                        store,
                                        began,
                                        log,
                                        () -> rounds == number && roundIndex >= 0 && mayWrite());
                                return check.compare(log, progress());
                            })
                            .thenCompose(equal -> sweep.checkInterrupted())
                            .thenCompose(intact -> claim(checked));
                })
                .whenComplete((ended, cause) -> {
                    roundIndex = -1;
                    writer = null;
                    sweep = null;
                }));
    }

    /** A mirror raises the leader epoch when it truncates, and lowers only the stored offsets. */
    private void resume(LeaderLog local) {
        PushProgress stored = store.stored();
        boolean same = local.leaderEpoch() == checkedEpoch;
        checkedEpoch = local.leaderEpoch();
        traces = same ? traces : stored.traces();
        long dropped = drops.droppedOffset(local);
        confirmed = Math.max(Math.max(stored.confirmedOffset(), dropped), same ? confirmed : 0);
        compared = Math.max(dropped, same ? compared : stored.verifiedOffset());
    }

    private CompletableFuture<Void> claim(PushWriter.Checked checked) {
        confirmed = seen.endOffset();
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
                    traces = claim.traces();
                    return deleteFilled(claim);
                })
                .thenCompose(claim -> check.read().thenCompose(log -> {
                    if (log.endOffset() != confirmed) {
                        throw TargetCheck.notYet("the target's end offset is still moving");
                    }
                    seen = log;
                    retrying = null;

                    writer = new PushWriter(context, this, log, claim, checked, sweep);
                    loop.post(this::advance);
                    return writer.ended();
                }));
    }

    private CompletableFuture<PushProgress> deleteFilled(PushProgress claim) {
        long offset = Math.min(confirmed, claim.origin().fillOffset());
        return seen.startOffset() < offset && claim.fillers().proof() == null
                ? context.logsForWriting(id.topic())
                        .deleteRecords(seen.leader(), at(), offset)
                        .thenApply(deleted -> claim)
                : completedFuture(claim);
    }

    /** The next round deletes on the target what the source of a relay has deleted. */
    void followSourceDeletions() {
        if (writer != null && !sweep.isFrozen() && deletions.areDue(store.stored())) {
            writer.stop(null);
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
        if (cause instanceof Halt halt) {
            fail(halt.notice());
        } else if (context.client().cluster().isWrongCluster() && error() == null) {
            fail(context.client().cluster().wrongCluster());
        } else {
            if (cause instanceof TargetCheck.MirrorBehind) {
                retrying = StatusCode.PUSH_AWAITS_MIRROR.of();
            } else {
                retrying = StatusCode.PUSH_RETRYING.of("reason", Texts.reason(cause));
                log(retries == 0 ? LOG.atInfo() : LOG.atDebug(), retrying).log("A push is retrying");
                context.mirror().meters().push().retried();
            }
            long delayMs = RetryPolicy.backoffMs(++retries, RETRY_INITIAL_MS, RETRY_MAX_MS, loop.jitter());
            retryAtMs = loop.elapsedMs() + delayMs;
            loop.after(delayMs, this::advance);
        }
    }

    private void fail(Notice cause) {
        if (error() == null && isCurrent()) {
            log(LOG.atError(), cause).log("A push has failed");
            failure = cause;
            retrying = null;
            // A recover resumes the checks from here.
            if (cause.is(StatusCode.PUSH_DIFFERS)
                    || cause.is(StatusCode.PUSH_FOREIGN_WRITE)
                    || cause.is(StatusCode.PUSH_TARGET_TRUNCATED)) {
                confirmed = Math.min(confirmed, Long.parseLong(cause.values().get("offset")));
                compared = Math.min(compared, confirmed);
            }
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
            confirmed = write.endOffset();
        }
        retries = 0;
        retrying = null;
        lag.onConfirmed(write);
        drops.onConfirmed(write);
        if ((!comparing && isComparisonDue())
                || loop.elapsedMs() < compareUntilMs
                || !store.stored().fillers().isSettled()) {
            loop.post(this::advance);
        }
    }

    void onTraces(Traces added) {
        if (context.storesTraces() && !added.equals(Traces.NONE)) {
            traces = traces.plus(added);
            if (hasNewTraces()) {
                loop.post(this::advance);
            }
        }
    }

    /** Whether they should not wait for the next regular checkpoint. */
    private boolean hasNewTraces() {
        Traces stored = store.stored().traces();
        return !traces.scaled(0).equals(stored.scaled(0))
                || traces.surplusBytes() - stored.surplusBytes() > UNSTORED_BYTES_MAX;
    }

    void onThrottled(long delayMs) {
        lag.onThrottled(delayMs);
    }

    /** The batches behind the first collision are not appended either. */
    void onCollision(long offset) {
        collidedAt = collidedAt < confirmed ? offset : Math.min(collidedAt, offset);
    }

    long collidedAt() {
        return collidedAt;
    }

    void onUnanswered() {
        fenceMs = loop.elapsedMs() + PushProgress.FENCE_MS;
    }

    /** Finds a foreign write, or a new leader, while there is nothing to push. */
    void checkIdle() {
        PushWriter idle = writer;
        long expected = confirmed;
        if (idle != null && idle.isIdle()) {
            context.logs().highWatermark(at()).whenComplete((end, cause) -> {
                if (cause == null && end == expected) {
                    retries = 0;
                    lag.onMeasured();
                } else if (idle.isIdle() && confirmed == expected) {
                    idle.stop(cause);
                }
            });
        }
    }

    /** Shortens a successor's comparison, and lets compaction proceed. */
    void checkpoint() {
        if (writer != null
                && error() == null
                && !store.isBusy()
                && loop.elapsedMs() >= retryAtMs
                && !progress().with(sweep.fillers()).equals(store.stored())) {
            then(store.update(progress().with(sweep.fillers())));
        }
    }

    /** Compares the pushed records during the next seconds. */
    void compareAhead() {
        compareUntilMs = loop.elapsedMs() + COMPARE_MS;
        advance();
    }

    private void compareOn() {
        compared = Math.max(compared, Math.min(confirmed, firstOffset()));
        if (!comparing
                && compared < confirmed
                && (isComparisonDue() || push.hasFillers() || loop.elapsedMs() < compareUntilMs)
                && loop.elapsedMs() >= retryAtMs) {
            comparing = true;
            comparedAtMs = loop.elapsedMs();
            then(compare(compared, confirmed, LogComparer.FETCH_BYTES)
                    .thenAccept(result -> drops.onCompared(result.bytes()))
                    .whenComplete((result, cause) -> comparing = false));
        }
    }

    /** A buffer compares all that it pushes. */
    private boolean isComparisonDue() {
        return context.mirror().isBuffer()
                && (drops.isComparisonDue()
                        || (writer.hasCaughtUp() && context.mirror().buffer().isWaiting(id))
                        || loop.elapsedMs() - comparedAtMs >= PushLeader.TICK_MS / 2);
    }

    /** The first offset that the target gets, or 0 if it is unknown. */
    long firstOffset() {
        return context.mirror()
                .pushes()
                .log(id)
                .map(log -> Math.max(
                        log.view().startOffset(), store.stored().origin().fillOffset()))
                .orElse(0L);
    }

    /** Compares one step of confirmed offsets. A difference fails the partition. */
    CompletableFuture<RecordComparison.Result> compare(long from, long to, int bytes) {
        long end = Math.min(to, confirmed);
        if (from >= end
                || context.mirror()
                        .pushes()
                        .log(id)
                        .filter(log -> log.lastStableOffset() >= end)
                        .isEmpty()) {
            return CompletableFuture.failedFuture(
                    TargetCheck.notYet("the partition's leader has not confirmed these offsets yet"));
        }
        return context.comparer()
                .step(check.pair(progress(), Long.MAX_VALUE), from, end, bytes)
                .thenApply(result -> {
                    if (result.difference() != null) {
                        fail(result.difference());
                    } else if (from <= Math.max(compared, firstOffset())) {
                        compared = Math.min(confirmed, Math.max(compared, result.nextOffset()));
                    }
                    return result;
                });
    }

    /** Whether a handover has closed the log, and all of it is pushed and compared. */
    private boolean isComplete() {
        return mayWrite()
                && push.stage() == Push.Stage.CLOSED
                && writer != null
                && writer.isIdle()
                && context.mirror()
                        .pushes()
                        .log(id)
                        .filter(log -> log.view().endOffset() == compared)
                        .isPresent();
    }

    PushState state() {
        if (error() != null) {
            return PushState.FAILED;
        } else if (push.stage() == Push.Stage.HANDED_OVER && context.mirror().isBuffer()) {
            return PushState.HANDED_OVER;
        }
        return !push.writes() ? push.state() : writer == null ? PushState.CHECKING : PushState.PUSHING;
    }

    PushStatus status() {
        boolean complete = isComplete()
                && store.stored().verifiedOffset() == compared
                && store.stored().traces().equals(traces);
        Optional<LeaderLog> log = context.mirror().pushes().log(id);
        List<Notice> notes = new ArrayList<>();
        if (state() == PushState.CHECKING && fencedForMs() > 0) {
            notes.add(StatusCode.PUSH_FENCING.of("seconds", PushProgress.FENCE_MS / 1000));
        }
        if (retrying != null && push.writes()) {
            notes.add(retrying);
        }
        deletions.warning().ifPresent(notes::add);
        if (mayHaveMissedTombstones()) {
            notes.add(StatusCode.PUSH_COMPACTION_GAP.of());
        }
        if (push.stage().isSweep()) {
            notes.add(StatusCode.PUSH_SWEEPING.of().with("broker", sweep == null ? null : sweep.awaitedBroker()));
        } else if (push.hasFillers()) {
            notes.add(StatusCode.PUSH_AWAITS_SWEEP.of());
        }
        return new PushStatus(
                id,
                lag.describe(log, state(), seen == null ? -1 : seen.startOffset(), confirmed, error(), notes),
                compared,
                log.map(found -> found.view().sizeInBytes()).orElse(-1L),
                complete ? push.index() : -1,
                mayWrite()
                        && writer != null
                        && push.hasFillers()
                        && log.filter(found -> sweep.isReady(found, confirmed, compared))
                                .isPresent());
    }

    /** The mirror that has filled the log stores that with the partition. Its own source has no stale keys. */
    private boolean mayHaveMissedTombstones() {
        SyncedOffsets.Key key = SyncedOffsets.Key.ofCompleteness(id.topicId(), id.partition());
        return context.mirror()
                .upstreamOf(id.topic())
                .filter(source -> Completeness.of(
                                context.mirror().synced().last(source, key).orElse(0))
                        .suspect())
                .isPresent();
    }

    LagMeters.Lag sampleLag() {
        return lag.sample(confirmed);
    }
}
