package io.kagami.broker.bucket.offload;

import io.kagami.broker.partition.core.OffloadRoom;
import io.kagami.log.LogOptions;
import io.kagami.log.clean.core.RetentionPlan;
import io.kagami.log.clean.core.SegmentFacts;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/** Decides what one offloading log evicts and rolls now. The local retention comes first, and then the room of its directory. */
final class EvictionPlan {
    /** A last segment of this size outlasts the local retention, because alignments and elections read the last batch. */
    static final int SMALL_BYTES = 1 << 20;

    private static final int SEGMENTS_PER_MARGIN = 8;
    /** Segments grow with a log that cannot be evicted, which bounds their number in an outage. */
    private static final int SEGMENTS_PER_LOG = 8;

    private final List<SegmentFacts> segments;
    private final SegmentFacts active;
    private final LogOptions.Tiering tiering;
    private final long licensedEnd;
    private final long preferredEnd;
    private final long nowMs;
    private final long dueEnd;
    private int evicted;
    private long keptBytes;
    private boolean urgent;

    /**
     * @param licensedEnd nothing from here on is evicted
     * @param preferredEnd what follows is evicted only if the mirror would otherwise wait
     */
    EvictionPlan(
            List<SegmentFacts> facts, LogOptions.Tiering tiering, long licensedEnd, long preferredEnd, long nowMs) {
        this.segments =
                facts.stream().map(each -> each.withoutFutureTimestamps(nowMs)).toList();
        this.active = segments.get(segments.size() - 1);
        this.tiering = tiering;
        this.licensedEnd = licensedEnd;
        this.preferredEnd = Math.min(licensedEnd, preferredEnd);
        this.nowMs = nowMs;
        keptBytes = segments.stream().mapToLong(SegmentFacts::sizeInBytes).sum();
        boolean keepsLast = segments.get(Math.max(0, segments.size() - 2)).sizeInBytes() <= SMALL_BYTES;
        dueEnd = RetentionPlan.of(
                        segments,
                        0,
                        Math.min(active.baseOffset(), active.endOffset() - (keepsLast ? 1 : 0)),
                        new RetentionPlan.Limits(true, tiering.localMs(), tiering.localBytes()),
                        nowMs)
                .startOffset();
        evictWhile(Math.min(dueEnd, this.preferredEnd), () -> true);
    }

    /**
     * Evicts further segments of one directory, from its largest logs first.
     *
     * @param usableBytes the room if these logs were empty
     */
    static void makeRoom(Collection<EvictionPlan> plans, OffloadRoom room, long usableBytes) {
        List<EvictionPlan> bySize = plans.stream()
                .sorted(Comparator.comparingLong(plan -> -plan.keptBytes))
                .toList();
        long roomBytes =
                usableBytes - plans.stream().mapToLong(plan -> plan.keptBytes).sum();
        for (EvictionPlan plan : bySize) {
            long allowedBytes = plan.keptBytes + roomBytes - 2 * room.marginBytes();
            roomBytes += plan.evictWhile(
                    Math.min(plan.preferredEnd, plan.active.endOffset() - 1), () -> plan.keptBytes > allowedBytes);
        }
        long leftBytes = Math.max(0, roomBytes);
        for (EvictionPlan plan : bySize) {
            plan.evictWhile(plan.licensedEnd, () -> room.mustShrink(plan.keptBytes, leftBytes));
            plan.urgent = leftBytes < 2 * room.marginBytes() && room.exceedsShare(plan.keptBytes, leftBytes);
        }
    }

    /** Returns the bytes. */
    private long evictWhile(long endOffset, BooleanSupplier needed) {
        long beforeBytes = keptBytes;
        while (evicted + 1 < segments.size()
                && segments.get(evicted).endOffset() <= endOffset
                && needed.getAsBoolean()) {
            keptBytes -= segments.get(evicted++).sizeInBytes();
        }
        return beforeBytes - keptBytes;
    }

    /** The new local start offset, or 0 if it stays. */
    long evictedEnd() {
        return evicted == 0 ? 0 : segments.get(evicted).baseOffset();
    }

    /** How far the log would be evicted if it were offloaded. */
    long wantedEnd() {
        return urgent ? active.baseOffset() : dueEnd;
    }

    /** Whether the directory needs the room before the next regular round. */
    boolean isUrgent() {
        return urgent;
    }

    /** The base offset of the active segment, if that should end. Only whole segments are evicted, and one can be as large as the disk. */
    OptionalLong roll(OffloadRoom room) {
        long bytesMax = urgent ? 0 : Long.MAX_VALUE;
        if (room.marginBytes() > 0) {
            bytesMax = Math.min(bytesMax, room.marginBytes() / SEGMENTS_PER_MARGIN);
        }
        if (tiering.localBytes() >= 0) {
            bytesMax = Math.min(bytesMax, Math.max(SMALL_BYTES, tiering.localBytes() / 2));
        }
        long sinceMs = active.firstTimestampMs() < 0 ? active.largestTimestampMs() : active.firstTimestampMs();
        boolean aged = segments.size() == 1 && tiering.localMs() >= 0 && nowMs - sinceMs > tiering.localMs();
        return active.sizeInBytes() > (aged ? 0 : Math.max(bytesMax, keptBytes / SEGMENTS_PER_LOG))
                ? OptionalLong.of(active.baseOffset())
                : OptionalLong.empty();
    }
}
