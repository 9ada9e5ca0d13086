package io.kagami.sim.bucket;

/** What a run with a bucket has done and checked. */
public enum BucketFact {
    COMPLETE_POINT,
    PARTIAL_POINT,
    CHUNK,
    INDEX_PAGE,
    /** A head ends before that of the previous point. */
    LOWERED_HEAD,
    /** A point lacks records that compaction had removed. */
    COMPACTED_COPY,
    EXPIRED_POINT,
    COLLECTED_OBJECT,
    /** Only a pin kept the point of a recovery. */
    PINNED_RECOVERY,
    /** A recovery was repeated after a power loss. */
    REPEATED_RECOVERY,
    /** A lost or corrupt object was in use, and the last point is intact. */
    HEALED,
    /** A recovered cluster has served records that it had not downloaded. */
    LAZY_RECOVERY,
    FROZEN_CLUSTER,
    FAILOVER,
    CUT,
    /** A second cluster has stored a point beside the first. */
    TAKE_OVER,
    /** A cluster was recovered from a point that references the objects of an earlier cluster. */
    INHERITED_TWICE,
    /** The lost clusters of a chain of recoveries were deleted without accepting a loss. */
    CLEANED_UP,
    PASSED_CHECK
}
