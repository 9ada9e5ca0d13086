/**
 * One Raft group for metadata: its API, its durable store and its loop.
 *
 * <p>{@link io.kagami.raft.RaftLoop} drives a {@link io.kagami.raft.Replica}. The replica decodes messages ({@code wire}), runs MicroRaft
 * while the node is a member ({@code consensus}), and adds founding, observers, proposal forwarding and voter changes ({@code group}).
 */
package io.kagami.raft;
