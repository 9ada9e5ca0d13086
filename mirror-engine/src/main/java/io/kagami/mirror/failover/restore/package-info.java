/** Undoes a failover, and ends each refill once its topic has caught up. */
package io.kagami.mirror.failover.restore;
