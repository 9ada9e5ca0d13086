package io.kagami.log.core;

import io.kagami.log.AbortedTxn;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/** Tells which batches of one read a {@code read_committed} consumer sees. The batches must lie below the last stable offset. Not thread-safe. */
public final class CommitFilter {
    private final Deque<AbortedTxn> ahead;
    private final Map<Long, AbortedTxn> begun = new HashMap<>();

    /** @param aborted the transactions that overlap the read; an unknown last offset is {@link Long#MAX_VALUE} */
    public CommitFilter(Collection<AbortedTxn> aborted) {
        this.ahead = new ArrayDeque<>(aborted.stream()
                .sorted(Comparator.comparingLong(AbortedTxn::firstOffset))
                .toList());
    }

    /** Must be called for every batch, in offset order. It is false for control batches, aborted batches and empty ones. */
    public boolean isVisible(ByteBuffer batches, int at) {
        long lastOffset = BatchHeader.lastOffset(batches, at);
        while (!ahead.isEmpty() && ahead.peek().firstOffset() <= lastOffset) {
            begun.put(ahead.peek().producerId(), ahead.remove());
        }
        if (BatchHeader.control(batches, at)) {
            begun.remove(BatchHeader.producerId(batches, at));
            return false;
        }
        AbortedTxn aborted =
                BatchHeader.transactional(batches, at) ? begun.get(BatchHeader.producerId(batches, at)) : null;
        return (aborted == null || aborted.lastOffset() < lastOffset) && BatchHeader.recordCount(batches, at) > 0;
    }
}
