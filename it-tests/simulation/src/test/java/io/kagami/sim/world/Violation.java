package io.kagami.sim.world;

import java.util.Optional;
import java.util.function.Supplier;

/** A broken invariant. */
public final class Violation extends AssertionError {
    private static final long serialVersionUID = 1L;

    private final Invariant invariant;

    public Violation(Invariant invariant, String message, Throwable cause) {
        super(invariant + ": " + message, cause);
        this.invariant = invariant;
    }

    public static void require(boolean holds, Invariant invariant, Supplier<String> otherwise) {
        if (!holds) {
            throw new Violation(invariant, otherwise.get(), null);
        }
    }

    /** The invariant that a failure or one of its causes names. */
    public static Optional<Invariant> of(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof Violation violation) {
                return Optional.of(violation.invariant);
            }
        }
        return Optional.empty();
    }
}
