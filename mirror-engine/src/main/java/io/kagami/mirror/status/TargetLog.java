package io.kagami.mirror.status;

import java.util.List;

/**
 * One partition on the target of a push.
 *
 * @param endOffset the log end offset, which includes appends that are not replicated yet
 */
public record TargetLog(
        int leader,
        long startOffset,
        long lastStableOffset,
        long highWatermark,
        long endOffset,
        List<Producer> producers) {
    /** Of a partition that is yet to be created. */
    public static final TargetLog NEW = new TargetLog(-1, 0, 0, 0, 0, List.of());

    /** @param lastSequence -1 if it has written only markers */
    public record Producer(long id, int epoch, int lastSequence, long lastTimestampMs, boolean inTransaction) {}

    public boolean isEmpty() {
        return startOffset == endOffset;
    }

    /** A producer that the partition does not know begins in epoch 0. */
    public Producer producer(long id) {
        return producers.stream()
                .filter(producer -> producer.id() == id)
                .findAny()
                .orElse(new Producer(id, 0, -1, -1, false));
    }
}
