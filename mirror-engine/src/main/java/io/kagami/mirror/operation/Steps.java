package io.kagami.mirror.operation;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * The effects of an operation whose decisions are those of a core with the state {@code S}. It has no timer: the {@link Runner} calls it, on the
 * mirror's loop.
 */
public interface Steps<S> {
    boolean isFinal(S state);

    /** The time between a decision and the step that it asks for. */
    long pauseMs(S state);

    /**
     * Observes or acts as the state asks, and completes on the loop with the core's next decision.
     *
     * @param current false once the step has been interrupted, after which it must change nothing more
     */
    CompletionStage<S> run(S state, BooleanSupplier current);

    /** The decision after a failed step. Empty if no failure is expected there, which ends the run with it. */
    default Optional<S> onFailure(S state, Throwable failure) {
        return Optional.empty();
    }

    /** Called periodically, because a step can outlast a deadline. A result replaces the step that is running or waiting. */
    default Optional<S> interrupt(S state) {
        return Optional.empty();
    }
}
