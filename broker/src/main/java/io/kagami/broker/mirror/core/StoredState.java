package io.kagami.broker.mirror.core;

import io.kagami.mirror.core.PartitionState;

/**
 * A state as it is stored.
 *
 * @param leaderEpoch local leader epoch of the one who wrote it
 */
public record StoredState(PartitionState state, int leaderEpoch) {}
