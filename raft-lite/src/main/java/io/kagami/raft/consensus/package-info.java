/** Runs MicroRaft on the raft loop. No other package sees its classes; {@link io.kagami.raft.consensus.Consensus} is the entry point. */
package io.kagami.raft.consensus;
