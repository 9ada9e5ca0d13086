package io.kagami.log;

import io.kagami.log.core.Removal.Extent;

/**
 * Offsets of which a log has no intact batches.
 *
 * @param affectedOffset at most {@code startOffset}; lower if the range may have held the only evidence of a transaction's outcome, in which
 *     case that transaction counts as aborted
 */
public record DamagedRange(long startOffset, long endOffset, long affectedOffset, State state) {
    /** The names are stored. */
    public enum State {
        /** An intact copy may exist. Reads of the range fail, so that no client skips it. */
        PENDING,
        /** No intact copy exists. The fetches of consumers fail, a push waits, and all other reads skip the range. */
        LOST,
        /** As {@link #LOST}, but this log has only found the placeholders, usually because it has copied them from a leader. */
        COPIED,
        /** As {@link #LOST}, and the loss ledger has the range. */
        RECORDED,
        /** An operator has acknowledged the ledger's entry, so consumers skip the range too. */
        ACCEPTED
    }

    static DamagedRange pending(long startOffset, long endOffset) {
        return new DamagedRange(startOffset, endOffset, startOffset, State.PENDING);
    }

    /** What the scrub and the ledger report. Damage between two adjacent offsets counts as one. */
    public Extent extent() {
        return new Extent(affectedOffset, Math.max(startOffset + 1, endOffset));
    }

    public boolean isPending() {
        return state == State.PENDING;
    }

    public boolean isAccepted() {
        return state == State.ACCEPTED;
    }

    /** Whether the range is lost and the loss ledger may lack it. */
    public boolean isUnrecordedLoss() {
        return state == State.LOST || state == State.COPIED;
    }

    DamagedRange in(State next) {
        return new DamagedRange(startOffset, endOffset, affectedOffset, next);
    }

    boolean overlaps(long from, long to) {
        return from < to && startOffset < to && from < endOffset;
    }

    /** The smallest range that covers both, in the earlier of their states. */
    DamagedRange joinedWith(DamagedRange other) {
        return new DamagedRange(
                Math.min(startOffset, other.startOffset),
                Math.max(endOffset, other.endOffset),
                Math.min(affectedOffset, other.affectedOffset),
                state.compareTo(other.state) <= 0 ? state : other.state);
    }
}
