/** The decisions of leaders, followers, brokers and the controller, without I/O. {@link io.kagami.broker.partition.core.ReplicaState} is the center. */
package io.kagami.broker.partition.core;
