/**
 * Writes the partitions that this node leads to the mirror's cluster, at identical offsets. {@link io.kagami.mirror.push.leader.PushLeader} has one
 * {@code PartitionPush} for each. That checks the target's log with {@code LogComparer}, takes a generation, and starts a {@code PushWriter}, which
 * lasts until the first error. {@code ChunkEncoder} turns the log into writes, {@code PushWindow} bounds them, and a {@code PushConnection} sends them.
 */
package io.kagami.mirror.push.leader;
