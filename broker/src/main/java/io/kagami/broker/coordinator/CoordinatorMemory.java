package io.kagami.broker.coordinator;

import io.kagami.broker.core.shard.Allowance;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The limit on the estimated heap that all group and transaction shards of this node share. Thread-safe. */
public final class CoordinatorMemory {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorMemory.class);
    private static final long WARNING_INTERVAL_MS = 60_000;
    private static final int HEAP_DIVISOR = 4;
    /** What exists already may grow by this fraction of the limit above it. */
    private static final int RESERVE_DIVISOR = 4;

    private final long limit;
    private final LongSupplier awakeMs;
    private final AtomicLong used = new AtomicLong();
    private final AtomicLong nextWarningMs = new AtomicLong(Long.MIN_VALUE);

    /** @param limit in bytes, or 0 for a quarter of the maximum heap */
    public CoordinatorMemory(long limit, LongSupplier awakeMs) {
        this.limit = limit > 0 ? limit : Runtime.getRuntime().maxMemory() / HEAP_DIVISOR;
        this.awakeMs = awakeMs;
    }

    public long limit() {
        return limit;
    }

    public long used() {
        return used.get();
    }

    Share newShare() {
        return new Share();
    }

    private boolean reserve(long bytes, boolean existing) {
        long excessMax = existing ? limit / RESERVE_DIVISOR : 0;
        long before = used.getAndUpdate(now -> now + bytes - limit <= excessMax ? now + bytes : now);
        if (before + bytes - limit <= excessMax) {
            return true;
        }
        long nowMs = awakeMs.getAsLong();
        long dueMs = nextWarningMs.get();
        if (nowMs >= dueMs && nextWarningMs.compareAndSet(dueMs, nowMs + WARNING_INTERVAL_MS)) {
            LOG.atWarn()
                    .addKeyValue("usedBytes", before)
                    .addKeyValue("limitBytes", limit)
                    .log(
                            "Groups, offsets and transactional IDs have reached their memory limit, so requests that add more are refused. "
                                    + "Delete unused groups, or raise the heap or coordinator.state.max.bytes");
        }
        return false;
    }

    /** The part of one shard, used on its loop only. What it grants is reserved until {@link #settle}, so that two shards cannot take the same room. */
    final class Share implements Allowance {
        private long held;

        @Override
        public boolean grants(long bytes, boolean existing) {
            boolean granted = reserve(bytes, existing);
            if (granted) {
                held += bytes;
            }
            return granted;
        }

        /** @param bytes what the shard holds now, which may be above the limit */
        void settle(long bytes) {
            if (bytes != held) {
                used.addAndGet(bytes - held);
                held = bytes;
            }
        }
    }
}
