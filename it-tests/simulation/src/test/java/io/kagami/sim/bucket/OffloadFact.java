package io.kagami.sim.bucket;

/** What a run has done with offloaded records. */
public enum OffloadFact {
    EVICTION,
    /** A consumer got the right batches from below its leader's local start offset. */
    REMOTE_READ,
    /** Some of them were aborted. */
    REMOTE_ABORT,
    REMOTE_TIME_LOOKUP,
    /** A replica began above records that it has never had. */
    REBUILT_REPLICA,
    TRUNCATION,
    /** A pin has kept the truncated records. */
    KEPT_RECORDS,
    DELETION,
    PUSH,
    HANDOVER,
    LAZY_RECOVERY,
    /** All replicas have a whole log again. */
    DOWNLOAD
}
