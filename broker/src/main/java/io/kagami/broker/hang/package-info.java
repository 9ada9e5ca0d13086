/**
 * Hung disks. {@link io.kagami.broker.hang.DiskWatchLoop} samples this node's disk calls and decides when it stops its heartbeats.
 * {@link io.kagami.broker.hang.HangReports} exchanges the findings between nodes, so that each can name every hung disk of the cluster.
 */
package io.kagami.broker.hang;
