package io.kagami.mirror.push;

import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.InflatedTooLarge;
import io.kagami.protocol.records.RecordCursor;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Opens the batches of one task on a reader thread. A tiny batch can decompress to an eighth of the heap, so only one task of the process
 * reads large ones at a time. Not thread-safe.
 */
final class Decompression implements AutoCloseable {
    private static final int LARGE_BYTES = BatchView.INFLATED_BYTES_MAX / 16;
    private static final ReentrantLock LARGE = new ReentrantLock(true);

    private long batchBytes;
    private boolean locked;

    /** Blocks if the batch is large, and another task has opened one. The cursor must not be kept after {@link #close}. */
    RecordCursor open(BatchView batch) {
        batchBytes = 0;
        return new RecordCursor(batch, BatchView.INFLATED_BYTES_MAX, this::onInflated);
    }

    /** Empty if the batch is large. It never blocks. */
    static Optional<RecordCursor> openIfSmall(BatchView batch) {
        try {
            return Optional.of(new RecordCursor(batch, LARGE_BYTES, bytes -> {}));
        } catch (InflatedTooLarge large) {
            return Optional.empty();
        }
    }

    private void onInflated(int bytes) {
        batchBytes += bytes;
        if (batchBytes > LARGE_BYTES && !locked) {
            LARGE.lock();
            locked = true;
        }
    }

    @Override
    public void close() {
        if (locked) {
            locked = false;
            LARGE.unlock();
        }
    }
}
