package io.kagami.broker.api.produce;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds what checking the batches of one request may cost, since a few compressed bytes can stand for many records. The first batch is always
 * checked, so a producer that retries the others makes progress. Thread-safe, because a forwarded batch may be checked later.
 */
final class ProduceBudget {
    private static final int INFLATED_PER_SENT_BYTE = 16;

    private final int batchBytesMax;
    private final AtomicLong inflatedLeft;
    private final AtomicLong heapLeft;

    ProduceBudget(int batchBytesMax) {
        this.batchBytesMax = batchBytesMax;
        this.inflatedLeft = new AtomicLong(batchBytesMax);
        this.heapLeft = new AtomicLong(batchBytesMax);
    }

    /** What one batch may decompress to. */
    int batchBytesMax() {
        return batchBytesMax;
    }

    /** Adds the share of a batch with this size, and returns whether the batch may be checked. */
    boolean admit(int sentBytes) {
        return inflatedLeft.addAndGet((long) INFLATED_PER_SENT_BYTE * sentBytes) > 0 && heapLeft.get() > 0;
    }

    void chargeInflated(int bytes) {
        inflatedLeft.addAndGet(-bytes);
    }

    /** For what stays in memory until the response: recompressed batches and the errors of records. */
    void chargeHeap(int bytes) {
        heapLeft.addAndGet(-bytes);
    }
}
