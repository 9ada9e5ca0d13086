package io.kagami.mirror.runtime.leader;

import io.kagami.mirror.Failpoint;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.align.Alignment;
import io.kagami.mirror.copy.align.AlignmentOwner;
import io.kagami.mirror.copy.align.PartitionAlignment;
import io.kagami.mirror.copy.fetch.FetchPipeline;
import io.kagami.mirror.copy.fetch.PartitionFetch;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.core.Decision;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Effect;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.core.copy.Stall;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.failover.leader.StopMeasurement;
import io.kagami.mirror.failover.leader.StopRunner;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.peer.LeaderEvents;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.FetchStatus;
import io.kagami.mirror.status.LogStatus;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StopReport;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.kafka.common.Uuid;

/** Runs one partition: passes its events to {@link Lifecycle}, and starts the action of each new state. Used on the mirror's loop only. */
final class PartitionLifecycle implements LedPartition, AlignmentOwner, StateWriter.Listener {
    private static final long LOCAL_WAIT_MS = 200;
    private static final long RELEASE_RETRY_MS = 1000;
    private static final long REARM_MAX_MS = 5000;

    /**
     * What all partitions of a mirror use.
     *
     * @param actions yields action numbers, which are unique even if a partition is removed and added again
     * @param released receives the topic of each partition that becomes writable
     */
    record Shared(
            SourceCluster source,
            FetchPipeline fetchers,
            Alignment alignment,
            StopRunner stops,
            LagMonitor lag,
            LeaderEvents events,
            StateChangeLog log,
            LongSupplier actions,
            Consumer<String> released) {}

    private final LeaderContext mirror;
    private final Shared shared;
    private final MirrorPartition id;
    private final int electedEpoch;
    private final StateWriter states;
    private final PartitionFetch fetch;
    private final PartitionAlignment alignment;
    private final EpochBump epoch;
    private final StopMeasurement beforeStop;

    /** The desired state at the last evaluation; null before the first. */
    private Desired evaluatedFor;

    private boolean recopying;
    /** Metadata index of the last desired-state record that was handled. */
    private long evaluatedIndex;

    private long action;
    private MirrorExecutor.Cancel retry = () -> {};
    /** Whether a pause or a stop waits for writes in flight. */
    private boolean quiescing;

    /** The effect of the current action that waits for the take-over of a frozen cluster, or null. */
    private Effect deferred;

    private boolean writable;
    private String note;

    /** @param stored null for a new partition */
    PartitionLifecycle(
            LeaderContext mirror,
            Shared shared,
            MirrorPartition id,
            int electedEpoch,
            Uuid sourceTopicId,
            PartitionState stored) {
        this.mirror = mirror;
        this.shared = shared;
        this.id = id;
        this.electedEpoch = electedEpoch;
        this.states = new StateWriter(mirror, id, stored, shared.log(), this);
        this.fetch = shared.fetchers().add(id, sourceTopicId, this);
        this.alignment = new PartitionAlignment(fetch, this);
        this.epoch = new EpochBump(mirror, shared.source(), this);
        this.beforeStop = new StopMeasurement(mirror, shared.source(), fetch);
    }

    @Override
    public MirrorPartition id() {
        return id;
    }

    @Override
    public int electedEpoch() {
        return electedEpoch;
    }

    @Override
    public PartitionFetch fetch() {
        return fetch;
    }

    @Override
    public PartitionAlignment alignment() {
        return alignment;
    }

    @Override
    public PartitionState state() {
        return states.state();
    }

    @Override
    public Phase phase() {
        return fetch.phase();
    }

    Phase reportedPhase() {
        return states.reportedPhase();
    }

    @Override
    public long action() {
        return action;
    }

    @Override
    public void note(String text) {
        note = text;
    }

    boolean isWritable() {
        return writable;
    }

    StopReport.Before beforeStop() {
        return beforeStop.result();
    }

    /** Acts on the topic's desired state, if that has changed or was requested again. */
    void reconcile(LocalTopic topic) {
        shared.fetchers().identify(fetch, topic.sourceTopicId());
        boolean newRequest = evaluatedIndex != topic.desiredIndex();
        evaluatedIndex = topic.desiredIndex();
        recopying = topic.role().refill() == Refill.RECOPY || topic.role().refill() == Refill.COPY_BACK;
        shared.lag().wake(this);
        if (evaluatedFor != topic.role().desired()
                || (newRequest && topic.role().isStopped())) {
            evaluate();
        } else if (newRequest) {
            applyRecoverRequest();
        }
    }

    /** Stores that a recopy has caught up, once it has. */
    void checkRecopy() {
        if (recopying
                && phase() == Phase.MIRRORING
                && !Lifecycle.isRecopied(state())
                && fetch.caughtUpAtMs() >= 0
                && !states.isProposing()) {
            states.submit(Lifecycle::onRecopied);
        }
    }

    void reloadState() {
        states.reload();
    }

    /** Null if the topic was deleted or has left the mirror. */
    private Desired desired() {
        return mirror.cluster()
                .topic(id.topic())
                .filter(topic ->
                        topic.topicId().equals(id.topicId()) && mirror.name().equals(topic.mirror()))
                .map(topic -> topic.role().desired())
                .orElse(null);
    }

    private void evaluate() {
        Desired wanted = desired();
        if (wanted == null) {
            return;
        }
        evaluatedFor = wanted;
        // A new partition of the mirror must still get its offset gap, and its groups the offsets of the cut.
        boolean needsSteps = mirror.cluster()
                .topic(id.topic())
                .map(topic -> topic.role().lastStop())
                .filter(stop -> stop.hasOffsetGap() || stop.isConsistent())
                .isPresent();
        // A partition that a client has added to a stopped topic has nothing to stop. An offline log may hold records.
        boolean empty = mirror.leadership().released(id)
                || (!needsSteps
                        && mirror.local()
                                .position(id)
                                .map(log -> log.startOffset() == log.endOffset())
                                .orElse(false));
        long rearmMs = RetryPolicy.backoffMs(
                state() == null ? 1 : Math.max(1, state().retryAttempt()),
                mirror.options().retry().initialMs(),
                REARM_MAX_MS,
                mirror.executor().jitter());
        if (wanted == Desired.STOPPED && mirror.pushes().retained().pending(id).isPresent()) {
            // The stop follows a handover that this partition has not acted on. It must still run, to restore the
            // records.
            states.submit(state -> state == null || state.phase() == Phase.STOPPED
                    ? Lifecycle.onDesired(state, Desired.MIRRORING, empty, rearmMs)
                    : new Decision.Step(state, List.of()));
        }
        states.submit(state -> Lifecycle.onDesired(state, wanted, empty, rearmMs));
        applyRecoverRequest();
    }

    /** Has no effect if the partition has already applied the request. */
    private void applyRecoverRequest() {
        mirror.cluster()
                .topic(id.topic())
                .filter(topic -> topic.role().trigger() == Trigger.RECOVER)
                .ifPresent(topic -> {
                    boolean recopy = topic.role().permits(Permit.RECOPY);
                    states.submit(state -> desired() == Desired.MIRRORING
                            ? Lifecycle.onRecoverRequest(state, topic.desiredIndex(), recopy)
                            : new Decision.Illegal("a pause or a stop replaced the recover request"));
                });
    }

    @Override
    public void entered(PartitionState before, List<Effect> effects) {
        Phase phase = phase();
        shared.lag().wake(this);
        if (before == null || before.phase() != phase) {
            note = null;
            if (phase == Phase.MIRRORING) {
                shared.events().mirroringStarted();
            } else if (phase == Phase.STOPPING) {
                beforeStop.onStopping(before);
            }
        }
        if (phase == Phase.STOPPED) {
            Failpoint.reached("stop:stopped");
        }
        run(effects);
        boolean resting = phase == Phase.PAUSED || phase == Phase.STOPPED;
        if (resting && desired() != Desired.valueOf(phase.name())) {
            // The desired state changed during the transition.
            evaluate();
        }
    }

    @Override
    public void stayed(List<Effect> effects) {
        run(effects);
    }

    @Override
    public void replaced() {
        quiescing = false;
        cancelAction();
        shared.fetchers().stop(fetch);
        evaluate();
    }

    private void cancelAction() {
        // Tenures tell the actions of different leaders apart.
        action = ((long) electedEpoch << Integer.SIZE) + shared.actions().getAsLong();
        writable = false;
        retry.cancel();
        deferred = null;
    }

    private void run(List<Effect> effects) {
        if (!effects.isEmpty()) {
            cancelAction();
        }
        effects.forEach(this::run);
    }

    private void run(Effect effect) {
        boolean needsSource =
                effect instanceof Effect.Align || effect instanceof Effect.Converge || effect instanceof Effect.Fetch;
        if (needsSource && mirror.isFrozen()) {
            deferred = effect;
        } else if (needsSource && shared.source().isWrongCluster()) {
            failed(Failure.permanent(shared.source().wrongCluster()));
        } else if (effect instanceof Effect.Align) {
            shared.alignment().align(alignment);
        } else if (effect instanceof Effect.Converge) {
            shared.alignment().converge(alignment);
        } else if (effect instanceof Effect.RaiseEpoch) {
            epoch.fence();
        } else if (effect instanceof Effect.Fetch) {
            shared.fetchers().start(fetch);
            new CopyBackWatch(mirror, shared.source(), this, action).poll();
        } else if (effect instanceof Effect.StopFetch) {
            shared.fetchers().stop(fetch);
        } else if (effect instanceof Effect.Quiesce) {
            quiesce();
        } else if (effect instanceof Effect.HandOver) {
            handOver();
        } else if (effect instanceof Effect.Release) {
            release(action);
        } else if (effect instanceof Effect.RetryAfter after) {
            retry = mirror.executor().after(after.delayMs(), this::retryDue);
        } else {
            throw new AssertionError(effect);
        }
    }

    void onTakeOver() {
        if (deferred != null) {
            run(List.of(deferred));
        }
    }

    private void quiesce() {
        if (phase() == Phase.STOPPING) {
            beforeStop.measure(shared.lag().polledEnd(this));
        }
        shared.fetchers().stop(fetch);
        quiescing = true;
        if (!fetch.isWriting()) {
            writesFinished();
        }
    }

    private void handOver() {
        if (mirror.leadership().released(id)) {
            states.submit(Lifecycle::onAlreadyWritable);
        } else {
            mirror.whenDone(shared.stops().run(this, this::status), writable -> states.submit(Lifecycle::onHandedOver));
        }
    }

    void onEpochRaised() {
        states.submit(Lifecycle::onEpochRaised);
    }

    private void retryDue() {
        Desired wanted = desired();
        if (wanted == Desired.MIRRORING && mirror.local().position(id).isEmpty()) {
            // The partition stays FAILED, with its error, until the log is online.
            retry = mirror.executor().after(LOCAL_WAIT_MS, this::retryDue);
        } else if (wanted != null) {
            evaluatedFor = wanted;
            states.submit(state -> Lifecycle.onRetryDue(state, wanted));
        }
    }

    private void release(long releasing) {
        if (action != releasing) {
            return;
        }
        shared.fetchers().stop(fetch);
        // The state that is being stored may be that of a new start.
        if (mirror.local().position(id).isEmpty() || states.isProposing()) {
            mirror.executor().after(LOCAL_WAIT_MS, () -> release(releasing));
            return;
        }
        mirror.onLoop(
                mirror.local().closeMirror(id, true),
                done -> {
                    if (action == releasing) {
                        writable = true;
                        Failpoint.reached("stop:released");
                        shared.released().accept(id.topic());
                    }
                },
                failure -> {
                    note = "the partition could not be made writable: " + Texts.reason(failure);
                    mirror.executor().after(RELEASE_RETRY_MS, () -> release(releasing));
                });
    }

    @Override
    public void failed(Failure failure) {
        shared.fetchers().detach(fetch);
        double jitter = mirror.executor().jitter();
        Failure adapted = failure.withCause(mirror.config().prefix().adapt(failure.cause()));
        states.submit(
                state -> Lifecycle.onFailure(state, adapted, mirror.options().retry(), jitter));
    }

    @Override
    public void epochTooLow() {
        shared.fetchers().detach(fetch);
        states.submit(Lifecycle::onEpochTooLow);
    }

    @Override
    public void raiseEpoch(int target) {
        epoch.raiseInBackground(target);
    }

    @Override
    public void fetchChanged() {
        shared.lag().wake(this);
    }

    @Override
    public void appended() {
        note = null;
        if (phase() == Phase.MIRRORING && state().retryAttempt() != 0) {
            states.submit(Lifecycle::onProgress);
        }
    }

    @Override
    public void outOfRange() {
        shared.fetchers().detach(fetch);
        // An append in flight attaches the partition again, which repeats the fetch.
        if (!fetch.isWriting()) {
            shared.alignment().outOfRange(alignment);
        }
    }

    @Override
    public void sourceLeaderChanged() {
        shared.alignment().newLeader(alignment);
    }

    @Override
    public void diverged(int sourceEpoch, long sourceEnd) {
        shared.fetchers().detach(fetch);
        shared.alignment().diverged(alignment, sourceEpoch, sourceEnd);
    }

    @Override
    public void topicUnknown() {
        shared.events().topicUnknown(id.topic());
    }

    @Override
    public void writesFinished() {
        if (quiescing) {
            quiescing = false;
            states.submit(Lifecycle::onQuiet);
        }
    }

    @Override
    public void aligned(boolean epochTooLow) {
        long aligning = action;
        states.submit(state -> action == aligning
                ? Lifecycle.onAligned(state, epochTooLow)
                : new Decision.Illegal("the alignment was superseded while its result was queued"));
    }

    @Override
    public void resumeFetching() {
        shared.fetchers().attach(fetch);
    }

    @Override
    public void followUnclean() {
        states.submit(Lifecycle::onDiverged);
    }

    @Override
    public void converged() {
        states.submit(Lifecycle::onConverged);
    }

    PartitionStatus status() {
        Optional<Position> log = mirror.local().position(id);
        FetchStatus progress = fetch.status(shared.lag().polledEnd(this));
        Optional<Stall> stall = shared.lag().stall(this).filter(reason -> progress.lag() != 0);
        return new PartitionStatus(
                id,
                state(),
                states.reported(),
                action,
                states.isProposing() ? null : evaluatedFor,
                writable,
                log,
                mirror.local().openTransaction(id),
                progress,
                stall.map(Stall::notice),
                note != null ? note : states.writeError().map(Notice::text).orElse(null),
                details(log.isPresent(), stall));
    }

    LogStatus logStatus() {
        return new LogStatus(
                id,
                state() != null && state().phase() == Phase.MIRRORING,
                mirror.local().position(id));
    }

    private List<Notice> details(boolean online, Optional<Stall> stall) {
        List<Notice> details = new ArrayList<>();

        states.writeError().ifPresent(details::add);
        if (reportedPhase() == Phase.MIRRORING && !online) {
            details.add(StatusCode.NOT_MIRRORING.of());
        }
        if (reportedPhase() == Phase.MIRRORING && mirror.cluster().lacksSpace(id)) {
            details.add(StatusCode.NO_SPACE.of());
        } else if (reportedPhase() == Phase.MIRRORING && mirror.cluster().awaitsUpload(id)) {
            details.add(StatusCode.OFFLOAD_BEHIND.of());
        }
        stall.filter(reason -> reason != Stall.FAILED).ifPresent(reason -> details.add(reason.notice()));
        alignment.retentionGap().ifPresent(details::add);
        if (note != null) {
            details.add(StatusCode.WAITING.of("reason", note));
        }
        details.addAll(fetch.warnings());
        return details;
    }

    /** Abandons the current action. The next leader resumes it from the stored state. */
    void close() {
        cancelAction();
        states.close();
    }
}
