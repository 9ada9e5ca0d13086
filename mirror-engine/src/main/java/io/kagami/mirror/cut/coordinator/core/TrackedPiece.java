package io.kagami.mirror.cut.coordinator.core;

import java.util.ArrayList;
import java.util.List;

/** A {@link Piece} with records, as far as it has been read. */
final class TrackedPiece {
    private final TrackedLog log;
    private final long producerId;
    private final long firstOffset;
    /** In a partition of {@code __consumer_offsets}, the offsets that it commits. */
    private final List<CutOffsets.Write> offsets = new ArrayList<>(0);

    private long endOffset;
    private long markerOffset = -1;
    private long possibleCommits;

    TrackedPiece(TrackedLog log, long producerId, long firstOffset) {
        this.log = log;
        this.producerId = producerId;
        this.firstOffset = firstOffset;
    }

    TrackedLog log() {
        return log;
    }

    long producerId() {
        return producerId;
    }

    long firstOffset() {
        return firstOffset;
    }

    long endOffset() {
        return endOffset;
    }

    long markerOffset() {
        return markerOffset;
    }

    List<CutOffsets.Write> offsets() {
        return offsets;
    }

    void onRecords(long toOffset) {
        endOffset = toOffset;
    }

    /** Whether its commit may be one of the tail, but cannot be found out. */
    boolean isAmbiguous() {
        return possibleCommits > 0;
    }

    /** If it is ambiguous, its commit is none after the first so many of the tail. */
    long possibleCommits() {
        return possibleCommits;
    }

    void onAmbiguous(Commit lastPossible) {
        possibleCommits = lastPossible.number() + 1;
    }

    void onMarker(long offset) {
        markerOffset = offset;
    }
}
