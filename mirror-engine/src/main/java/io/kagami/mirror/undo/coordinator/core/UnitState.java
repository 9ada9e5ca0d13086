package io.kagami.mirror.undo.coordinator.core;

import io.kagami.mirror.loop.Halt;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The state machine of the topics that an undo finishes together. No step is stored. A successor or a repeated command begins at the first, and each step
 * acts only on the topics whose role and plan show that they still need it. The source is first changed by PUSH.
 *
 * @param attempt counts the times that the source's topic was written, from 1
 * @param waits of the steps that have found an obstacle, and have not passed since
 * @param pauses whether this step follows an obstacle, and so waits for a moment
 * @param failure what has ended it, or in CHECK_RESTART what would; otherwise null
 */
public record UnitState(Step step, int attempt, Map<Step, Wait> waits, boolean pauses, Throwable failure) {
    static final int ATTEMPTS_MAX = 3;

    public static final UnitState FIRST = new UnitState(Step.AWAIT_APPLICATIONS, 1, Map.of(), false, null);

    public enum Step {
        /** Waits until nobody uses the source's topics, and the mirror has caught up. */
        AWAIT_APPLICATIONS,
        /** Syncs the configs and group offsets a last time. */
        SYNC,
        /** Looks at both clusters again, and refuses what has become impossible. */
        REVIEW,
        /** Puts the kept copy of a recreated topic in the place of its successor. That has no standby from then on, so this comes last before the stop. */
        REINSTATE,
        /** Stores the plans, and pins their points. */
        STORE_PLANS,
        /** Stops the topics. Each leader rewrites its log as the plan says. */
        STOP,
        /** Waits for the rewrites, which can outlast the stop's command. */
        AWAIT_STOP,
        /** Mirrors the topics again, because a rewrite keeps failing. */
        GIVE_UP,
        /** Gives the topics the configs and group offsets to hand over. */
        PREPARE,
        /** Resumes the pushes of an earlier attempt, and pauses those that need a new topic. */
        RESUME_PUSHES,
        /** Waits until nobody uses the source's topics. */
        AWAIT_SOURCE,
        /** Appends the records that only the source has. */
        APPEND,
        /** Begins the pushes. A write since APPEND makes one refuse. */
        PUSH,
        /** Waits until the source has all records. */
        AWAIT_PUSH,
        /** Refuses if a tool has applied the wrong config again, because a handover would leave that in place. */
        CHECK_CONFIGS,
        HAND_OVER,
        /** The same check after a write has slipped into the new topic, because such a config would spoil each attempt. */
        CHECK_RESTART,
        END
    }

    /**
     * @param reason is shown
     * @param progress a value that changes when the awaited work advances; null if nothing extends the timeout
     */
    public record Obstacle(String reason, Object progress) {
        public static Obstacle of(String reason) {
            return new Obstacle(reason, null);
        }
    }

    /** @param sinceMs when it began, or last saw progress */
    public record Wait(Obstacle obstacle, long sinceMs) {}

    /** Empty unless this step has found an obstacle before. */
    public Optional<Wait> waiting() {
        return Optional.ofNullable(waits.get(step));
    }

    private UnitState to(Step next) {
        Map<Step, Wait> others = new HashMap<>(waits);
        others.remove(step);
        return new UnitState(next, attempt, Map.copyOf(others), false, null);
    }

    private UnitState end(Throwable cause) {
        return new UnitState(Step.END, attempt, Map.of(), false, cause);
    }

    /** A step that has only one successor has passed. */
    public UnitState next() {
        return switch (step) {
            case AWAIT_APPLICATIONS -> to(Step.SYNC);
            case SYNC -> to(Step.REVIEW);
            case REINSTATE -> to(Step.STORE_PLANS);
            case STORE_PLANS -> to(Step.STOP);
            case STOP -> to(Step.AWAIT_STOP);
            case PREPARE -> to(Step.RESUME_PUSHES);
            case RESUME_PUSHES -> to(Step.AWAIT_SOURCE);
            case AWAIT_SOURCE -> to(Step.APPEND);
            case APPEND -> to(Step.PUSH);
            case PUSH -> to(Step.AWAIT_PUSH);
            case AWAIT_PUSH -> to(Step.CHECK_CONFIGS);
            case CHECK_CONFIGS -> to(Step.HAND_OVER);
            case HAND_OVER -> end(null);
            case REVIEW, AWAIT_STOP, GIVE_UP, CHECK_RESTART, END ->
                throw new IllegalStateException(step + " has a decision of its own");
        };
    }

    /** @param predecessors whether any topic returns to the copy from before its recreation */
    public UnitState afterReview(boolean predecessors) {
        return to(predecessors ? Step.REINSTATE : Step.STORE_PLANS);
    }

    /** @param abandoned whether the rewrite of any topic was given up */
    public UnitState afterStop(boolean abandoned) {
        return to(abandoned ? Step.GIVE_UP : Step.PREPARE);
    }

    public UnitState afterGivingUp() {
        return end(new Halt(StatusCode.UNDO_GIVEN_UP.of()));
    }

    /**
     * Repeats the step. A refused push returns to the wait for the source, so that the late records are appended.
     *
     * @param inheritedMs for how long an earlier coordinator has waited there
     */
    public UnitState afterObstacle(Obstacle found, long inheritedMs, long nowMs) {
        long sinceMs = waiting()
                .map(before -> Objects.equals(before.obstacle.progress, found.progress) ? before.sinceMs : nowMs)
                .orElse(nowMs - inheritedMs);
        Map<Step, Wait> all = new HashMap<>(waits);
        all.put(step, new Wait(found, sinceMs));
        return new UnitState(step == Step.PUSH ? Step.AWAIT_SOURCE : step, attempt, Map.copyOf(all), true, null);
    }

    /** @param diverged whether a push has failed in a way that only a new topic on the source repairs */
    public UnitState afterFailure(Throwable cause, boolean diverged) {
        boolean writes = step.compareTo(Step.RESUME_PUSHES) >= 0 && step.compareTo(Step.HAND_OVER) <= 0;
        return writes && diverged ? new UnitState(Step.CHECK_RESTART, attempt, Map.of(), false, cause) : end(cause);
    }

    /** The next attempt waits for the producer, and salvages its records. */
    public UnitState afterRestartCheck() {
        return attempt < ATTEMPTS_MAX
                ? new UnitState(Step.RESUME_PUSHES, attempt + 1, Map.of(), false, null)
                : end(failure);
    }
}
