/**
 * Dispatches the commands of one mirror to the features (KIP-1279's ClusterMirrorCoordinator).
 *
 * <p>A command validates its topics, writes their desired state to the metadata log, and waits for the leaders to reach it. This package sees partitions
 * only through {@link io.kagami.mirror.peer.PartitionLeaders}.
 */
package io.kagami.mirror.runtime.coordinator;
