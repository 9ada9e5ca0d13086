package io.kagami.broker.partition.core;

/**
 * A follower's fetch of one partition, which acknowledges everything below its offset.
 *
 * @param startOffset the follower's log start offset
 * @param serving whether the follower serves consumers; see {@link ReadLease}
 */
public record FollowerFetch(
        int replica, long brokerEpoch, int leaderEpoch, long offset, long startOffset, boolean serving) {}
