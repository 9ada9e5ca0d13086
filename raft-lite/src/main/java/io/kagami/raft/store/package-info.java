/** The durable log, snapshots and votes of a node, with their repair and offline recovery. */
package io.kagami.raft.store;
