package io.kagami.broker.metadata.core;

/**
 * A leader's proposal of a new head.
 *
 * @param head still with the revision of the head that it replaces
 * @param oldestRound the lowest round of the objects that it adds, which must not lie below the floor
 */
public record HeadUpdate(PartitionId partition, int leaderEpoch, BucketHead head, long oldestRound) {}
