package io.kagami.broker.mirror.shard;

import io.kagami.broker.mirror.core.StoreRow;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** A log of keyed records with one owner, who uses it on its {@link #loop()}. */
public interface RecordLog {
    /** Hears records in order. */
    interface Rows {
        /** @param value null when the key is forgotten */
        void row(long offset, byte[] key, byte[] value);
    }

    /** A reading from start to end, a bounded chunk at a time. */
    interface Scan {
        /** False when the end is reached. */
        boolean step(Rows rows);
    }

    /** For messages. */
    String name();

    Executor loop();

    /** How often the log was opened anew: what was learnt from an earlier one has to be read again. */
    int renewals();

    Scan scan();

    /** All or none; completes with the offset of the first. */
    CompletionStage<Long> append(List<StoreRow> rows);

    /** All that was appended so far is on the disks of all in-sync replicas. */
    CompletionStage<Void> force();
}
