package io.kagami.broker.transaction;

/**
 * The control record that commits or aborts a transaction in a partition.
 *
 * @param coordinatorEpoch the leader epoch of the {@code __transaction_state} partition that holds the decision
 * @param version the transaction version; from 2 on the marker has a higher producer epoch than the transaction
 */
public record Marker(long producerId, short producerEpoch, boolean commit, int coordinatorEpoch, short version) {}
