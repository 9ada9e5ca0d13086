/** Prints the loss ledger and the receipts. */
package io.kagami.cli.ledger;
