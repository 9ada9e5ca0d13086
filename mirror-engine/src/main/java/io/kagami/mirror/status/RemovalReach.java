package io.kagami.mirror.status;

import io.kagami.log.core.Removal.Extent;

/**
 * How far some configs reach into one log at one moment.
 *
 * @param startOffset the log start offset that they would leave
 * @param endOffset the log's last stable offset, at which a {@link RemovalCount} ends
 */
public record RemovalReach(long startOffset, long endOffset) {
    /** Of a count that has seen nothing of the log. */
    public static final RemovalReach NONE = new RemovalReach(0, 0);

    /**
     * The offsets to keep before the configs apply, because an earlier count has missed records that they remove. A record that has only passed the
     * retention since then, and that the source still has, needs no range. Otherwise each busy partition would get one.
     *
     * @param sourceStart the source's log start offset now, or 0
     * @param compacts whether a compaction begins, for which each new record can replace any earlier one
     */
    public Extent beyond(RemovalReach counted, long sourceStart, boolean compacts) {
        long from = counted.startOffset;
        if (compacts && endOffset > counted.endOffset) {
            return new Extent(from, endOffset);
        }
        return new Extent(from, sourceStart > from || startOffset > counted.endOffset ? startOffset : from);
    }
}
