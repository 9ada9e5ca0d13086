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
    private static final ReentrantLock LARGE = new ReentrantLock(true);

    private boolean locked;

    /** Empty if the batch is large. It never blocks. */
    static Optional<RecordCursor> openIfSmall(BatchView batch) {
        try {
            return Optional.of(new RecordCursor(batch, RecordCursor.SMALL_BYTES_MAX));
        } catch (InflatedTooLarge large) {
            return Optional.empty();
        }
    }

    /** Blocks while another task has opened a large batch. The cursor must not be kept after {@link #close}. */
    RecordCursor openLarge(BatchView batch) {
        if (!locked) {
            LARGE.lock();
            locked = true;
        }
        return new RecordCursor(batch, BatchView.INFLATED_BYTES_MAX);
    }

    @Override
    public void close() {
        if (locked) {
            locked = false;
            LARGE.unlock();
        }
    }
}
