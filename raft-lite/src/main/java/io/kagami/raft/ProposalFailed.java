package io.kagami.raft;

/** Why a proposal did not succeed, and whether it may have happened. */
public class ProposalFailed extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** A change that fails with OUTCOME_UNKNOWN may have happened; with any other reason it did not. */
    public enum Reason {
        NOT_LEADER,
        OVERLOADED,
        TOO_LARGE,
        OUTCOME_UNKNOWN,
        /** A change of the voters is not possible; the message names the cause and the remedy. */
        REFUSED
    }

    private final Reason reason;

    public ProposalFailed(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
