package io.kagami.log.segment;

import io.kagami.log.core.ProducerTable.Aborted;
import java.io.IOException;
import java.util.List;

/** Reads a segment's transaction index forward, one checked block at a time. It does not see later appends. One thread. */
public final class AbortedCursor {
    private final Segment segment;
    private final AbortedBlocks blocks;
    private List<Aborted> entries = List.of();
    private int loadedBlock = -1;
    private int position;

    public AbortedCursor(Segment segment) {
        this.segment = segment;
        this.blocks = segment.aborted().blocks();
    }

    /** The transaction that the marker at this offset aborted, or null. The offsets must not decrease from call to call. */
    public Aborted at(long markerOffset) throws IOException {
        for (; position < blocks.entries(); position++) {
            int block = position / AbortedBlocks.BLOCK_ENTRIES;
            if (block != loadedBlock) {
                entries = segment.readAborted(blocks.get(block), 0, Long.MAX_VALUE);
                loadedBlock = block;
            }
            Aborted entry = entries.get(position % AbortedBlocks.BLOCK_ENTRIES);
            if (entry.lastOffset() >= markerOffset) {
                return entry.lastOffset() == markerOffset ? entry : null;
            }
        }
        return null;
    }

    /** The number of entries below the last requested offset. */
    int position() {
        return position;
    }
}
