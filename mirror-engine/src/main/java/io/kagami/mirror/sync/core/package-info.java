/** Decides to which offsets an unplanned failover sets the synced groups back, without clock, I/O or threads. */
package io.kagami.mirror.sync.core;
