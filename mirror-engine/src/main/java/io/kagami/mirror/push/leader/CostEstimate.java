package io.kagami.mirror.push.leader;

import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.push.core.PushProgress;
import io.kagami.protocol.status.PushCost;
import java.util.LongSummaryStatistics;

/** Counts the holes that a push must fill. It reads a small log whole, and evenly spaced samples of a large one. It blocks on the disk and the bucket. */
final class CostEstimate {
    private static final int SAMPLES = 32;
    private static final int SAMPLE_BYTES = 256 << 10;

    /** Each downloads a whole extent. */
    private static final int BUCKET_SAMPLES = 8;

    /** An estimate above half of the limit is repeated with this many times the samples. */
    private static final int RECOUNT_FACTOR = 16;

    private CostEstimate() {}

    static PushCost of(LeaderLog log, PushProgress.Origin origin) {
        PushCost first = sample(log, origin, 1);
        return first.holes() > PushCost.HOLES_MAX / 2 && !first.isTooSparse()
                ? sample(log, origin, RECOUNT_FACTOR)
                : first;
    }

    private static PushCost sample(LeaderLog log, PushProgress.Origin origin, int factor) {
        long from = Math.max(origin.startOffset(), origin.fillOffset());
        long offset = Math.max(from, log.view().startOffset());
        long end = log.lastStableOffset();
        long counted = offset - from;
        double extrapolated = 0;
        double runs = counted > 0 ? 1 : 0;
        boolean cheap = log.view().isLocalFrom(from) || PushLag.bytesFrom(log, from) <= SAMPLES * SAMPLE_BYTES;
        for (int left = factor * (cheap ? SAMPLES : BUCKET_SAMPLES); offset < end; left--) {
            Batches sample = Batches.await(log, offset, SAMPLE_BYTES);
            long next = Math.max(sample.nextOffset(), offset + (end - offset) / left);
            LongSummaryStatistics gaps = gaps(sample, offset);
            // A single gap, such as a failover leaves, says nothing about the unread offsets.
            double weight = gaps.getCount() > 1 ? (double) (next - offset) / (sample.nextOffset() - offset) : 1;
            counted += gaps.getSum();
            extrapolated += (weight - 1) * gaps.getSum();
            runs += weight * gaps.getCount();
            offset = next;
        }
        return new PushCost(
                Math.max(0, end - from),
                PushLag.bytesFrom(log, from),
                from - origin.startOffset(),
                counted + Math.round(extrapolated),
                Math.round(runs),
                Math.round(extrapolated));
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
