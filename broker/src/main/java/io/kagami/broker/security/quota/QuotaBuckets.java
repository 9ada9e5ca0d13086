package io.kagami.broker.security.quota;

import io.kagami.broker.metadata.core.QuotaEntity;
import io.kagami.broker.node.TokenBucket;
import io.kagami.broker.security.core.QuotaType;
import io.kagami.broker.security.core.QuotaType.Limit;
import io.kagami.protocol.Printable;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * The token buckets of all clients, in bounded memory. Thread-safe.
 *
 * <p>Only a full bucket is dropped, so no debt is ever forgotten. While the table has no room, further clients share overflow buckets, which are
 * chosen by user and quota. A client that later gets its own bucket starts with the balance of its overflow bucket.
 */
final class QuotaBuckets {
    static final int BUCKETS_MAX = 20_000;

    /** The length of a SHA-256 digest in hexadecimal. Names that are kept as they are stay below it, so none equals a digest. */
    static final int NAME_CHARS_MAX = 64;

    private static final int OVERFLOW_BUCKETS = 1024;
    private static final long SWEEP_INTERVAL_NANOS = 1_000_000_000;

    /** The throttle times before and after a charge. */
    record Debt(int beforeMs, int afterMs) {}

    private final LongSupplier nanos;
    private final Map<Limit, TokenBucket> buckets = new HashMap<>();
    private final TokenBucket[] overflow = new TokenBucket[OVERFLOW_BUCKETS];
    private long sweptAtNanos;

    QuotaBuckets(LongSupplier nanos) {
        this.nanos = nanos;
        this.sweptAtNanos = nanos.getAsLong();
    }

    /** The limit with digests in place of long names. Only such limits may be charged or kept. */
    static Limit compact(Limit limit) {
        QuotaEntity entity = limit.sharedBy();
        return new Limit(
                limit.type(),
                new QuotaEntity(compact(entity.user()), compact(entity.clientId()), entity.ip()),
                limit.perSecond());
    }

    private static String compact(String name) {
        return name == null || name.length() < NAME_CHARS_MAX ? name : Printable.digest(name);
    }

    long nowNanos() {
        return nanos.getAsLong();
    }

    /** @param amount bytes or nanoseconds; a negative amount is a refund */
    synchronized Debt charge(Limit limit, long amount) {
        long nowNanos = nanos.getAsLong();
        TokenBucket own = buckets.get(limit);
        TokenBucket before = (own == null ? overflowOf(limit, nowNanos) : own).charge(0, limit.perSecond(), nowNanos);
        // One slow request, such as the first after a restart, must not block a client for long.
        TokenBucket after = limit.type() == QuotaType.REQUEST
                ? before.chargeAtMostOneSecondOfDebt(amount, limit.perSecond())
                : before.charge(amount, limit.perSecond(), nowNanos);
        if (own != null || hasRoom(nowNanos)) {
            buckets.put(limit, after);
        } else {
            overflow[overflowIndex(limit)] = after;
        }
        return new Debt(before.throttleMs(), after.throttleMs());
    }

    synchronized int size() {
        return buckets.size();
    }

    private boolean hasRoom(long nowNanos) {
        if (nowNanos - sweptAtNanos >= SWEEP_INTERVAL_NANOS) {
            sweptAtNanos = nowNanos;
            buckets.values().removeIf(bucket -> bucket.isFull(nowNanos));
        }
        return buckets.size() < BUCKETS_MAX;
    }

    private TokenBucket overflowOf(Limit limit, long nowNanos) {
        TokenBucket shared = overflow[overflowIndex(limit)];
        return shared == null ? TokenBucket.full(limit.type().burstSeconds(), nowNanos) : shared;
    }

    /** The client ID is left out, so that a user who invents client IDs fills only one overflow bucket for each quota. */
    private static int overflowIndex(Limit limit) {
        int hash = Objects.hash(limit.type().key(), limit.sharedBy().user(), Double.toString(limit.perSecond()));
        return Math.floorMod(hash, OVERFLOW_BUCKETS);
    }
}
