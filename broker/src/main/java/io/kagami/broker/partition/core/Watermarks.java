package io.kagami.broker.partition.core;

/** How far consumers may read, exclusive: all of them to the high watermark, and {@code read_committed} ones to the last stable offset. */
public record Watermarks(long high, long lastStable) {
    public static final Watermarks ZERO = new Watermarks(0, 0);

    /** Lowers the last stable offset to a limit, unless that is negative, and at most to the log's start. */
    public Watermarks stableBelow(long limit, long startOffset) {
        return limit < 0 || limit >= lastStable ? this : new Watermarks(high, Math.max(startOffset, limit));
    }

    /** Limits both to a log whose own last stable offset is given. */
    public Watermarks within(long startOffset, long endOffset, long logLastStable) {
        long limited = Math.max(startOffset, Math.min(high, endOffset));
        long stable = limited == endOffset ? logLastStable : Math.min(lastStable, logLastStable);
        return new Watermarks(limited, Math.max(startOffset, Math.min(stable, limited)));
    }
}
