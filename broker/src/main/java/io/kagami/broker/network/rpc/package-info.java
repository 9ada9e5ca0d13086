/** Calls between the brokers of a cluster, declared as Java interfaces. Start with {@link io.kagami.broker.network.rpc.NodeCalls}. */
package io.kagami.broker.network.rpc;
