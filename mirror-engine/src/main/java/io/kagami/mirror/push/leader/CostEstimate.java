package io.kagami.mirror.push.leader;

import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.protocol.status.PushCost;
import java.util.LongSummaryStatistics;

/** Counts the holes that a push must fill. It reads a small log whole, and evenly spaced samples of a large one. It blocks on the disk and the bucket. */
final class CostEstimate {
    private static final int SAMPLES = 32;
    private static final int SAMPLE_BYTES = 256 << 10;

    /** Each downloads a whole extent. */
    private static final int BUCKET_SAMPLES = 8;

    /** The rate of transactions is measured in so many of the last offsets. */
    private static final int RECENT_OFFSETS = 2_000;

    private static final int RECENT_MARKERS_MIN = 20;
    private static final long RECENT_MS = 300_000;

    private CostEstimate() {}

    /** @param sweeps whether the target's cleaner can remove fillers */
    static PushCost of(LeaderLog log, PushProgress.Origin origin, boolean sweeps, long nowMs) {
        long from = Math.max(origin.startOffset(), origin.fillOffset());
        long offset = Math.max(from, log.view().startOffset());
        long end = log.lastStableOffset();
        long counted = offset - from;
        double extrapolated = 0;
        double runs = counted > 0 ? 1 : 0;
        boolean fills = false;
        boolean cheap = log.view().isLocalFrom(from) || PushLag.bytesFrom(log, from) <= SAMPLES * SAMPLE_BYTES;
        for (int left = cheap ? SAMPLES : BUCKET_SAMPLES; offset < end; left--) {
            Batches sample = Batches.await(log, offset, SAMPLE_BYTES);
            long next = Math.max(sample.nextOffset(), offset + (end - offset) / left);
            LongSummaryStatistics gaps = gaps(sample, offset);
            fills |= sweeps && Holes.lastGap(sample, offset, sample.nextOffset()) >= 0;
            // A single gap, such as a failover leaves, says nothing about the unread offsets.
            double weight = gaps.getCount() > 1 ? (double) (next - offset) / (sample.nextOffset() - offset) : 1;
            counted += gaps.getSum();
            extrapolated += (weight - 1) * gaps.getSum();
            runs += weight * gaps.getCount();
            offset = next;
        }
        PushCost cost = new PushCost(
                Math.max(0, end - from),
                PushLag.bytesFrom(log, from),
                from - origin.startOffset(),
                counted + Math.round(extrapolated),
                Math.round(runs),
                Math.round(extrapolated));
        return (fills ? cost.withFillers() : cost).withTransactionRate(transactionRate(log, nowMs));
    }

    /** Markers have the time at which their transactions ended. Adjacent ones share a request of the push. */
    private static long transactionRate(LeaderLog log, long nowMs) {
        long from = Math.max(log.view().startOffset(), log.lastStableOffset() - RECENT_OFFSETS);
        if (from >= log.lastStableOffset() || !log.view().isLocalFrom(from)) {
            return 0;
        }
        LongSummaryStatistics times = new LongSummaryStatistics();
        boolean visible = true;
        for (Batches.Batch batch : Batches.await(log, from, SAMPLE_BYTES).all()) {
            if (visible && batch.view().control() && batch.view().maxTimestamp() > nowMs - RECENT_MS) {
                times.accept(batch.view().maxTimestamp());
            }
            visible = batch.visible() || (visible && !batch.view().control());
        }
        return times.getCount() < RECENT_MARKERS_MIN
                ? 0
                : (times.getCount() - 1) * 1000 / Math.max(1, times.getMax() - times.getMin());
    }

    private static LongSummaryStatistics gaps(Batches sample, long from) {
        LongSummaryStatistics gaps = new LongSummaryStatistics();
        long expected = from;
        try (Decompression decompression = new Decompression()) {
            for (LogCursor cursor = new LogCursor(decompression, offset -> sample, from, sample.nextOffset());
                    cursor.offset() < sample.nextOffset();
                    cursor.next()) {
                if (cursor.isRecord()) {
                    if (cursor.offset() > expected) {
                        gaps.accept(cursor.offset() - expected);
                    }
                    expected = cursor.offset() + 1;
                }
            }
        }
        if (expected < sample.nextOffset()) {
            gaps.accept(sample.nextOffset() - expected);
        }
        return gaps;
    }
}
