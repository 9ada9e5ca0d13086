/**
 * Hung disks. {@link io.kagami.broker.storage.hang.DiskWatchLoop} samples this node's disk calls and decides when it stops its heartbeats.
 * {@link io.kagami.broker.storage.hang.HangReports} exchanges the findings between nodes, so that each can name every hung disk of the cluster.
 */
package io.kagami.broker.storage.hang;
