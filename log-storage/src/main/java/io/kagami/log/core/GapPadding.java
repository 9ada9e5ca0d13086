package io.kagami.log.core;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The batches that continue a mirror's log across a retention gap: an ABORT marker for each open transaction, whose own marker may have been in the gap,
 * and empty batches for the remaining offsets. A reserved base sequence identifies them, as it does {@link Placeholders}.
 */
public final class GapPadding {
    private static final int TAG = -0x4B474D47;

    private GapPadding() {}

    public static boolean is(ByteBuffer header, int at) {
        return Placeholders.hasTag(header, at, TAG);
    }

    /** @param open at most one for each offset of the gap */
    public static ByteBuffer of(long startOffset, long endOffset, int leaderEpoch, List<ProducerEntry> open) {
        if (open.size() > endOffset - startOffset) {
            throw new IllegalArgumentException(
                    open.size() + " markers do not fit into [" + startOffset + ", " + endOffset + ")");
        }
        List<ByteBuffer> batches = new ArrayList<>();
        long offset = startOffset;
        for (ProducerEntry producer : open) {
            batches.add(Placeholders.marker(offset++, leaderEpoch, producer, ControlRecord.ABORT, TAG));
        }
        while (offset < endOffset) {
            long next = Placeholders.endOfOne(offset, endOffset);
            batches.add(Placeholders.empty(offset, next, leaderEpoch, TAG));
            offset = next;
        }
        ByteBuffer all = ByteBuffer.allocate(
                batches.stream().mapToInt(ByteBuffer::remaining).sum());
        batches.forEach(all::put);
        return all.flip();
    }
}
