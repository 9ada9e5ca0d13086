/** Runs the decisions of {@code core.replication}: fetching from leaders, ISR changes, heartbeats and the controller. Start with {@link io.kagami.broker.replication.ReplicationLoop}. */
package io.kagami.broker.replication;
