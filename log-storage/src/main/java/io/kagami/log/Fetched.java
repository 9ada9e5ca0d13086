package io.kagami.log;

import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Batches that are verified, and that can be read and sent without the disk. The caller closes the slice.
 *
 * @param aborted those that overlap the slice, if the fetch is {@link LogFetch.Kind#COMMITTED}
 * @param endOffset the offset after the batches; ask only while the slice is open
 */
public record Fetched(Optional<LogSlice> slice, List<AbortedTxn> aborted, LongSupplier endOffset) {
    static final Fetched NOTHING = new Fetched(Optional.empty(), List.of(), () -> Long.MAX_VALUE);

    /** Whether the log goes on behind the batches, below the offset: in a later segment, or beyond the byte limit. */
    public boolean endsBelow(long upperOffset) {
        try {
            return endOffset.getAsLong() < upperOffset;
        } catch (StaleViewException | StorageFault e) {
            return true; // The log has changed or is damaged, so the response should not wait.
        }
    }
}
