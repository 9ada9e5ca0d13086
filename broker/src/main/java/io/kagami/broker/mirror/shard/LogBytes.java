package io.kagami.broker.mirror.shard;

import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Batches of a log copied into memory, for looks that are rare. */
public final class LogBytes {
    private LogBytes() {}

    /**
     * Whole batches from the one on that holds the offset, or the next when none does; at least one.
     *
     * @return null when there is none
     */
    public static ByteBuffer read(LogView view, long offset, int max) throws IOException {
        Optional<LogSlice> found = view.read(offset, Long.MAX_VALUE, max, true);
        if (found.isEmpty()) {
            return null;
        }
        try (LogSlice slice = found.get()) {
            return slice.read();
        }
    }
}
