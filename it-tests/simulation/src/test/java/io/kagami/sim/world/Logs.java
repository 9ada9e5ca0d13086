package io.kagami.sim.world;

import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Reads a node's log for a check, which takes no simulated time. */
public final class Logs {
    private Logs() {}

    /** From the batch that contains the offset to the log end. */
    public static List<RecordBatch> batches(LogView log, long from) {
        List<RecordBatch> batches = new ArrayList<>();
        for (long next = from;
                next < log.endOffset();
                next = batches.get(batches.size() - 1).nextOffset()) {
            Optional<LogSlice> found = log.read(next, log.endOffset(), Integer.MAX_VALUE, true);
            if (found.isEmpty()) {
                break;
            }
            try (LogSlice slice = found.get()) {
                MemoryRecords.readableRecords(slice.read()).batches().forEach(batches::add);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return batches;
    }
}
