package io.kagami.cli.move;

import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.CommitFilter;
import io.kagami.protocol.status.PushCost;
import java.nio.ByteBuffer;
import java.util.List;

/** What the batch headers at a few offsets tell about a partition of the source. */
final class LogSample {
    private static final int RECORD_COUNT_POSITION = 57;

    private final long start;
    private final long end;
    private final long reportedBytes;

    /** The offsets below are accounted for. */
    private long next;

    private double estimatedBytes;
    private double holes;
    private double runs;
    private long oldestMs = -1;

    /** In the latest sample. */
    private double transactionsPerSecond;

    /** @param reportedBytes -1 if the broker does not tell */
    LogSample(long start, long end, long reportedBytes) {
        this.start = start;
        this.end = Math.max(start, end);
        this.reportedBytes = reportedBytes;
        this.next = start;
    }

    /** Where the next sample begins. */
    long next() {
        return next;
    }

    boolean isComplete() {
        return next >= end;
    }

    /**
     * Takes the batches that a fetch at {@link #next} has returned for an equal share of the remaining offsets.
     *
     * @param samplesLeft including this one
     */
    void add(List<BatchView> batches, CommitFilter commits, int samplesLeft) {
        long expected = next;
        double bytes = 0;
        long missing = 0;
        long gaps = 0;
        long markers = 0;
        boolean inGap = false;
        for (BatchView batch : batches) {
            long span = batch.lastOffset() + 1 - expected;
            // A fetch can begin inside its first batch.
            double share = Math.min(1, (double) span / (batch.lastOffset() + 1 - batch.baseOffset()));
            long visible =
                    !commits.isCommitted(batch) ? 0 : batch.magic() < 2 ? span : Math.round(share * recordCount(batch));
            bytes += share * batch.sizeInBytes();
            missing += span - visible;
            // Compaction scatters the holes of a batch between its records.
            gaps += visible == 0 ? (inGap ? 0 : 1) : Math.min(visible, span - visible);
            inGap = visible == 0;
            markers += batch.control() ? 1 : 0;
            expected += span;
        }
        if (expected <= next) {
            return;
        }
        if (next == start) {
            oldestMs = batches.get(0).maxTimestamp();
        }
        long elapsedMs =
                batches.get(batches.size() - 1).maxTimestamp() - batches.get(0).maxTimestamp();
        transactionsPerSecond = elapsedMs >= 100 ? markers * 1000.0 / elapsedMs : 0;
        long covered = Math.max(expected - next, (end - next) / samplesLeft);
        double weight = (double) covered / (expected - next);
        estimatedBytes += weight * bytes;
        holes += weight * missing;
        runs += weight * gaps;
        next += covered;
    }

    private static int recordCount(BatchView batch) {
        ByteBuffer bytes = batch.bytes();
        return bytes.getInt(bytes.position() + RECORD_COUNT_POSITION);
    }

    long start() {
        return start;
    }

    long offsets() {
        return end - start;
    }

    /** A broker reports neither tiered segments, nor the deleted records of its first segment. */
    long bytes() {
        long estimate = Math.round(estimatedBytes);
        return reportedBytes >= estimate / 2 && reportedBytes <= estimate * 2 ? reportedBytes : estimate;
    }

    /** The time of the first batch, or -1. */
    long oldestMs() {
        return oldestMs;
    }

    PushCost cost(boolean fillers) {
        PushCost cost = new PushCost(offsets(), bytes(), start, Math.round(holes), Math.round(runs), 0)
                .withTransactionRate(Math.round(transactionsPerSecond));
        return fillers ? cost.withFillers() : cost;
    }
}
