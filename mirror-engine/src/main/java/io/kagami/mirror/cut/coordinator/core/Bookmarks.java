package io.kagami.mirror.cut.coordinator.core;

/** A tracker's {@link Bookmark}, and the one that replaces it when the cut has all commits of a later barrier. */
final class Bookmarks {
    private Bookmark current;
    private Bookmark next;
    private long nextBarrier = Long.MAX_VALUE;

    /** The first is the tracker's start, which holds for every cut that it proves. */
    void propose(Bookmark bookmark) {
        if (current == null) {
            current = bookmark;
        } else if (next == null) {
            next = bookmark;
        }
    }

    /** The barrier has taken all plain commits that were read before it. */
    void onBarrier(Barrier barrier) {
        if (next != null) {
            nextBarrier = Math.min(nextBarrier, barrier.number());
        }
    }

    /** For a cut that has the plain commits of this barrier. Null if none was proposed. */
    Bookmark at(Barrier released) {
        if (released.number() >= nextBarrier) {
            current = next;
            next = null;
            nextBarrier = Long.MAX_VALUE;
        }
        return current;
    }
}
