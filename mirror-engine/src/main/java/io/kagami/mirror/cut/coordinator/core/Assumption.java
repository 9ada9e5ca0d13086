package io.kagami.mirror.cut.coordinator.core;

import java.util.ArrayList;
import java.util.List;

/**
 * An assumption about one log: that its missing records are replaced or consumed, or that a piece with an unknown commit is kept. It becomes true once
 * the cut has passed its floor, a barrier that was read after all commits concerned were complete.
 */
final class Assumption {
    private static final long UNKNOWN = Long.MAX_VALUE;

    /** What the assumed pieces have consumed. */
    private final List<CutOffsets.Write> inputs = new ArrayList<>(0);

    private long commits = UNKNOWN;
    private Barrier floor;

    /** The assumption now concerns later commits too. */
    void renew() {
        commits = UNKNOWN;
        floor = null;
    }

    /** The piece belongs to one of the first so many commits. */
    void onAssumed(TrackedPiece piece, long count) {
        inputs.addAll(piece.offsets());
        commits = Math.max(commits, count);
        if (floor != null && piece.markerOffset() >= floor.end(piece.log())) {
            floor = null;
        }
    }

    void onCommitsKnown(long count) {
        commits = Math.min(commits, count);
    }

    /** Returns whether the barrier has become the floor. */
    boolean offer(Barrier barrier) {
        boolean takes = floor == null && commits <= barrier.completeCommits();
        floor = takes ? barrier : floor;
        return takes;
    }

    /** Null until it is read. */
    Barrier floor() {
        return floor;
    }

    /** The first so many commits are concerned. */
    long commits() {
        return commits;
    }

    List<CutOffsets.Write> inputs() {
        return inputs;
    }
}
