/** The loss ledger and the receipts in {@code __mirror_ledger}. */
package io.kagami.broker.mirror.ledger;
