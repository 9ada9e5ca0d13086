package io.kagami.mirror.push;

import io.kagami.mirror.core.push.PushCost;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import java.util.LongSummaryStatistics;

/** Counts the holes that a push must fill. It reads a small log whole, and evenly spaced samples of a large one. It blocks on the disk and the bucket. */
final class CostEstimate {
    private static final int SAMPLES = 32;
    private static final int SAMPLE_BYTES = 256 << 10;

    /** Each downloads a whole extent. */
    private static final int BUCKET_SAMPLES = 8;

    private CostEstimate() {}

    static PushCost of(LeaderLog log, PushProgress.Origin origin) {
        long from = Math.max(origin.startOffset(), origin.fillOffset());
        long offset = Math.max(from, log.view().startOffset());
        long end = log.lastStableOffset();
        double holes = (double) (offset - from);
        double runs = Math.min(1, holes);
        boolean cheap = log.view().isLocalFrom(from) || PushLag.bytesFrom(log, from) <= SAMPLES * SAMPLE_BYTES;
        for (int left = cheap ? SAMPLES : BUCKET_SAMPLES; offset < end; left--) {
            Batches sample = Batches.await(log, offset, SAMPLE_BYTES);
            long next = Math.max(sample.nextOffset(), offset + (end - offset) / left);
            double weight = (double) (next - offset) / (sample.nextOffset() - offset);
            LongSummaryStatistics gaps = gaps(sample, offset);
            holes += weight * gaps.getSum();
            runs += weight * gaps.getCount();
            offset = next;
        }
        return new PushCost(
                Math.max(0, end - from),
                PushLag.bytesFrom(log, from),
                from - origin.startOffset(),
                Math.round(holes),
                Math.round(runs));
    }

    private static LongSummaryStatistics gaps(Batches sample, long from) {
        LongSummaryStatistics gaps = new LongSummaryStatistics();
        long expected = from;
        for (LogCursor cursor = new LogCursor(offset -> sample, from, sample.nextOffset());
                cursor.offset() < sample.nextOffset();
                cursor.next()) {
            if (cursor.isRecord()) {
                if (cursor.offset() > expected) {
                    gaps.accept(cursor.offset() - expected);
                }
                expected = cursor.offset() + 1;
            }
        }
        if (expected < sample.nextOffset()) {
            gaps.accept(sample.nextOffset() - expected);
        }
        return gaps;
    }
}
