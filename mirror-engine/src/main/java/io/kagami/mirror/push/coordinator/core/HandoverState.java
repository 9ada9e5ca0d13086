package io.kagami.mirror.push.coordinator.core;

import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.PushStatus;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The state machine of a handover, which takes all its topics from PUSHING through CLOSED and RESTORING to HANDED_OVER, or back. Each round
 * begins at the stored stage, so a successor can continue.
 *
 * @param topics as the round has seen them; a change of their stage names that index, and so fails if anything has changed since
 * @param closing whether a change to a read-only stage may have been proposed
 * @param committed whether the target has the group offsets
 * @param causes why the handover is reverted; empty otherwise
 */
public record HandoverState(
        Step step,
        List<PushedTopic> topics,
        Progress progress,
        boolean closing,
        boolean committed,
        Notice waitingFor,
        List<Notice> causes) {
    /** The decided topics get this long for each one that is mirrored again. */
    private static final long FINISH_MS = MirrorOperation.IDLE_MS_MAX / 2;

    public enum Step {
        /** Reads the stored stages and the leaders' statuses. */
        OBSERVE,
        /** Makes the topics read-only. */
        CLOSE,
        /** Commits the group offsets on the target. */
        COMMIT,
        /** Stores that the logs are equal and the offsets are committed. */
        SEAL,
        /** Gives the target's topics their final configs, and checks their end offsets. */
        RESTORE,
        /** Stores that the topics belong to the target. */
        DECIDE,
        /** Makes the topics writable. The record also fences a proposal with an unknown outcome. */
        REVERT,
        /** Waits until the decided topics are mirrored again. */
        FINISH,
        END
    }

    /**
     * @param goals how far each partition is compared before the topics are closed
     * @param left the offsets that were left to compare, or at the end the topics that were left to finish, when the deadline was last extended
     */
    public record Progress(long timeoutMs, long deadlineMs, Map<MirrorPartition, Long> goals, long left) {
        private Progress after(Map<MirrorPartition, Long> nextGoals, long nowLeft, long extendedMs) {
            return new Progress(
                    timeoutMs, nowLeft < left ? extendedMs : deadlineMs, nextGoals, Math.min(left, nowLeft));
        }
    }

    /** @param refusal of another topic of the command, which cancels the handover of these */
    public static HandoverState begin(List<PushedTopic> topics, Optional<Notice> refusal, long timeoutMs, long nowMs) {
        HandoverState first = new HandoverState(
                Step.OBSERVE,
                topics,
                new Progress(timeoutMs, nowMs + timeoutMs, Map.of(), Long.MAX_VALUE),
                topics.stream().anyMatch(topic -> topic.push().stage().isReadOnly()),
                false,
                StatusCode.HANDOVER_NO_STATUS.of(),
                List.of());
        return refusal.map(cause -> first.revert(List.of(cause))).orElse(first);
    }

    /** The command's claim keeps any other from ending these pushes, so one that is gone has been finished. */
    public static boolean isDecided(List<PushedTopic> topics) {
        return topics.stream().allMatch(topic -> topic.push().stage() == Stage.HANDED_OVER);
    }

    /** Whether the target's log still has all that was compared. It may grow once the handover is decided, because its producers can start. */
    public static boolean isIntact(long comparedEnd, long targetEnd, boolean decided) {
        return decided ? targetEnd >= comparedEnd : targetEnd == comparedEnd;
    }

    /** The stage of the topic that is the least advanced. */
    public static Stage stageOf(List<PushedTopic> topics) {
        return topics.stream()
                .map(topic -> topic.push().stage())
                .min(Comparator.naturalOrder())
                .orElse(Stage.HANDED_OVER);
    }

    private HandoverState to(Step next, Notice reason) {
        return new HandoverState(next, topics, progress, closing || next == Step.CLOSE, committed, reason, causes);
    }

    private HandoverState with(List<PushedTopic> seen, Progress next, boolean nowCommitted) {
        return new HandoverState(step, seen, next, closing, nowCommitted, waitingFor, causes);
    }

    /**
     * @param statuses are not needed from RESTORING on
     * @param reason what keeps the logs from being equal
     */
    public HandoverState afterObservation(
            List<PushedTopic> seen, List<PushStatus> statuses, Notice reason, long nowMs) {
        return switch (stageOf(seen)) {
            case HANDED_OVER -> finish(List.of(), nowMs);
            case RESTORING -> with(seen, progress, committed).to(committed ? Step.RESTORE : Step.COMMIT, waitingFor);
            case CLOSED -> afterClosed(seen, statuses, reason);
            default -> afterComparison(seen, statuses, reason, nowMs);
        };
    }

    /** While the topics are writable, the timeout counts from the last progress. */
    private HandoverState afterComparison(
            List<PushedTopic> seen, List<PushStatus> statuses, Notice reason, long nowMs) {
        if (seen.stream()
                        .anyMatch(topic -> topic.push().hasFillers()
                                || topic.push().stage().isSweep())
                || !statuses.stream()
                        .allMatch(status -> status.description().state().equals(PushState.PUSHING.name()))) {
            return with(seen, progress, false).to(Step.OBSERVE, reason);
        }
        Map<MirrorPartition, Long> goals = new HashMap<>(progress.goals);
        long left = 0;
        for (PushStatus status : statuses) {
            goals.putIfAbsent(status.id(), status.description().sourceOffset());
            left += Math.max(0, goals.get(status.id()) - status.comparedOffset());
        }
        return with(seen, progress.after(goals, left, nowMs + progress.timeoutMs), false)
                .to(left == 0 ? Step.CLOSE : Step.OBSERVE, reason);
    }

    private HandoverState afterClosed(List<PushedTopic> seen, List<PushStatus> statuses, Notice reason) {
        Map<String, Long> indexes = seen.stream()
                .collect(Collectors.toMap(
                        PushedTopic::name, topic -> topic.push().index()));
        boolean complete = statuses.stream()
                .allMatch(status ->
                        status.finalAtIndex() == indexes.get(status.id().topic()));
        return with(seen, progress, committed)
                .to(complete ? Step.COMMIT : Step.OBSERVE, complete ? waitingFor : reason);
    }

    /** @param obstacles the groups that could not be committed; none if the command has {@code --force} */
    public HandoverState afterCommit(List<Notice> obstacles) {
        if (!obstacles.isEmpty()) {
            return with(topics, progress, false).to(Step.OBSERVE, obstacles.get(0));
        }
        return with(topics, progress, true)
                .to(
                        stageOf(topics) == Stage.CLOSED ? Step.SEAL : Step.OBSERVE,
                        StatusCode.WAITING.of("reason", "the target's configs are being restored"));
    }

    public HandoverState afterRestore() {
        return to(Step.DECIDE, waitingFor);
    }

    /** The stage of CLOSE, SEAL or DECIDE is stored. */
    public HandoverState afterChange() {
        return to(Step.OBSERVE, waitingFor);
    }

    /** A step has failed for a reason that may pass. */
    public HandoverState afterFailure(String reason) {
        return step == Step.REVERT
                ? to(Step.REVERT, StatusCode.HANDOVER_REOPENING.of("reason", reason))
                : to(Step.OBSERVE, StatusCode.HANDOVER_RETRYING.of("reason", reason));
    }

    public HandoverState cancel(Notice cause) {
        return revert(List.of(StatusCode.HANDOVER_CANCELLED.of(), cause));
    }

    private HandoverState revert(List<Notice> why) {
        return new HandoverState(Step.REVERT, topics, progress, closing, committed, waitingFor, why);
    }

    /** @param decided whether an earlier proposal has decided the handover first, in which case that stands */
    public HandoverState afterRevert(boolean decided, long nowMs) {
        return finish(decided ? List.of() : causes, nowMs);
    }

    private HandoverState finish(List<Notice> why, long nowMs) {
        Progress none = new Progress(progress.timeoutMs, nowMs + FINISH_MS, Map.of(), Long.MAX_VALUE);
        return new HandoverState(Step.FINISH, topics, none, closing, committed, waitingFor, why);
    }

    /** Waits for as long as topics keep finishing. */
    public HandoverState afterFinishing(int unfinished, long nowMs) {
        Progress next = progress.after(Map.of(), unfinished, nowMs + FINISH_MS);
        return with(topics, next, committed)
                .to(unfinished == 0 || nowMs >= next.deadlineMs ? Step.END : Step.FINISH, waitingFor);
    }

    /** Whether a failure, a pause or the timeout can still revert the handover. */
    public boolean isOpen() {
        return step != Step.REVERT && step != Step.FINISH && step != Step.END;
    }

    /**
     * What replaces the running step, which can wait for the target for longer than the timeout.
     *
     * @param commandTimeoutMs is reported; a resumed handover has less
     */
    public Optional<HandoverState> interruption(List<PushedTopic> seen, long commandTimeoutMs, long nowMs) {
        if (!isOpen()) {
            return Optional.empty();
        } else if (isDecided(seen)) {
            return Optional.of(finish(List.of(), nowMs));
        }
        return seen.stream()
                .flatMap(topic -> topic.push().failureOf(topic.name()).stream())
                .findFirst()
                .or(() -> seen.stream().anyMatch(topic -> topic.push().paused())
                        ? Optional.of(StatusCode.TOPIC_PAUSED.of())
                        : Optional.empty())
                .map(this::cancel)
                .or(() -> nowMs >= progress.deadlineMs
                        ? Optional.of(revert(
                                List.of(StatusCode.NOT_HANDED_OVER.of("seconds", commandTimeoutMs / 1000), waitingFor)))
                        : Optional.empty());
    }
}
