package io.kagami.mirror.undo.coordinator.core;

import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;
import java.util.Set;

/**
 * The state machine of one undo command, which reviews its topics and divides them into units. Each unit then has a {@link UnitState}. The coordinator can
 * change during any step, and the new one starts again.
 *
 * @param failure what has ended it, or null
 */
public record UndoState(Step step, Throwable failure) {
    public static final UndoState FIRST = new UndoState(Step.LOAD, null);

    public enum Step {
        /** Reads the stored plans, units and predecessors. */
        LOAD,
        /** Waits for a stop, push or handover that an earlier coordinator or command has begun. */
        AWAIT_COMMANDS,
        /** Finds each topic's mistake, and checks in advance what the push and the handover would refuse. */
        REVIEW,
        /** Finds which topics must finish together. */
        DIVIDE,
        RUN_UNITS,
        END
    }

    /** What REVIEW does with a topic. */
    public enum Admission {
        REVIEW,
        /** An earlier attempt has stopped it. */
        CONTINUE,
        /** An earlier coordinator has finished it. */
        DONE,
        SUPERSEDED,
        EXPIRED
    }

    /** What the command reports of a topic. */
    public enum Outcome {
        REFUSED,
        /** Another topic of its unit is refused. */
        TIED,
        PREVIEWED,
        DONE,
        /** It is stopped, and needs the command again. */
        UNFINISHED,
        NOT_BEGUN
    }

    private static UndoState at(Step step) {
        return new UndoState(step, null);
    }

    public UndoState afterLoad(boolean dryRun) {
        return at(dryRun ? Step.REVIEW : Step.AWAIT_COMMANDS);
    }

    public UndoState afterCommands() {
        return at(Step.REVIEW);
    }

    /** The units matter only if something runs, or if a refusal would stop other topics. */
    public UndoState afterReview(Set<String> selected, Set<String> refused, boolean dryRun) {
        return at(refused.containsAll(selected) || (dryRun && refused.isEmpty()) ? Step.END : Step.DIVIDE);
    }

    public UndoState afterDivision() {
        return at(Step.RUN_UNITS);
    }

    public UndoState afterUnits() {
        return at(Step.END);
    }

    public UndoState afterFailure(Throwable cause) {
        return new UndoState(Step.END, cause);
    }

    /**
     * @param changedBy present if the topic has changed since a resumed command was stored
     * @param expired whether that command was resumed too late to begin anything
     */
    public static Admission admission(boolean underWay, Optional<TopicRole.Trigger> changedBy, boolean expired) {
        if (underWay) {
            return Admission.CONTINUE;
        } else if (changedBy.isPresent()) {
            return changedBy.get() == TopicRole.Trigger.HANDOVER ? Admission.DONE : Admission.SUPERSEDED;
        }
        return expired ? Admission.EXPIRED : Admission.REVIEW;
    }

    /**
     * A command continues an unfinished undo only if it names the same time, or none.
     *
     * @param toTimeMs the command's, or 0
     */
    public static Optional<Notice> conflict(UndoPlan unfinished, long toTimeMs) {
        if (toTimeMs == 0 || (unfinished.hasPoint() && unfinished.toTimeMs() == toTimeMs)) {
            return Optional.empty();
        }
        return Optional.of(StatusCode.UNDO_IMPOSSIBLE.of(
                "reason",
                unfinished.hasPoint()
                        ? "its undo to " + Times.format(unfinished.toTimeMs())
                                + " has not finished; repeat the command without --to to continue that one"
                        : "its earlier undo has not finished; repeat that one without --to"));
    }

    /**
     * @param refused the topics of its unit that the review refuses
     * @param previewed whether the command is a dry run that has not failed
     */
    public static Outcome outcome(
            String topic, Set<String> refused, boolean previewed, boolean done, boolean underWay) {
        if (refused.contains(topic)) {
            return Outcome.REFUSED;
        } else if (!refused.isEmpty() && !done) {
            return Outcome.TIED;
        } else if (previewed) {
            return Outcome.PREVIEWED;
        } else if (done) {
            return Outcome.DONE;
        }
        return underWay ? Outcome.UNFINISHED : Outcome.NOT_BEGUN;
    }
}
