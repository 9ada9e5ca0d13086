package io.kagami.broker.transaction.core;

/**
 * Bounds of a {@link TxnShard}.
 *
 * @param timeoutMaxMs transaction.max.timeout.ms
 * @param expirationMs transactional.id.expiration.ms: an id that has been idle for so long is forgotten
 * @param idsMax ids of one shard; beyond it new ones are told to come back
 */
public record TxnLimits(int timeoutMaxMs, long expirationMs, int idsMax) {
    public static final TxnLimits DEFAULT = new TxnLimits(900_000, 604_800_000, 1_000_000);
}
