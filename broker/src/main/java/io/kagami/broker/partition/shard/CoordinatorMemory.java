package io.kagami.broker.partition.shard;

import io.kagami.broker.node.HeapPlan;
import io.kagami.broker.node.ShardSize;
import io.kagami.broker.partition.shard.core.Allowance;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The limit on the estimated heap that all group, transaction and mirror shards of this node share. Thread-safe. */
public final class CoordinatorMemory {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorMemory.class);
    private static final long WARNING_INTERVAL_MS = 60_000;

    private final long limit;
    private final LongSupplier awakeMs;
    private final AtomicLong used = new AtomicLong();
    private final AtomicLong usedByOffsets = new AtomicLong();
    private final AtomicLong nextWarningMs = new AtomicLong(Long.MIN_VALUE);

    private final Share ofMirrors = new Share();
    private final Map<TopicPartition, ShardSize> mirrorShards = new HashMap<>();
    private long mirrorBytes;

    /** @param limit in bytes */
    public CoordinatorMemory(long limit, LongSupplier awakeMs) {
        this.limit = limit;
        this.awakeMs = awakeMs;
    }

    public long limit() {
        return limit;
    }

    public long used() {
        return used.get();
    }

    public Share newShare() {
        return new Share();
    }

    /** @param bytes what the partition of {@code __mirror_state} and its mirrors hold now. It is asked under a lock, so that no older answer wins. */
    public synchronized void settleMirrors(TopicPartition shard, LongSupplier bytes) {
        long held = bytes.getAsLong();
        ShardSize before = held > 0
                ? mirrorShards.put(shard, new ShardSize(held, 0, 0, Integer.MAX_VALUE))
                : mirrorShards.remove(shard);
        mirrorBytes += held - (before == null ? 0 : before.bytes());
        ofMirrors.settle(mirrorBytes, mirrorBytes);
    }

    public synchronized Map<TopicPartition, ShardSize> mirrorShards() {
        return Map.copyOf(mirrorShards);
    }

    /** The bytes of offsets that mirrors may add. It can be negative. */
    public long syncedRoom() {
        return Allowance.syncedShare(limit) - used();
    }

    private long excessMax(boolean existing) {
        return existing ? HeapPlan.coordinatorReserveBytes(limit) : 0;
    }

    private boolean reserve(long bytes, long excessMax) {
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
                                    + "Raise the heap or coordinator.state.max.bytes, or delete unused groups with their offsets");
        }
        return false;
    }

    /** The part of one shard or other owner, which uses it from one thread at a time. What it grants is reserved until {@link #settle}, so that two shards cannot take the same room. */
    public final class Share implements Allowance {
        private long held;
        private long heldByOffsets;

        @Override
        public boolean grantsOffset(long bytes, boolean existing, boolean synced) {
            return take(bytes, synced && !existing ? Allowance.syncedShare(limit) - limit : excessMax(existing));
        }

        /** Offsets count only up to the mirrors' share here, because a node that takes over the shards of another can have any amount of them. */
        @Override
        public boolean grants(long bytes, boolean existing) {
            return take(bytes, Math.max(excessMax(existing), usedByOffsets.get() - Allowance.syncedShare(limit)));
        }

        private boolean take(long bytes, long excessMax) {
            boolean granted = reserve(bytes, excessMax);
            if (granted) {
                held += bytes;
            }
            return granted;
        }

        /** @param bytes what the shard holds now, which may be above the limit */
        public void settle(long bytes, long offsetBytes) {
            if (offsetBytes != heldByOffsets) {
                usedByOffsets.addAndGet(offsetBytes - heldByOffsets);
                heldByOffsets = offsetBytes;
            }
            if (bytes != held) {
                used.addAndGet(bytes - held);
                held = bytes;
            }
        }
    }
}
