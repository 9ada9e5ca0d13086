package io.kagami.mirror.cut.core;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.HeaderReader;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.core.cut.PieceScan;
import io.kagami.mirror.core.cut.WriteTimes;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Finds the {@link CutPlan} in the batches from a cut's end offset on. */
public final class TailScan implements HeaderReader {
    /** Bounds the size of a plan. The commits of further producers count as lost. */
    private static final int PRODUCERS_MAX = 256;

    private final Map<Long, Long> producers = new HashMap<>();
    private final Set<Long> kept;
    /** The producers with records whose marker has not been read yet. */
    private final Set<Long> open;

    private long truncationOffset = -1;
    private long plainRecords;
    private long commits;
    private long bytes;
    private WriteTimes discarded = WriteTimes.NONE;

    public TailScan(PartitionCut cut) {
        this.kept = new HashSet<>(cut.committed());
        this.open = new HashSet<>(cut.undecided());
    }

    @Override
    public boolean read(ByteBuffer header, int at, ControlRecord control) {
        PieceScan.pieceOf(header, at, control).ifPresent(piece -> add(piece, BatchHeader.maxTimestamp(header, at)));
        if (truncationOffset >= 0) {
            bytes += BatchHeader.sizeInBytes(header, at);
            if (!BatchHeader.transactional(header, at)
                    && !BatchHeader.control(header, at)
                    && BatchHeader.recordCount(header, at) != 0) {
                plainRecords += BatchHeader.recordCount(header, at);
                discarded = discarded.withPlainRecords(BatchHeader.maxTimestamp(header, at));
            }
        }
        return true;
    }

    private void add(Piece piece, long timestamp) {
        if (!piece.hasMarker()) {
            open.add(piece.producerId());
            return;
        }
        boolean hasRecords = open.remove(piece.producerId());
        if (!kept.remove(piece.producerId()) && hasRecords && piece.committed()) {
            commits++;
            if (producers.size() < PRODUCERS_MAX || producers.containsKey(piece.producerId())) {
                producers.merge(piece.producerId(), 1L, Long::sum);
            }
            discarded = discarded.withCommit(timestamp);
            truncationOffset = truncationOffset < 0 ? piece.markerOffset() : truncationOffset;
        }
    }

    public CutPlan plan(long startOffset, long endOffset) {
        return new CutPlan(
                null,
                startOffset,
                truncationOffset,
                truncationOffset < 0 ? 0 : endOffset - truncationOffset,
                plainRecords,
                commits,
                bytes,
                discarded,
                producers);
    }
}
