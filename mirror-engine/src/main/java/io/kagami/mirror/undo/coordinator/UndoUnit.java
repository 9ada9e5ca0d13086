package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.Runner;
import io.kagami.mirror.operation.Steps;
import io.kagami.mirror.undo.coordinator.UndoProgress.Phase;
import io.kagami.mirror.undo.coordinator.core.UnitState;
import io.kagami.mirror.undo.coordinator.core.UnitState.Step;
import io.kagami.mirror.undo.core.UndoPlan.Stage;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Runs the steps of one {@link UnitState}. The end of the command does not cancel a step, because its plans and pins would be removed under it. Each wait and
 * each new {@link Phase} checks for that instead. Used on the mirror's loop only.
 */
final class UndoUnit implements Steps<UnitState> {
    private static final long POLL_MS = 500;

    private final UnitTopics topics;
    private final UndoProgress progress;
    private final UnitWaits waits;
    private final UnitStop stop;
    private final UnitPush push;

    /** Each attempt has its own, because the writes of the last one are no application's. */
    private ApplicationWatch applications;

    UndoUnit(UndoContext context, Operation operation, UndoReview review, UndoNotes notes, List<String> names) {
        this.topics = new UnitTopics(context, names);
        this.progress = new UndoProgress(context.mirror(), operation, names);
        UndoCommands commands = new UndoCommands(context, operation, progress);
        this.waits = new UnitWaits(context, operation, progress, names.getFirst());
        this.stop = new UnitStop(topics, commands, review, notes);
        this.push = new UnitPush(topics, commands, notes);
        this.applications = new ApplicationWatch(context);
    }

    UndoProgress progress() {
        return progress;
    }

    /** Never fails; the last state has the failure. */
    CompletableFuture<UnitState> start() {
        return new Runner<>(topics.context().mirror().executor(), this, UnitState.FIRST).start();
    }

    @Override
    public boolean isFinal(UnitState state) {
        return state.step() == Step.END;
    }

    @Override
    public long pauseMs(UnitState state) {
        return state.pauses() ? POLL_MS : 0;
    }

    @Override
    public CompletionStage<UnitState> run(UnitState state, BooleanSupplier current) {
        if (state.waiting().isEmpty() || state.step() == Step.PUSH) {
            phaseOf(state.step()).ifPresent(progress::begin);
        }
        return switch (state.step()) {
            case AWAIT_APPLICATIONS -> stop.findObstacle(applications).thenApply(found -> waits.after(state, found));
            case SYNC -> stop.sync().thenApply(synced -> state.next());
            case REVIEW -> stop.review().thenApply(state::afterReview);
            case REINSTATE -> stop.reinstate().thenApply(reinstated -> state.next());
            case STORE_PLANS -> stop.storePlans().thenApply(stored -> state.next());
            case STOP -> stop.stop().thenApply(stopped -> state.next());
            case AWAIT_STOP ->
                stop.findRewrites()
                        .thenApply(found -> waits.after(
                                state,
                                found,
                                () -> state.afterStop(
                                        !topics.in(Stage.ABANDONED).isEmpty())));
            case GIVE_UP -> stop.giveUp().thenApply(restored -> state.afterGivingUp());
            case PREPARE -> stop.prepare().thenApply(prepared -> state.next());
            case RESUME_PUSHES -> push.resume().thenApply(resumed -> state.next());
            case AWAIT_SOURCE -> push.findUsers(applications).thenApply(found -> waits.after(state, found));
            case APPEND -> push.append().thenApply(appended -> state.next());
            case PUSH -> push.begin().thenApply(found -> waits.after(state, found));
            case AWAIT_PUSH -> push.findBacklog().thenApply(found -> waits.after(state, found));
            case CHECK_CONFIGS -> push.requireOwnConfigs().thenApply(intact -> state.next());
            case HAND_OVER -> push.handOver().thenApply(handedOver -> state.next());
            case CHECK_RESTART -> {
                applications = new ApplicationWatch(topics.context());
                yield push.requireOwnConfigs().thenApply(intact -> state.afterRestartCheck());
            }
            case END -> throw new IllegalStateException("The undo of the unit has ended");
        };
    }

    @Override
    public Optional<UnitState> onFailure(UnitState state, Throwable failure) {
        return Optional.of(state.afterFailure(failure, topics.hasDiverged()));
    }

    /** What the operator sees from this step on. A step that no topic needs does not turn that back. */
    private Optional<Phase> phaseOf(Step step) {
        return switch (step) {
            case AWAIT_APPLICATIONS -> Optional.of(stop.isNeeded() ? Phase.WAIT : progress.phase());
            case REINSTATE, STORE_PLANS -> Optional.of(stop.isNeeded() ? Phase.STOP : progress.phase());
            case AWAIT_SOURCE -> Optional.of(topics.unpushed().isEmpty() ? Phase.PUSH : Phase.APPEND);
            case PUSH -> Optional.of(Phase.PUSH);
            case HAND_OVER -> Optional.of(Phase.HANDOVER);
            default -> Optional.empty();
        };
    }
}
