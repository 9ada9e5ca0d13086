package io.kagami.mirror.move.core;

import io.kagami.protocol.command.Times;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.Users;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The state machine of one {@code kagami move} command. The process can die during any step, and the next command begins again, so every step must be
 * repeatable and nothing here is stored.
 *
 * <p>After {@link Step#PREPARE} the command runs in rounds. Each begins with {@link Step#COPY}, and goes on through the later steps as far as the
 * clusters allow. A step that must wait, or that meets an outage, ends its round. So the copy never stands still, and no step relies on an earlier round's
 * readings.
 *
 * @param end null until the command has a result, which {@link Step#GIVE_UP} can still withdraw
 */
public record MoveState(MoveRequest request, Step step, long pauseMs, Round round, Waits waits, End end) {
    private static final long PAUSE_MS_MIN = 50;
    private static final long PAUSE_MS_MAX = 500;
    private static final long FENCING_MS = 30_000;

    /** Readings of a large move take long, and must leave most of the time to the copy. */
    private static final int PAUSE_PER_ROUND = 4;

    public enum Step {
        /** Checks that the clusters differ, and are those of the directory. */
        IDENTIFY,
        /** Reads where the topics and the applications are, and changes nothing. */
        REPORT,
        /** Ends the copy of some topics, and restores their configs on the target. */
        ABANDON,
        /** Stores the operator's decision to delete the target's copies. */
        ASK_TO_START_OVER,
        /** Plans the topics that the move does not have yet, and stores them if the operator accepts. */
        PLAN,
        /** For a finish, stores the topics that it must copy to the cluster that they have left, if their logs still continue each other. */
        RESUME,
        /** Begins the push of those topics, deletes the copies that start over, and creates ACLs. */
        PREPARE,
        /** Admits new topics, and reads how far the copy is. */
        COPY,
        /** Ends each round of {@code --follow}: looks for late writes and commits, and keeps the figures for the metrics. */
        WATCH,
        /** Shows who uses the source, until the operator asks for the finish. */
        AWAIT_OPERATOR,
        /** Refuses a finish that would lose records or split an application, and looks for producers and groups. */
        AWAIT_APPLICATIONS,
        /** Gives the buffer the last group offsets and configs, while the source's silence passes. */
        DRAIN,
        /** Proves by a fresh reading that the silence has lasted, and that nothing has changed since the drain. */
        PROVE_IDLE,
        /** Compares the rest of the logs, and sets the group offsets and configs on the target. */
        HAND_OVER,
        /** Reads the source again, and looks for records that it has received since a handover. */
        FIND_LATE_RECORDS,
        /** Takes the topics with late records back into the copy. */
        REOPEN,
        /** Sets the offsets of the groups that move by themselves, and reads the source's groups again. */
        MOVE_GROUPS,
        /** Compares the clusters with the receipts, and stores the topics and groups as moved. Only now may their applications switch. */
        CONFIRM,
        /** Before the command fails, returns the reopened topics to their receipts and configs. */
        GIVE_UP,
        END
    }

    /**
     * @param wanted the unfinished topics that the command waits for
     * @param next those that the next step acts on
     * @param remainingMs of the copy, or -1 if it is unknown
     */
    public record Round(long beganMs, List<String> wanted, List<String> next, long remainingMs) {
        private Round on(List<String> topics) {
            return new Round(beganMs, wanted, topics, remainingMs);
        }
    }

    /**
     * What the timeout counts from.
     *
     * @param respondedAtMs when a round last ended without an outage
     * @param applicationsSinceMs when a finish first had only the applications to wait for, or null
     * @param renewed whether late records have started that wait again
     * @param setbacks why the last attempt to finish has failed
     */
    public record Waits(
            boolean finishing,
            long respondedAtMs,
            long caughtUpAtMs,
            Long applicationsSinceMs,
            boolean renewed,
            List<Finding> setbacks) {
        private Waits respondedAt(long nowMs) {
            return new Waits(finishing, nowMs, caughtUpAtMs, applicationsSinceMs, renewed, setbacks);
        }

        private Waits caughtUpAt(long nowMs) {
            return new Waits(finishing, respondedAtMs, nowMs, applicationsSinceMs, renewed, setbacks);
        }

        private Waits renewedAt(long nowMs) {
            return renewed || applicationsSinceMs == null
                    ? this
                    : new Waits(finishing, respondedAtMs, caughtUpAtMs, nowMs, true, setbacks);
        }

        private Waits forFinish() {
            return new Waits(true, respondedAtMs, caughtUpAtMs, applicationsSinceMs, renewed, setbacks);
        }

        private Waits forApplications(long nowMs, List<Finding> failures) {
            return new Waits(
                    finishing,
                    respondedAtMs,
                    caughtUpAtMs,
                    applicationsSinceMs == null ? nowMs : applicationsSinceMs,
                    renewed,
                    failures.isEmpty() ? setbacks : failures);
        }
    }

    /**
     * What {@link Step#COPY} has found.
     *
     * @param active the wanted topics that have neither failed nor been handed over
     * @param hasGroups whether the command answers for groups that move by themselves
     * @param failures of the wanted topics, and of those that the named groups read
     * @param delays why active topics have not caught up
     * @param advancedAtMs when the target last made progress
     */
    public record Copied(
            List<String> wanted,
            List<String> active,
            boolean hasGroups,
            boolean caughtUp,
            List<Finding> failures,
            List<Finding> delays,
            long advancedAtMs,
            long remainingMs) {}

    /**
     * @param delays why stopped groups cannot move by themselves yet
     * @param drained whether the buffer has the present group offsets and configs
     */
    public record Applications(List<Finding> refusals, Users users, List<Finding> delays, boolean drained) {
        public static Applications refused(List<Finding> refusals) {
            return new Applications(refusals, Users.NONE, List.of(), false);
        }
    }

    /** @param idle the topics with late records whose producers have stopped again */
    public record Late(boolean any, List<String> idle) {}

    public enum Reply {
        NONE,
        FINISH,
        /** Nobody is there who could ask for the finish. */
        LEAVE
    }

    public static MoveState begin(MoveRequest request, long nowMs) {
        return new MoveState(
                request,
                Step.IDENTIFY,
                0,
                new Round(nowMs, List.of(), List.of(), -1),
                new Waits(request.finishes(), nowMs, nowMs, null, false, List.of()),
                null);
    }

    public MoveState afterIdentification(Optional<Finding> refusal) {
        if (refusal.isPresent()) {
            return endWith(End.refused(List.of(), List.of(refusal.get())));
        } else if (request.has(Option.STATUS)) {
            return to(Step.REPORT);
        } else if (request.has(Option.ABANDON)) {
            return to(Step.ABANDON);
        }
        return to(request.has(Option.START_OVER) ? Step.ASK_TO_START_OVER : Step.PLAN);
    }

    public MoveState afterAskingToStartOver(Optional<End> refusal) {
        return refusal.map(this::endWith).orElseGet(() -> to(Step.PLAN));
    }

    /** @param ended present after a refusal or a dry run */
    public MoveState afterPlan(Optional<End> ended) {
        return ended.map(this::endWith).orElseGet(() -> to(request.finishes() ? Step.RESUME : Step.PREPARE));
    }

    public MoveState afterResumption(Optional<End> refusal) {
        return refusal.map(this::endWith).orElseGet(() -> to(Step.PREPARE));
    }

    /** @param followed whether another command keeps the copy running, so that one which only changes the rate has done its work */
    public MoveState afterPreparation(boolean followed, long nowMs) {
        if (followed && request.options().isEmpty() && request.settings().bytesPerSecond() != null) {
            return to(Step.REPORT);
        }
        return with(waits.caughtUpAt(nowMs).respondedAt(nowMs)).nextRound(0, nowMs);
    }

    /** @param mayPrompt whether the operator can ask for the finish of the other topics while some have failed */
    public MoveState afterCopy(Copied copied, boolean mayPrompt, long nowMs) {
        MoveState seen = with(new Round(round.beganMs, copied.wanted, copied.active, copied.remainingMs));
        if (request.has(Option.FOLLOW)) {
            return seen.to(Step.WATCH);
        } else if (!copied.caughtUp) {
            return isOverdue(Math.max(copied.advancedAtMs, waits.caughtUpAtMs), nowMs)
                    ? seen.fail(End.failed(stall(copied.failures, copied.delays)))
                    : seen.again(nowMs);
        } else if (!copied.failures.isEmpty() && (waits.finishing || copied.active.isEmpty() || !mayPrompt)) {
            return seen.fail(End.failed(copied.failures));
        } else if (copied.active.isEmpty()) {
            return seen.with(waits.caughtUpAt(nowMs))
                    .to(copied.hasGroups ? Step.AWAIT_APPLICATIONS : Step.FIND_LATE_RECORDS);
        }
        return seen.with(waits.caughtUpAt(nowMs)).to(waits.finishing ? Step.AWAIT_APPLICATIONS : Step.AWAIT_OPERATOR);
    }

    public MoveState afterOperator(Reply reply, Users users, long nowMs) {
        return switch (reply) {
            case NONE -> again(nowMs);
            case FINISH -> with(waits.forFinish()).again(nowMs);
            case LEAVE -> endWith(new End(State.CAUGHT_UP, round.wanted, users, List.of()));
        };
    }

    public MoveState afterApplications(Applications found, long nowMs) {
        if (!found.refusals.isEmpty()) {
            return fail(End.failed(found.refusals));
        } else if (!found.users.isEmpty() || !found.delays.isEmpty()) {
            return keepWaiting(found.users, found.delays, nowMs);
        } else if (round.next.isEmpty()) {
            return with(waits.forApplications(nowMs, List.of())).to(Step.FIND_LATE_RECORDS);
        }
        return with(waits.forApplications(nowMs, List.of())).to(found.drained ? Step.PROVE_IDLE : Step.DRAIN);
    }

    /** The applications may have resumed during the drain, so the next round looks at once. */
    public MoveState afterDrain(List<Finding> failures, long nowMs) {
        MoveState next = keepWaiting(Users.NONE, failures, nowMs);
        return failures.isEmpty() && next.step == Step.COPY ? next.nextRound(0, nowMs) : next;
    }

    /** @param obstacles what the operator must end on the target */
    public MoveState afterProof(boolean idle, List<Finding> obstacles, long nowMs) {
        return idle && obstacles.isEmpty() ? to(Step.HAND_OVER) : keepWaiting(Users.NONE, obstacles, nowMs);
    }

    /** @param lasting those of the failures that only the operator can end */
    public MoveState afterHandover(List<Finding> failures, List<Finding> lasting, long nowMs) {
        if (failures.isEmpty()) {
            return to(Step.FIND_LATE_RECORDS);
        }
        return lasting.isEmpty() ? keepWaiting(Users.NONE, failures, nowMs) : fail(End.failed(lasting));
    }

    /** A topic keeps its receipt and its configs until its forgotten producer has stopped, so it is open only for a moment. */
    public MoveState afterSearch(Late late, long nowMs) {
        if (!late.any) {
            return to(Step.MOVE_GROUPS);
        } else if (!late.idle.isEmpty()) {
            return with(round.on(late.idle)).to(Step.REOPEN);
        }
        MoveState waiting = with(waits.forApplications(nowMs, List.of()));
        return isOverdue(waiting.waits.applicationsSinceMs, nowMs)
                ? waiting.to(Step.MOVE_GROUPS)
                : waiting.again(nowMs);
    }

    /** @param moved false if a group has used either cluster again, which the next round shows */
    public MoveState afterGroups(boolean moved, long nowMs) {
        return moved ? to(Step.CONFIRM) : keepWaiting(Users.NONE, List.of(), nowMs);
    }

    /** @param ended empty if it needs another round */
    public MoveState afterConfirmation(Optional<End> ended, long nowMs) {
        return ended.map(result -> result.state() == State.FAILED ? fail(result) : endWith(result))
                .orElseGet(() -> again(nowMs));
    }

    /** @param any whether a topic is finished again, so that the command may now succeed, or fail for another reason */
    public MoveState afterGivingUp(boolean any, long nowMs) {
        return any ? again(nowMs) : endWith(end);
    }

    /** One broker of a cluster that has responded does not. The steps that only read and store begin again, until Kafka should have fenced it. */
    public Optional<MoveState> afterLostBroker(String reason, long nowMs) {
        return List.of(Step.REPORT, Step.PLAN, Step.RESUME).contains(step)
                        && nowMs - waits.respondedAtMs < Math.min(FENCING_MS, request.timeoutMs())
                ? Optional.of(new MoveState(request, Step.IDENTIFY, PAUSE_MS_MAX, round, waits, null))
                : afterOutage(reason, nowMs);
    }

    /** A cluster or the directory has refused a request. Empty before the rounds. */
    public Optional<MoveState> afterOutage(String reason, long nowMs) {
        if (step.compareTo(Step.COPY) < 0) {
            return Optional.empty();
        }
        return Optional.of(
                isOverdue(waits.respondedAtMs, nowMs) && !request.has(Option.FOLLOW)
                        ? endWith(End.failed(List.of(Code.NO_PROGRESS.of(null, reason))))
                        : nextRound(pauseAfterRound(nowMs), nowMs));
    }

    /** The silences before a handover and after its late records can take the whole timeout, so the first copy of those gets a new one. */
    public MoveState afterReopening(long nowMs) {
        return with(waits.renewedAt(nowMs)).again(nowMs);
    }

    /** Ends the round without an outage. */
    public MoveState again(long nowMs) {
        return with(waits.respondedAt(nowMs)).nextRound(pauseAfterRound(nowMs), nowMs);
    }

    public MoveState endWith(End result) {
        return new MoveState(request, Step.END, 0, round, waits, result);
    }

    /** Whether other commands of the process may run before the next step. */
    public boolean endsTurn() {
        return step == Step.COPY || step == Step.IDENTIFY;
    }

    /** Whether a finish has passed its refusals once, and now waits for a silence. */
    public boolean awaitsApplications() {
        return waits.applicationsSinceMs != null;
    }

    private MoveState keepWaiting(Users users, List<Finding> failures, long nowMs) {
        MoveState waiting = with(waits.forApplications(nowMs, failures));
        if (!isOverdue(waiting.waits.applicationsSinceMs, nowMs)) {
            return waiting.again(nowMs);
        }
        List<Finding> errors = users.isEmpty()
                ? waiting.stall(List.of(), List.of())
                : List.of(Code.SOURCE_IN_USE.of(
                        null, "applications still use the source after " + Times.duration(request.timeoutMs())));
        return waiting.fail(new End(State.FAILED, round.wanted, users, errors));
    }

    private List<Finding> stall(List<Finding> failures, List<Finding> delays) {
        Finding stalled = Code.NO_PROGRESS.of(null, "there was no progress for " + Times.duration(request.timeoutMs()));
        return Stream.of(List.of(stalled), failures, delays, waits.setbacks)
                .flatMap(List::stream)
                .toList();
    }

    private boolean isOverdue(long sinceMs, long nowMs) {
        return nowMs - sinceMs > request.timeoutMs();
    }

    /** The rounds are frequent only when the end of the copy is near. */
    private long pauseAfterRound(long nowMs) {
        boolean endIsKnown = round.remainingMs > 0 || (round.remainingMs == 0 && waits.finishing);
        long wantedMs = Math.max(
                (nowMs - round.beganMs) * PAUSE_PER_ROUND, (endIsKnown ? round.remainingMs : PAUSE_MS_MAX) / 2);
        return Math.clamp(wantedMs, PAUSE_MS_MIN, PAUSE_MS_MAX);
    }

    private MoveState nextRound(long afterMs, long nowMs) {
        Round next = new Round(nowMs + afterMs, List.of(), List.of(), round.remainingMs);
        return new MoveState(request, Step.COPY, afterMs, next, waits, null);
    }

    private MoveState fail(End failure) {
        return new MoveState(request, Step.GIVE_UP, 0, round, waits, failure);
    }

    private MoveState to(Step next) {
        return new MoveState(request, next, 0, round, waits, null);
    }

    private MoveState with(Round changed) {
        return new MoveState(request, step, pauseMs, changed, waits, end);
    }

    private MoveState with(Waits changed) {
        return new MoveState(request, step, pauseMs, round, changed, end);
    }
}
