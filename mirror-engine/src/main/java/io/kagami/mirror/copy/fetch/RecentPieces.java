package io.kagami.mirror.copy.fetch;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.mirror.core.cut.PieceScan;
import java.nio.ByteBuffer;

/**
 * The pieces of the batches that were fetched since the cut's last scan, which spare the next scan the read of the log. Whenever they may differ from
 * the log, they are dropped. Used on the mirror's loop only.
 */
public final class RecentPieces {
    /** A busier log is read again, which costs little for each batch. */
    private static final int PIECES_MAX = 16;

    /** -1 while nothing is collected. */
    private long fromOffset = -1;
    /** Null before the first batch. */
    private PieceScan scan;

    /** @param logEnd the offset at which the batches are going to be appended */
    void onBatches(long logEnd, ByteBuffer batches) {
        if (fromOffset < 0 || logEnd != endOffset()) {
            drop();
            return;
        }
        scan = scan == null ? new PieceScan(fromOffset, fromOffset, PIECES_MAX) : scan;
        for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            if (!scan.read(batches, at, ControlRecord.of(batches, at))) {
                drop();
                return;
            }
        }
    }

    private long endOffset() {
        return scan == null ? fromOffset : scan.endOffset();
    }

    void drop() {
        fromOffset = -1;
        scan = null;
    }

    /** Returns the pieces of exactly this range, or null, and collects those after it. */
    public PieceScan take(long from, long to) {
        PieceScan taken = fromOffset == from && endOffset() == to ? scan : null;
        fromOffset = to;
        scan = null;
        return taken;
    }
}
