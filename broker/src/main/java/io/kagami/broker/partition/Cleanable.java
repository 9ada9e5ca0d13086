package io.kagami.broker.partition;

import io.kagami.log.PartitionLog;
import io.kagami.log.clean.Cleaned;
import io.kagami.log.clean.CleaningFailed;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Pace;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * A partition as compaction sees it.
 *
 * @param name topic and number
 * @param bound offset that compaction may not reach beyond, as it is now; any thread
 * @param loop of the partition
 * @param look has the partition find out whether its storage still works
 */
public record Cleanable(
        String name, PartitionLog log, LongSupplier bound, Compaction compaction, Executor loop, Runnable look) {
    /** Compacts the log once, on the calling thread. */
    public interface Compaction {
        Cleaned run(Compactor compactor, long nowMs, Executor loop) throws CleaningFailed, Pace.Stopped;
    }
}
