/**
 * Forwards clients' writes to the source, on the partition leaders. {@code ForwardLeader} passes a write to its {@code PartitionForward}, where it waits
 * in its producer's {@code ProducerQueue}. {@code SourceWriter} sends it, and it is acknowledged when the mirror has copied it back.
 */
package io.kagami.mirror.forward.leader;
