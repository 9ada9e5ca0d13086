package io.kagami.mirror.core.group;

/**
 * A group's position in one partition.
 *
 * @param offset negative if there is none
 */
public record GroupPosition(long offset, int leaderEpoch, String metadata) {}
