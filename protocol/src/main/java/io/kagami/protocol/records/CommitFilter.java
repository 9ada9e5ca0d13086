package io.kagami.protocol.records;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;

/** Tells which batches of one read below the last stable offset a {@code read_committed} consumer accepts. Not thread-safe. */
public final class CommitFilter {
    private final Queue<AbortedTransaction> ahead =
            new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
    private final Set<Long> aborting = new HashSet<>();

    /** @param aborted as in a Fetch response, where null means none */
    public CommitFilter(List<AbortedTransaction> aborted) {
        ahead.addAll(Objects.requireNonNullElse(aborted, List.of()));
    }

    /** Must be called for every batch, in offset order. It is false for control batches and aborted ones. */
    public boolean isCommitted(BatchView batch) {
        return isCommitted(batch.lastOffset(), batch.producerId(), batch.transactional(), batch.control());
    }

    /** As the other, from the fields of a batch header. */
    public boolean isCommitted(long lastOffset, long producerId, boolean transactional, boolean control) {
        while (!ahead.isEmpty() && ahead.peek().firstOffset() <= lastOffset) {
            aborting.add(ahead.remove().producerId());
        }
        if (control) {
            aborting.remove(producerId);
            return false;
        }
        return !transactional || !aborting.contains(producerId);
    }
}
