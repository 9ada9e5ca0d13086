package io.kagami.broker.transaction.core;

/**
 * What {@code __transaction_state} holds.
 *
 * @param value null for a tombstone
 */
public record TxnRecord(String id, Txn value) {
    static TxnRecord of(Txn txn) {
        return new TxnRecord(txn.id(), txn);
    }
}
