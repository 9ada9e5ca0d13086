/** Connections to the other nodes of the cluster. */
package io.kagami.broker.peer;
