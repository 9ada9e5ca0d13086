/** Pure core of the transaction coordinator. */
package io.kagami.broker.transaction.core;
