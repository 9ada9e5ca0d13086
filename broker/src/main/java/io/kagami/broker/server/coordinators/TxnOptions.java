package io.kagami.broker.server.coordinators;

import io.kagami.broker.transaction.TxnTopic;
import io.kagami.broker.transaction.core.TxnLimits;

/**
 * What the transaction family is told by the configuration.
 *
 * @param topic how {@code __transaction_state} is made
 */
public record TxnOptions(TxnTopic topic, TxnLimits limits) {}
