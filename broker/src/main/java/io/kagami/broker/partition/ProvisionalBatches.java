package io.kagami.broker.partition;

import io.kagami.broker.partition.core.Watermarks;
import io.kagami.log.LogView;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.protocol.records.BatchBuilder;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the batches of one {@code __mirror_state} replica that are committed without a flush. A power failure of all replicas may take those
 * that no other batch follows, and that must not count as a loss of committed records. Thread-safe.
 */
public final class ProvisionalBatches {
    private static final Logger LOG = LoggerFactory.getLogger(ProvisionalBatches.class);

    /** These batches have no producer, so the base sequence is free to be their mark. */
    private static final int SEQUENCE = 1;

    /** The end offsets of the runs of provisional batches, by their base offsets. */
    private final NavigableMap<Long, Long> runs = new TreeMap<>();

    public static void mark(BatchBuilder batch) {
        batch.producer(-1, (short) -1, SEQUENCE);
    }

    public static boolean isMarked(ByteBuffer batches, int position) {
        return BatchHeader.baseSequence(batches, position) == SEQUENCE;
    }

    /** Finds those that an earlier process has appended. It reads the log from the stored high watermark. */
    void load(String name, LogView view, long highWatermark) {
        try {
            for (long offset = Math.max(view.startOffset(), highWatermark); offset < view.endOffset(); ) {
                offset = CheckedBatches.readChunk(view, offset, view.endOffset(), batch -> addAll(batch.bytes()));
            }
        } catch (RuntimeException e) {
            // The replica must stay online for its repair.
            LOG.warn("The end of {} cannot be read, so all its batches count as flushed: {}", name, e.toString());
        }
    }

    /** Adds the valid batches, and returns whether all of them are provisional. */
    boolean addAll(ByteBuffer batches) {
        boolean all = true;
        int end = batches.position() + BatchWalker.walk(batches, true).validBytes();
        for (int at = batches.position(); at < end; at += BatchHeader.sizeInBytes(batches, at)) {
            boolean marked = isMarked(batches, at);
            add(BatchHeader.baseOffset(batches, at), BatchHeader.lastOffset(batches, at) + 1, marked);
            all &= marked;
        }
        return all;
    }

    /** The batch replaces all that were known from its base offset on, because they were truncated or never appended. */
    synchronized void add(long baseOffset, long endOffset, boolean provisional) {
        runs.tailMap(baseOffset).clear();
        Map.Entry<Long, Long> last = runs.lastEntry();
        if (last != null && last.getValue() >= baseOffset) {
            runs.put(last.getKey(), provisional ? endOffset : baseOffset);
        } else if (provisional) {
            runs.put(baseOffset, endOffset);
        }
    }

    /** Lowers the watermarks to the end of the last committed batch that is not provisional, and forgets the runs before that batch. */
    synchronized Watermarks exclude(Watermarks committed) {
        runs.headMap(committed.high()).values().removeIf(end -> end < committed.high());
        Long base = runs.lowerKey(committed.high());
        return base == null ? committed : new Watermarks(base, Math.min(base, committed.lastStable()));
    }
}
