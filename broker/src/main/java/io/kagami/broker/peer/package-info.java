/** Connections to the other nodes of the cluster. {@link io.kagami.broker.peer.ClusterNetwork} builds them. */
package io.kagami.broker.peer;
