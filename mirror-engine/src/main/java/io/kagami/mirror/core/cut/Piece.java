package io.kagami.mirror.core.cut;

/**
 * One producer's transactional batches in one log, up to its next marker.
 *
 * @param epoch the producer epoch of the marker
 * @param firstOffset -1 if the scanned range has only the marker
 * @param endOffset of the batches, without the marker
 * @param markerOffset -1 if the scanned range ends before the marker
 */
public record Piece(
        long producerId, short epoch, long firstOffset, long endOffset, long markerOffset, boolean committed) {
    public static Piece ofRecords(long producerId, long firstOffset, long endOffset) {
        return new Piece(producerId, (short) -1, firstOffset, endOffset, -1, false);
    }

    public static Piece ofMarker(long producerId, short epoch, long offset, boolean committed) {
        return new Piece(producerId, epoch, -1, -1, offset, committed);
    }

    public boolean hasRecords() {
        return firstOffset >= 0;
    }

    public boolean hasMarker() {
        return markerOffset >= 0;
    }

    /** This open piece, continued by the same producer's next one. */
    Piece plus(Piece next) {
        return new Piece(
                producerId,
                next.epoch,
                firstOffset,
                Math.max(endOffset, next.endOffset),
                next.markerOffset,
                next.committed);
    }
}
