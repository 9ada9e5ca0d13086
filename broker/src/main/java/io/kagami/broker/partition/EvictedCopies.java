package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Mirroring;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.log.PartitionLog;
import io.kagami.log.RemoteLog;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Shows each replica's log the part of its head that has the log's own batches. After a truncation, the head can have other batches at the same
 * offsets. They are hidden until the replica has applied it, and for good from earlier views.
 */
final class EvictedCopies {
    /** The views between two truncations. */
    private static final class Era {
        volatile long limit = Long.MAX_VALUE;
        volatile Era next;
    }

    private final int self;
    private final Supplier<ClusterImage> images;
    private final BiFunction<PartitionId, Supplier<BucketHead>, RemoteLog> bucket;
    private final Map<PartitionId, Era> eras = new ConcurrentHashMap<>();

    EvictedCopies(
            int self, Supplier<ClusterImage> images, BiFunction<PartitionId, Supplier<BucketHead>, RemoteLog> bucket) {
        this.self = self;
        this.images = images;
        this.bucket = bucket;
    }

    RemoteLog of(PartitionId id, BucketHead head) {
        return bucket.apply(id, () -> head);
    }

    /** On the partition's loop. The log may be null. */
    void attach(PartitionId id, PartitionLog log) {
        Era era = eras.computeIfAbsent(id, any -> new Era());
        if (log != null && log.readable()) {
            log.readEvictedFrom(bucket.apply(id, () -> headFor(id, era)));
        }
    }

    /** On the partition's loop, before the replica acts on the image. */
    void follow(PartitionId id, PartitionLog log, PartitionImage partition) {
        long limit = limitOf(partition);
        Era era = eras.get(id);
        if (era != null && limit <= era.limit) {
            era.limit = limit;
            return;
        }
        Era next = new Era();
        next.limit = limit;
        if (era != null) {
            era.next = next;
        }
        eras.put(id, next);
        attach(id, log);
    }

    /** A mirror can create another topic with the same ID. */
    void onRemoved(PartitionId id) {
        Optional.ofNullable(eras.remove(id)).ifPresent(era -> era.limit = 0);
    }

    private long limitOf(PartitionImage partition) {
        Mirroring.Pending pending = partition.mirroring().pending().get(self);
        if (pending == null) {
            return Long.MAX_VALUE;
        }
        return pending.truncation().restarts() ? 0 : pending.truncation().offset();
    }

    private BucketHead headFor(PartitionId id, Era own) {
        ClusterImage image = images.get();
        long limit = image.partition(id)
                .filter(partition -> partition.hostedBy(self))
                .map(this::limitOf)
                .orElse(0L);
        for (Era later = own; later != null; later = later.next) {
            limit = Math.min(limit, later.limit);
        }
        BucketHead head = image.bucket().head(id);
        return limit >= head.endOffset() ? head : head.chunksBelow(limit);
    }
}
