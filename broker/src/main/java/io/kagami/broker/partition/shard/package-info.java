/**
 * Runs coordinator shards on the leaders of their partitions, on those partitions' loops.
 *
 * <p>A shard is what its partition of {@code __consumer_offsets} or {@code __transaction_state} says when it is read from start to end, plus who is
 * waiting right now. {@link io.kagami.broker.partition.shard.ShardRuntime} does the rest in this order: decide, append, replay, await the
 * high watermark, answer. The topics are compacted; a new leader reads all that is left, in chunks of 1 MiB and with memory for the latest values alone.
 */
package io.kagami.broker.partition.shard;
