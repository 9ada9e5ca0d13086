package io.kagami.mirror.core.role;

import io.kagami.protocol.status.Notice;

/**
 * What a command does to a topic in its present role.
 *
 * @param cause of a refusal, or of the need for {@code --force}; otherwise null
 */
public record Verdict(Outcome outcome, Notice cause) {
    static final Verdict PROCEED = new Verdict(Outcome.PROCEED, null);
    static final Verdict UNCHANGED = new Verdict(Outcome.UNCHANGED, null);

    public enum Outcome {
        /** The command runs. Its own checks, of the logs and of the other cluster, can still refuse it. */
        PROCEED,
        /** The topic has what the command asks for, or is on its way there. */
        UNCHANGED,
        NEEDS_FORCE,
        REFUSED
    }

    static Verdict refused(Notice cause) {
        return new Verdict(Outcome.REFUSED, cause);
    }

    static Verdict needsForce(Notice cause) {
        return new Verdict(Outcome.NEEDS_FORCE, cause);
    }

    public boolean proceeds() {
        return outcome == Outcome.PROCEED;
    }

    public boolean isUnchanged() {
        return outcome == Outcome.UNCHANGED;
    }

    public boolean isRefused() {
        return outcome == Outcome.REFUSED;
    }

    /** The verdict for a command that has the option {@code --force}, or lacks it. */
    public Verdict withForce(boolean force) {
        return outcome != Outcome.NEEDS_FORCE ? this : force ? PROCEED : refused(cause);
    }
}
