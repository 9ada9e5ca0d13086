package io.kagami.broker.node;

/**
 * How much a shard holds.
 *
 * @param bytes see {@code Shard.bytes}
 * @param joinBytes what one more member in each group would add. Synced groups have none until a failover.
 * @param ids of groups or transactional producers
 * @param idsMax the number at which new IDs are refused
 */
public record ShardSize(long bytes, long joinBytes, int ids, int idsMax) {
    /** Of a shard that is not loaded. */
    public static final ShardSize UNKNOWN = new ShardSize(0, 0, 0, Integer.MAX_VALUE);
}
