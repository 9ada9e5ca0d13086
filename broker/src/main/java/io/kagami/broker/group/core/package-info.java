/** The decisions of one shard of the group coordinator, without I/O. {@code GroupShard} passes each request to its protocol. */
package io.kagami.broker.group.core;
