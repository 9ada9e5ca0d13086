package io.kagami.broker.partition.core;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The watermarks of one log. A transaction marker that is not replicated yet must not move the last stable offset, so the log's own value
 * after each append takes effect only when the high watermark has passed that append.
 */
final class CommittedPrefix {
    /** Beyond this, the newest appends are merged, which only delays the last stable offset. */
    private static final int APPENDS_MAX = 1024;

    private final Deque<Watermarks> uncommitted = new ArrayDeque<>();
    private Watermarks committed;
    private long endOffset;

    CommittedPrefix(Watermarks committed, long endOffset, long logLastStable) {
        this.committed = committed;
        this.endOffset = committed.high();
        appended(endOffset, logLastStable);
    }

    Watermarks watermarks() {
        return committed;
    }

    long endOffset() {
        return endOffset;
    }

    void appended(long newEnd, long logLastStable) {
        if (newEnd <= endOffset) {
            return;
        }
        if (uncommitted.size() >= APPENDS_MAX) {
            uncommitted.removeLast();
        }
        uncommitted.add(new Watermarks(newEnd, logLastStable));
        endOffset = newEnd;
    }

    /** Never moves back, nor beyond the log end. */
    void advanceTo(long offset) {
        long high = Math.min(offset, endOffset);
        if (high <= committed.high()) {
            return;
        }
        long lastStable = committed.lastStable();
        while (!uncommitted.isEmpty() && uncommitted.peekFirst().high() <= high) {
            lastStable = uncommitted.removeFirst().lastStable();
        }
        committed = new Watermarks(high, lastStable);
    }
}
