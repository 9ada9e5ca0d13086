package io.kagami.mirror.move;

import io.kagami.mirror.move.core.MoveState;
import io.kagami.mirror.move.core.MoveState.Step;
import io.kagami.mirror.operation.Steps;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.move.Finding;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** Takes the steps of one {@link MoveState}. Each waits for its responses, so the loop must be the move's own. */
final class MoveRun implements Steps<MoveState> {
    private final MoveContext move;
    private final SourceReader source;
    private final Acceptance acceptance;
    private final Copy copy;
    private final Finish finish;
    private final LateRecords late;
    private final Confirmation confirmation;
    private final Watch watch;

    MoveRun(MoveContext move) {
        this.source = new SourceReader(move.source(), move.stored()::movesByItself);
        this.move = move;
        this.acceptance = new Acceptance(move, source);
        this.late = new LateRecords(move, source);
        this.copy = new Copy(move, source, late);
        this.finish = new Finish(move, source);
        this.confirmation = new Confirmation(move, source, new CopyBackCheck(move, source));
        this.watch = new Watch(move, source, copy);
    }

    @Override
    public boolean isFinal(MoveState state) {
        return state.step() == Step.END;
    }

    @Override
    public long pauseMs(MoveState state) {
        return state.pauseMs();
    }

    @Override
    public CompletionStage<MoveState> run(MoveState state, BooleanSupplier current) {
        move.turn().take();
        return CompletableFuture.completedFuture(endingTurn(take(state)));
    }

    private MoveState endingTurn(MoveState next) {
        if (next.endsTurn()) {
            move.turn().close();
        }
        return next;
    }

    private MoveState take(MoveState state) {
        List<String> wanted = state.round().wanted();
        List<String> topics = state.round().next();
        return switch (state.step()) {
            case IDENTIFY -> state.afterIdentification(acceptance.identify());
            case REPORT -> state.endWith(new Status(move, source).report());
            case ABANDON -> state.endWith(new Abandonment(move).run());
            case ASK_TO_START_OVER -> state.afterAskingToStartOver(new StartOver(move).ask());
            case PLAN -> state.afterPlan(acceptance.plan());
            case RESUME -> state.afterResumption(acceptance.resume());
            case PREPARE -> {
                copy.prepare();
                yield state.afterPreparation(move.process().isFollowed(), Pauses.nowMs());
            }
            case COPY ->
                copy.read(state.awaitsApplications(), finish.choice()::neededTopics, finish.choice()::isNeeded)
                        .map(copied -> state.afterCopy(copied, move.view().mayPrompt(), Pauses.nowMs()))
                        .orElseGet(() -> state.again(Pauses.nowMs()));
            case WATCH -> {
                watch.run();
                yield state.again(Pauses.nowMs());
            }
            case AWAIT_OPERATOR -> state.afterOperator(finish.askOperator(), finish.showUsers(wanted), Pauses.nowMs());
            case AWAIT_APPLICATIONS ->
                state.afterApplications(
                        finish.findApplications(wanted, topics, !state.awaitsApplications()), Pauses.nowMs());
            case DRAIN -> state.afterDrain(finish.drain(topics), Pauses.nowMs());
            case PROVE_IDLE -> proveIdle(state, topics);
            case HAND_OVER -> handOver(state, topics);
            case FIND_LATE_RECORDS ->
                state.afterSearch(late.search(wanted, state.waits().finishing(), finish.handedOver()), Pauses.nowMs());
            case REOPEN -> {
                late.reopen(topics);
                yield state.afterReopening(Pauses.nowMs());
            }
            case MOVE_GROUPS -> state.afterGroups(finish.moveGroups(wanted), Pauses.nowMs());
            case CONFIRM ->
                state.afterConfirmation(
                        confirmation.conclude(
                                wanted,
                                finish.movedGroups(),
                                !finish.handedOver().isEmpty()),
                        Pauses.nowMs());
            case GIVE_UP ->
                state.afterGivingUp(late.giveUpAll(state.end().errors().getFirst()), Pauses.nowMs());
            case END -> throw new IllegalStateException("The move has ended");
        };
    }

    private MoveState proveIdle(MoveState state, List<String> topics) {
        if (!finish.isIdle(topics)) {
            return state.afterProof(false, List.of(), Pauses.nowMs());
        }
        List<Finding> members = finish.membersOnTarget();
        return state.afterProof(members.isEmpty() && finish.isStillIdle(topics), members, Pauses.nowMs());
    }

    private MoveState handOver(MoveState state, List<String> topics) {
        List<Finding> failures = finish.handOver(topics);
        return state.afterHandover(
                failures, failures.stream().filter(Findings::isLasting).toList(), Pauses.nowMs());
    }

    @Override
    public Optional<MoveState> onFailure(MoveState state, Throwable failure) {
        if (!(failure instanceof Refused) || move.process().isClosed()) {
            return Optional.empty();
        }
        // For a new move, an unreachable broker more likely has a wrong advertised listener.
        boolean lostBroker = failure.getCause() instanceof ConnectionClosed
                && move.stored().forward().route() != null;
        Optional<MoveState> next = lostBroker
                ? state.afterLostBroker(failure.getMessage(), Pauses.nowMs())
                : state.afterOutage(failure.getMessage(), Pauses.nowMs());
        next.ifPresent(retry -> move.view().retrying(failure.getMessage()));
        return next.map(this::endingTurn);
    }
}
