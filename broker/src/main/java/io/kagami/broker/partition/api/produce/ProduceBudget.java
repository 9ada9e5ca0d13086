package io.kagami.broker.partition.api.produce;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds what checking the batches of one request may cost, since a few compressed bytes can stand for many records. The first batch is always
 * checked, so a producer that retries the others makes progress. Thread-safe, because a forwarded batch may be checked later.
 */
final class ProduceBudget {
    private static final int INFLATED_PER_SENT_BYTE = 16;

    // Records and headers count with their smallest uncompressed size, so an uncompressed batch always pays for itself.
    private static final int RECORD_BYTES = 7;
    private static final int HEADER_BYTES = 2;
    /** Over two million records, which is more than a producer's default request of 1 MiB holds. */
    private static final int PARSED_BYTES_FREE = 16 << 20;

    private final int batchBytesMax;
    private final AtomicLong inflatedLeft;
    private final AtomicLong heapLeft;
    private final AtomicLong parsedLeft = new AtomicLong(PARSED_BYTES_FREE);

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
        long inflated = inflatedLeft.addAndGet((long) INFLATED_PER_SENT_BYTE * sentBytes);
        long parsed = parsedLeft.addAndGet(sentBytes);
        return inflated > 0 && parsed > 0 && heapLeft.get() > 0;
    }

    void chargeParsed(long records, long headers) {
        parsedLeft.addAndGet(-RECORD_BYTES * records - HEADER_BYTES * headers);
    }

    /** The headers of a malformed record were parsed but not counted, so all that the batch decompressed to counts. */
    void chargeMalformed(long inflatedBytes) {
        parsedLeft.addAndGet(-inflatedBytes);
    }

    void chargeInflated(int bytes) {
        inflatedLeft.addAndGet(-bytes);
    }

    /** For what stays in memory until the response: recompressed batches and the errors of records. */
    void chargeHeap(int bytes) {
        heapLeft.addAndGet(-bytes);
    }
}
