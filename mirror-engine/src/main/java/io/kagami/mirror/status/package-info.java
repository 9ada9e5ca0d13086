/**
 * The boundary between per-mirror work and partition leaders, which may run on different brokers.
 *
 * <p>{@code PartitionLeaders} carries requests to the leaders. {@code LeaderEvents} and {@code RetentionCheck} are the opposite direction.
 */
package io.kagami.mirror.status;
