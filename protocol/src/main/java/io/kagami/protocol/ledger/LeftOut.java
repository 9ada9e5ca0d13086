package io.kagami.protocol.ledger;

import io.kagami.protocol.JsonText;

/**
 * The source offsets of one partition that were not copied because of the topic's start position.
 *
 * @param startOffset the source's log start offset when the mirror topic was created
 * @param endOffset where the copy begins; exclusive
 */
public record LeftOut(long startOffset, long endOffset) implements JsonText.Emptiable {
    public static final LeftOut NONE = new LeftOut(0, 0);

    /** {@link #NONE} if the range is empty. */
    public static LeftOut of(long startOffset, long endOffset) {
        return startOffset < endOffset ? new LeftOut(startOffset, endOffset) : NONE;
    }

    /**
     * Decides where a copy begins. It never begins above the last stable offset, so it includes every transaction that is still open.
     *
     * @param lastStable must be read before {@code atTimestamp}, or records that arrive in between would be skipped
     * @param atTimestamp the first offset at or after the start time; -1 if there is none, or the position is latest
     */
    public static LeftOut resolve(long logStart, long lastStable, long atTimestamp) {
        return of(logStart, atTimestamp < 0 ? lastStable : Math.min(atTimestamp, lastStable));
    }

    /** The part that a log with this start offset lacks. A log starts lower after a recopy, or if its first batch spans {@link #endOffset}. */
    public LeftOut below(long logStart) {
        return of(startOffset, Math.min(endOffset, logStart));
    }

    public long offsets() {
        return endOffset - startOffset;
    }

    @Override
    public boolean isEmpty() {
        return offsets() == 0;
    }
}
