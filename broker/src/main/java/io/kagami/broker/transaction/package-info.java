/** Runs the transaction coordinator on the partitions of {@code __transaction_state}, and writes its markers. */
package io.kagami.broker.transaction;
