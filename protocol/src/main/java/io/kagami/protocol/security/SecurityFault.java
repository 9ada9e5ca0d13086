package io.kagami.protocol.security;

import io.kagami.protocol.Printable;
import java.util.List;

/** A security configuration that cannot be used, or a failed login. It has no cause, because messages of libraries may quote secrets. */
public final class SecurityFault extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private final String[] problems;

    /** @param message names the cause and the remedy, and contains no secret */
    public SecurityFault(String message) {
        this(List.of(message));
    }

    SecurityFault(List<String> problems) {
        super(Printable.text(String.join("; ", problems)));
        this.problems = problems.stream().map(Printable::text).toArray(String[]::new);
    }

    /** The parts of the message, each with its own cause and remedy. */
    public List<String> problems() {
        return List.of(problems);
    }

    /** Runs a check and adds what it finds, so that one attempt reports everything. */
    static void collect(List<String> problems, Runnable check) {
        try {
            check.run();
        } catch (SecurityFault e) {
            problems.addAll(e.problems());
        }
    }

    static void throwIfAny(List<String> problems) {
        if (!problems.isEmpty()) {
            throw new SecurityFault(problems);
        }
    }
}
