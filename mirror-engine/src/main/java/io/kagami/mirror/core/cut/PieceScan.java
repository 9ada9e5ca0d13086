package io.kagami.mirror.core.cut;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.GapPadding;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the pieces in a range of one log, and whether records are missing from it. */
public final class PieceScan implements HeaderReader {
    private final long piecesFromOffset;
    private final int piecesMax;
    private final List<Piece> ended = new ArrayList<>(0);
    private final Map<Long, Piece> open = new LinkedHashMap<>(2);
    private long endOffset;
    private boolean sparse;
    private boolean padded;

    /** @param piecesFromOffset earlier batches are checked only for missing records */
    public PieceScan(long fromOffset, long piecesFromOffset, int piecesMax) {
        this.endOffset = fromOffset;
        this.piecesFromOffset = piecesFromOffset;
        this.piecesMax = piecesMax;
    }

    /** Whether compaction, a repair or a gap has removed records from the batch, or between it and the offset. */
    public static boolean lacksRecords(ByteBuffer header, int at, long expectedOffset) {
        return BatchHeader.magic(header, at) >= 2
                && (BatchHeader.baseOffset(header, at) > expectedOffset
                        || BatchHeader.recordCount(header, at) != BatchHeader.lastOffsetDelta(header, at) + 1);
    }

    /** Empty unless the batch has transactional records or ends a transaction. */
    public static Optional<Piece> pieceOf(ByteBuffer header, int at, ControlRecord control) {
        long producerId = BatchHeader.producerId(header, at);
        long baseOffset = BatchHeader.baseOffset(header, at);
        if (control.endsTransaction()) {
            return Optional.of(Piece.ofMarker(
                    producerId,
                    BatchHeader.producerEpoch(header, at),
                    baseOffset,
                    control.type() == ControlRecord.COMMIT));
        }
        return BatchHeader.transactional(header, at) && !BatchHeader.control(header, at)
                ? Optional.of(Piece.ofRecords(producerId, baseOffset, BatchHeader.lastOffset(header, at) + 1))
                : Optional.empty();
    }

    @Override
    public boolean read(ByteBuffer header, int at, ControlRecord control) {
        boolean padding = GapPadding.is(header, at);
        sparse |= padding || lacksRecords(header, at, endOffset);
        endOffset = BatchHeader.lastOffset(header, at) + 1;
        if (endOffset > piecesFromOffset) {
            padded |= padding;
            pieceOf(header, at, control).ifPresent(this::add);
        }
        return size() < piecesMax;
    }

    private void add(Piece next) {
        Piece piece = open.merge(next.producerId(), next, Piece::plus);
        if (piece.hasMarker()) {
            ended.add(open.remove(piece.producerId()));
        }
    }

    public int size() {
        return ended.size() + open.size();
    }

    /** Each producer's pieces are in offset order. */
    public List<Piece> pieces() {
        return open.isEmpty()
                ? List.copyOf(ended)
                : Stream.concat(ended.stream(), open.values().stream()).toList();
    }

    public long endOffset() {
        return endOffset;
    }

    public boolean isSparse() {
        return sparse;
    }

    /** Whether a retention gap may have had pieces. */
    public boolean isPadded() {
        return padded;
    }
}
