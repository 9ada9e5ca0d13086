/**
 * The API and the ports of one Raft group for metadata.
 *
 * <p>{@link io.kagami.raft.runtime.RaftLoop} drives a {@link io.kagami.raft.runtime.Replica}. The replica decodes messages ({@code wire}), runs MicroRaft
 * while the node is a member ({@code consensus}), and adds founding, observers, proposal forwarding and voter changes ({@code group}).
 */
package io.kagami.raft;
