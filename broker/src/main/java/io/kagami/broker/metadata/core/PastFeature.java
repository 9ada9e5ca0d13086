package io.kagami.broker.metadata.core;

/**
 * A change to the checks or effects of metadata records that every running node has. An old log must still replay to the state that its release has
 * reached, so the records ask which of these applied at their time. No other code needs to ask.
 */
enum PastFeature {
    /** Mirrors run on several nodes. */
    REPLICATED_MIRRORS(3),
    /** The metadata records lost replicas and the stamps of log directories, and elections compare logs. */
    REPLICA_LOSS(5),
    /** Stored operations and system ACLs. */
    OPERATIONS(5),
    /** The metadata checks role changes, and keeps the marks of an unfinished refill. */
    ROLE_RULES(6),
    /** Client quotas are stored with their source. */
    QUOTA_SYNC(7),
    /** A head can outrank a log that has lost records, which its leader then refills from the bucket. */
    BUCKET_REFILL(8),
    /** A topic can be pushed while it is mirrored. */
    RELAY(8);

    /** The first one that has the feature. */
    final int metadataVersion;

    PastFeature(int metadataVersion) {
        this.metadataVersion = metadataVersion;
    }
}
