package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.CutEntries;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A transaction for which the source's transaction log has a PrepareCommit record. It is certain once its CompleteCommit follows. */
final class Commit {
    private final long number;
    private final StateRecord prepare;
    private final int statePartition;
    private final long prepareOffset;
    private final long quietOffset;
    private final long seenAtMs;
    private final List<TrackedPiece> pieces = new ArrayList<>(0);
    private long completeOffset = Long.MAX_VALUE;
    private int markersMissing;
    private int piecesInOrder;
    private boolean marked;

    /** @param quietOffset from this offset of the transaction log on, no commit of the same ID is under way that was prepared before the tail began */
    Commit(long number, StateRecord prepare, int statePartition, long prepareOffset, long quietOffset, long seenAtMs) {
        this.number = number;
        this.prepare = prepare;
        this.statePartition = statePartition;
        this.prepareOffset = prepareOffset;
        this.quietOffset = quietOffset;
        this.seenAtMs = seenAtMs;
    }

    long number() {
        return number;
    }

    /** The producer ID, the epoch and the partitions are those of this record, because an epoch overflow changes them in the next. */
    StateRecord prepare() {
        return prepare;
    }

    /** See {@link Entries}. */
    long size() {
        return CutEntries.of(prepare.transactionalId()) + prepare.partitions().size();
    }

    int statePartition() {
        return statePartition;
    }

    long prepareOffset() {
        return prepareOffset;
    }

    long quietOffset() {
        return quietOffset;
    }

    long seenAtMs() {
        return seenAtMs;
    }

    /** {@link Long#MAX_VALUE} until it is complete. */
    long completeOffset() {
        return completeOffset;
    }

    boolean isComplete() {
        return completeOffset != Long.MAX_VALUE;
    }

    void onComplete(long offset) {
        completeOffset = offset;
    }

    List<TrackedPiece> pieces() {
        return pieces;
    }

    /** The end of a log only rises, so a piece that has passed is not tested again. */
    boolean isInOrder(Predicate<TrackedPiece> test) {
        while (piecesInOrder < pieces.size() && test.test(pieces.get(piecesInOrder))) {
            piecesInOrder++;
        }
        return piecesInOrder == pieces.size();
    }

    void expectMarker() {
        markersMissing++;
    }

    void onMarker() {
        markersMissing--;
        marked = true;
    }

    void waiveMarker() {
        markersMissing--;
    }

    int markersMissing() {
        return markersMissing;
    }

    void removePieces(TrackedTopic topic) {
        pieces.removeIf(piece -> piece.log().topic() == topic);
        piecesInOrder = 0;
    }

    /** The offsets that its matched pieces commit. */
    Stream<CutOffsets.Write> inputs() {
        return pieces.stream().flatMap(piece -> piece.offsets().stream());
    }

    boolean hasAllMarkers() {
        return markersMissing == 0;
    }

    boolean hasAnyMarker() {
        return marked;
    }
}
