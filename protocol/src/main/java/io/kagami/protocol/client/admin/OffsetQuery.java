package io.kagami.protocol.client.admin;

import org.apache.kafka.common.IsolationLevel;

/** The offset that ListOffsets looks up. */
public record OffsetQuery(long timestamp, IsolationLevel isolation, int replicaId) {
    private static final long LATEST = -1;
    private static final int CONSUMER = -1;
    private static final int DEBUGGING_REPLICA = -2;

    public static final OffsetQuery LOG_START = new OffsetQuery(-2, IsolationLevel.READ_UNCOMMITTED, CONSUMER);

    /** The first offset that is not in tiered storage only (KIP-405). It is 0 on a broker that is too old for tiered storage. */
    public static final OffsetQuery LOCAL_LOG_START = new OffsetQuery(-4, IsolationLevel.READ_UNCOMMITTED, CONSUMER);

    public static final OffsetQuery LAST_STABLE = committed(LATEST);
    public static final OffsetQuery HIGH_WATERMARK = new OffsetQuery(LATEST, IsolationLevel.READ_UNCOMMITTED, CONSUMER);

    /** A follower serves this too, with its own log end offset. */
    public static final OffsetQuery LOG_END =
            new OffsetQuery(LATEST, IsolationLevel.READ_UNCOMMITTED, DEBUGGING_REPLICA);

    /** Any ListOffsets timestamp, as a read_committed consumer. The offset is -1 if no record is that new. */
    public static OffsetQuery committed(long timestamp) {
        return new OffsetQuery(timestamp, IsolationLevel.READ_COMMITTED, CONSUMER);
    }
}
