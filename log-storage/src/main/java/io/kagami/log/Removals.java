package io.kagami.log;

/**
 * The tombstones and transaction markers that compaction has removed from a log, or from the log that it was copied from. A copy that
 * continues below {@code endOffset} can miss the deletion of a key, or the outcome of a transaction, whose records it already has.
 *
 * @param endOffset exclusive: none was removed at or above it
 * @param revision changes with every removal, also with one that does not raise {@code endOffset}; comparable only within one process
 */
public record Removals(long endOffset, long revision) {
    public static final Removals NONE = new Removals(0, 0);
}
