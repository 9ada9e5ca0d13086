/** Runs the decisions of {@code partition.core}: fetching from leaders, ISR changes, heartbeats and the controller. Start with {@link io.kagami.broker.partition.replication.ReplicationLoop}. */
package io.kagami.broker.partition.replication;
