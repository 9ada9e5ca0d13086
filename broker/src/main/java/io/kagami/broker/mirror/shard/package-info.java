/** Internal topics as replicated stores: routing to the leader of a shard, loading, and group commit. */
package io.kagami.broker.mirror.shard;
