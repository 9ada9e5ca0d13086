package io.kagami.mirror.cut.coordinator.core;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Matches the COMMIT markers of one producer epoch in one log with the commits that list this log. Both come in the same order.
 *
 * <p>Under transaction version 2, an epoch has one commit. Under version 1 it has any number, so the markers must be counted. The count has no known
 * start, and a marker without records is either a duplicate or an empty commit. The chain therefore keeps, for each marker, bounds on the number of
 * commits that have a marker up to it, and narrows them with anchors until they meet. Commit 1 is the first that is not matched yet.
 */
final class MarkerChain {
    private static final int UNKNOWN = Integer.MAX_VALUE / 2;

    private static final class Marker {
        private final long offset;
        /** Null if the marker ends no records. */
        private final TrackedPiece piece;

        private int low = -UNKNOWN;
        private int high = UNKNOWN;

        Marker(long offset, TrackedPiece piece) {
            this.offset = offset;
            this.piece = piece;
        }

        void atLeast(int bound) {
            low = Math.max(low, bound);
        }

        void atMost(int bound) {
            high = Math.min(high, bound);
        }

        /** A marker with records cannot be a duplicate. */
        int step() {
            return piece == null ? 0 : 1;
        }
    }

    private final TrackedLog log;
    private final List<Commit> commits = new ArrayList<>(1);
    /** The first entry stands for all that is resolved. */
    private final List<Marker> markers = new ArrayList<>(2);

    MarkerChain(TrackedLog log) {
        this.log = log;
        markers.add(new Marker(-1, null));
        markers.get(0).atMost(0);
    }

    void add(Commit commit) {
        commits.add(commit);
    }

    void remove(Commit commit) {
        commits.remove(commit);
    }

    void add(long markerOffset, TrackedPiece piece) {
        markers.add(new Marker(markerOffset, piece));
    }

    List<Commit> commits() {
        return commits;
    }

    /** Its commits no longer wait for their markers. */
    void waive(Consumer<TrackedPiece> unmatched) {
        commits.forEach(Commit::waiveMarker);
        markers.stream()
                .skip(1)
                .map(marker -> marker.piece)
                .filter(Objects::nonNull)
                .forEach(unmatched);
    }

    /** {@link Long#MAX_VALUE} if all markers are resolved. */
    long firstUnresolvedOffset() {
        return markers.size() > 1 ? markers.get(1).offset : Long.MAX_VALUE;
    }

    int unresolvedMarkers() {
        return markers.size() - 1;
    }

    /** Whether it knows that no marker of an earlier commit is still to come. */
    boolean hasStart() {
        return markers.get(0).low == 0;
    }

    /**
     * Gives the commits their markers as far as the bounds allow. Returns false if the bounds contradict each other.
     *
     * @param anchors only those whose part of the transaction log has been read
     * @param commitsKnown whether the transaction log was read to its end after the last marker
     * @param fromStart whether every marker with records belongs to a commit that has been or will be added
     * @param unmatched receives the pieces of earlier commits, and those whose commit can no longer be found out
     */
    boolean resolve(List<Barrier> anchors, boolean commitsKnown, boolean fromStart, Consumer<TrackedPiece> unmatched) {
        boolean bumped = !commits.isEmpty() && commits.get(0).prepare().bumped();
        if (fromStart || bumped) {
            markers.get(0).atLeast(0);
        }
        if (bumped && markers.size() > 1) {
            markers.get(1).atLeast(1);
        }
        if (commitsKnown) {
            last().atMost(commits.size());
        }
        if (commits.size() > (bumped ? 1 : 0)) {
            anchors.forEach(this::narrow);
        }
        if (!propagate()) {
            return false;
        }
        int resolved = markers.size() - 1;
        while (resolved > 0 && !isResolved(markers.get(resolved))) {
            resolved--;
        }
        match(resolved, unmatched);
        return true;
    }

    private Marker last() {
        return markers.get(markers.size() - 1);
    }

    /** A commit that was complete before the log's end was read has its marker below that end. One that was prepared only afterwards has not. */
    private void narrow(Barrier anchor) {
        Commit first = commits.get(0);
        SourceEnds.Bracket states = anchor.bracket(first.statePartition());
        if (states == null || !log.isAnchor(anchor)) {
            return;
        }
        long end = anchor.end(log);
        long before = states.before(anchor.broker(log));
        Marker below = markers.get(Math.max(0, countBelow(markers, marker -> marker.offset, end) - 1));
        below.atMost(countBelow(commits, Commit::prepareOffset, states.after(anchor.broker(log))));
        if (end <= log.scannedOffset() && before >= first.quietOffset()) {
            below.atLeast(countBelow(commits, Commit::completeOffset, before));
        }
    }

    private static <T> int countBelow(List<T> ascending, ToLongFunction<T> offsetOf, long offset) {
        int low = 0;
        int high = ascending.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (offsetOf.applyAsLong(ascending.get(middle)) < offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private boolean propagate() {
        for (int i = 1; i < markers.size(); i++) {
            markers.get(i).atLeast(markers.get(i - 1).low + markers.get(i).step());
            markers.get(i).atMost(markers.get(i - 1).high + 1);
        }
        for (int i = markers.size() - 1; i > 0; i--) {
            markers.get(i - 1).atLeast(markers.get(i).low - 1);
            markers.get(i - 1).atMost(markers.get(i).high - markers.get(i).step());
        }
        for (Marker marker : markers) {
            if (marker.low > marker.high) {
                return false;
            }
        }
        return true;
    }

    private boolean isResolved(Marker marker) {
        return marker.high <= 0 || (marker.low == marker.high && marker.high <= commits.size());
    }

    /** A later anchor cannot narrow the bounds before a resolved marker, so the pieces that are still ambiguous there stay unmatched. */
    private void match(int resolved, Consumer<TrackedPiece> unmatched) {
        for (Marker marker : markers.subList(1, resolved + 1)) {
            if (marker.piece != null && marker.low == marker.high && marker.low > 0) {
                commits.get(marker.low - 1).pieces().add(marker.piece);
            } else if (marker.piece != null) {
                if (marker.high > 0) {
                    marker.piece.onAmbiguous(commits.get(marker.high - 1));
                }
                unmatched.accept(marker.piece);
            }
        }
        int matched = Math.max(0, markers.get(resolved).high);
        commits.subList(0, matched).forEach(Commit::onMarker);
        commits.subList(0, matched).clear();
        markers.subList(0, resolved).clear();
        for (Marker marker : markers) {
            marker.low -= matched;
            marker.high -= matched;
        }
    }
}
