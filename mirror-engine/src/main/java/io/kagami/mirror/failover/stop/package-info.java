/** Failovers and drains, their dry runs and their receipts. */
package io.kagami.mirror.failover.stop;
