/**
 * Work that runs once per mirror: the commands, with one subpackage per feature (KIP-1279's ClusterMirrorCoordinator).
 *
 * <p>A command validates its topics, writes their desired state to the metadata log, and waits for the leaders to reach it. This package sees partitions
 * only through {@link io.kagami.mirror.peer.PartitionLeaders}.
 */
package io.kagami.mirror.coordinator;
