/** The messages between nodes and their encoding. */
package io.kagami.raft.wire;
