/** What all coordinators' shards have in common. */
package io.kagami.broker.partition.shard.core;
