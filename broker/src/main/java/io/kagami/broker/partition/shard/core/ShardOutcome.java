package io.kagami.broker.partition.shard.core;

import java.util.List;

/** What an event leads to. Owner's order: append its records, call {@link Shard#onWritten}, and send the replies when the records are committed. */
public interface ShardOutcome {
    /** Whether there are records to append. */
    boolean writes();

    List<? extends Reply> replies();

    /** An answer to the request that came with a token. */
    interface Reply {
        long token();

        Object body();
    }
}
