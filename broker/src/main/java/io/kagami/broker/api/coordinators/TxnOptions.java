package io.kagami.broker.api.coordinators;

import io.kagami.broker.coordinator.TxnTopic;
import io.kagami.broker.core.txn.TxnLimits;

/**
 * What the transaction family is told by the configuration.
 *
 * @param topic how {@code __transaction_state} is made
 */
public record TxnOptions(TxnTopic topic, TxnLimits limits) {}
