/** What the loss ledger stores: entries and receipts, and their JSON form. */
package io.kagami.protocol.ledger;
