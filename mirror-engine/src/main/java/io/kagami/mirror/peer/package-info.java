/**
 * The calls between a mirror's coordinator and its partition leaders, on the same node or another.
 *
 * <p>{@code LeaderCalls} and {@code CoordinatorCalls} declare them. {@code PartitionLeaders} and {@code CoordinatorLink} route them.
 */
package io.kagami.mirror.peer;
