/**
 * Syncs consumer group offsets and topic configs from the source, once per mirror.
 *
 * <p>{@code Syncs} runs {@code GroupSync} and {@code ConfigSync} in rounds. This package sees partitions only through
 * {@link io.kagami.mirror.peer.PartitionLeaders}.
 */
package io.kagami.mirror.sync;
