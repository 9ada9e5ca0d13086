/**
 * Work that runs on a partition's leader: its lifecycle, epoch fencing and the stop sequence.
 *
 * <p>{@code MirrorLeader} keeps a {@code PartitionLifecycle} per partition. Each event goes through {@code StateWriter}, which stores the new state before
 * its action starts: alignment, fetching, {@code EpochBump} or {@code StopRunner}.
 */
package io.kagami.mirror.leader;
