package io.kagami.broker.core.replication;

/**
 * A follower's fetch of one partition, which acknowledges everything below its offset.
 *
 * @param startOffset the follower's log start offset
 */
public record FollowerFetch(int replica, long brokerEpoch, int leaderEpoch, long offset, long startOffset) {}
