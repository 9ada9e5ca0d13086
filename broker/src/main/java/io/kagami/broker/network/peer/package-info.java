/** Connections to the other nodes of the cluster. {@link io.kagami.broker.network.peer.ClusterNetwork} builds them. */
package io.kagami.broker.network.peer;
