package io.kagami.mirror.push.leader;

import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.InflatedTooLarge;
import io.kagami.protocol.records.InflationLimit;
import io.kagami.protocol.records.RecordCursor;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Opens the batches of one task on a reader thread. A tiny batch can decompress to an eighth of the heap, so only one task of the process
 * reads large ones at a time. Not thread-safe.
 */
final class Decompression implements AutoCloseable {
    private static final AtomicReference<CompletableFuture<Void>> LAST_TURN =
            new AtomicReference<>(CompletableFuture.completedFuture(null));

    /** The next task waits for it. Null unless this task has opened a large batch. */
    private CompletableFuture<Void> turn;

    /** Empty if the batch is large. It never blocks. */
    static Optional<RecordCursor> openIfSmall(BatchView batch) {
        try {
            return Optional.of(new RecordCursor(batch, InflationLimit.smallBytesMax()));
        } catch (InflatedTooLarge large) {
            return Optional.empty();
        }
    }

    /** Blocks while another task has opened a large batch. The cursor must not be kept after {@link #close}. */
    RecordCursor openLarge(BatchView batch) {
        if (turn == null) {
            turn = new CompletableFuture<>();
            LAST_TURN.getAndSet(turn).join();
        }
        return new RecordCursor(batch, InflationLimit.bytesMax());
    }

    @Override
    public void close() {
        if (turn != null) {
            turn.complete(null);
            turn = null;
        }
    }
}
