/**
 * Runs each partition that this broker leads: its lifecycle, epoch fencing and lag.
 *
 * <p>{@code MirrorLeader} keeps a {@code PartitionLifecycle} per partition. Each event goes through {@code StateWriter}, which stores the new state before
 * its action starts: alignment, fetching, {@code EpochBump} or {@code StopRunner}.
 */
package io.kagami.mirror.runtime.leader;
