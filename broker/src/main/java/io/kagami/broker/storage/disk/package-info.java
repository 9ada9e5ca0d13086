/**
 * Watches the free space of this node's directories, and tells the other brokers which of them are full. The appends themselves are stopped by
 * {@link io.kagami.log.disk.DiskSpace}, and {@link io.kagami.broker.partition.core.FullDisks} decides what a full disk means for a partition.
 */
package io.kagami.broker.storage.disk;
