package io.kagami.broker.metadata.core;

/**
 * What is remembered of a deleted topic. A mirror that makes it again gives it the id that it has at the source, so clients take it for the one
 * they knew and believe no lower leader epoch.
 *
 * @param index of its deletion
 * @param leaderEpoch largest of its partitions
 */
public record RetiredTopic(String name, long index, int leaderEpoch) {}
