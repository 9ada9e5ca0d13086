package io.kagami.protocol.use;

import io.kagami.protocol.records.BatchView;
import java.util.List;

/**
 * Reads the last batches of one partition into a {@link WriteHistory}, within a budget of bytes. Kafka reads only forwards, so it takes ranges of offsets
 * from the end backwards, and sizes each by the one before. The caller fetches at {@link #next} until it is complete.
 */
public final class LogTail {
    private static final int BYTES_IN_ALL = 16 << 20;
    private static final int BYTES_MIN = 4 << 10;
    private static final int BYTES_MAX = 1 << 20;

    private final WriteHistory history;
    private final int partition;
    private final long endOffset;
    private final int budgetBytes;
    private long startOffset;
    /** The range that is being read. All above it has been read. */
    private long from;

    private long to;
    private long next;
    private long readBytes;
    private long oldestMs = Long.MAX_VALUE;
    /** The oldest timestamp above the range. */
    private long knownFromMs = Long.MAX_VALUE;

    private boolean complete;

    /**
     * @param startOffset no record below it is recent
     * @param partitions how many are read in all, which share one budget
     */
    public LogTail(WriteHistory history, int partition, long startOffset, long endOffset, int partitions) {
        this.history = history;
        this.partition = partition;
        this.startOffset = startOffset;
        this.endOffset = endOffset;
        this.budgetBytes = Math.max(BYTES_MIN, Math.min(BYTES_MAX, BYTES_IN_ALL / partitions));
        this.to = endOffset;
        begin(1);
    }

    private void begin(long offsets) {
        from = Math.max(startOffset, to - offsets);
        next = from;
        complete = from >= to;
    }

    public long next() {
        return next;
    }

    public int fetchBytes() {
        return budgetBytes / 2;
    }

    public boolean isComplete() {
        return complete;
    }

    /** The log starts at this offset, which is above the requested one. */
    public void onLogStart(long offset) {
        startOffset = Math.max(startOffset, offset);
        begin(to - from);
    }

    /** Takes what a fetch has returned. Without a batch, as under a quota, the rest stays unread. */
    public void add(List<BatchView> batches) {
        long before = next;
        for (BatchView batch : batches) {
            if (next < to) {
                from = Math.min(from, batch.baseOffset());
                next = Math.max(next, batch.lastOffset() + 1);
                take(batch);
            }
        }
        if (next >= to) {
            to = from;
            knownFromMs = oldestMs;
            begin(Math.max(1, (long) ((budgetBytes - readBytes) / 2.0 * (endOffset - to) / Math.max(1, readBytes))));
        } else if (next == before) {
            giveUp();
        }
        if (!complete && readBytes >= budgetBytes * 3L / 4) {
            giveUp();
        }
    }

    /** A coordinator writes a marker also for a producer that has died. */
    private void take(BatchView batch) {
        readBytes += batch.sizeInBytes();
        if (!batch.control() && batch.maxTimestamp() >= 0) {
            oldestMs = Math.min(oldestMs, batch.maxTimestamp());
            history.onBatch(partition, batch.producerId(), batch.maxTimestamp());
        }
    }

    private void giveUp() {
        complete = true;
        history.onUnread(partition, knownFromMs);
    }
}
