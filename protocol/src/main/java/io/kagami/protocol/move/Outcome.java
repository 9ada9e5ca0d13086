package io.kagami.protocol.move;

import io.kagami.protocol.ledger.Receipt;
import java.util.List;

/**
 * How a command has ended.
 *
 * @param route null if the command has failed before it could begin or continue the copy
 * @param topics those that the state applies to
 * @param unfinished the move's other topics that are still being copied
 * @param switched all that have finished
 * @param plan null unless the command has made one
 * @param receipts of the topics that have moved, also if the command has failed for others
 * @param groups those that have moved by themselves
 * @param staying the groups of finished topics that keep reading the other cluster
 * @param status null unless the state is {@link State#STATUS}
 */
public record Outcome(
        State state,
        Route route,
        List<String> topics,
        List<String> unfinished,
        List<String> switched,
        PlanSummary plan,
        List<Receipt> receipts,
        List<String> groups,
        List<String> staying,
        MoveStatus status,
        Users users,
        List<Finding> errors,
        List<Finding> warnings) {
    public enum State {
        PLANNED,
        /** The errors are the problems that the move has. */
        STATUS,
        /** Nothing was written to the target. */
        REFUSED,
        /** The applications must not start on the target yet. */
        CAUGHT_UP,
        FINISHED,
        ABANDONED,
        FAILED
    }

    /** Whether each error is about a topic that has a receipt from an earlier command, so that its applications may run on the target. */
    public boolean concernsOnlySwitched() {
        return errors.stream().allMatch(error -> error.topic() != null && switched.contains(error.topic()));
    }

    public static Outcome error(String text) {
        return new Outcome(
                State.FAILED,
                null,
                List.of(),
                List.of(),
                List.of(),
                null,
                List.of(),
                List.of(),
                List.of(),
                null,
                Users.NONE,
                List.of(Finding.Code.ERROR.of(null, text)),
                List.of());
    }
}
