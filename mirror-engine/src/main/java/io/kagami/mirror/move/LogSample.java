package io.kagami.mirror.move;

import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.CommitFilter;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.Traces;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** What the batch headers at a few offsets tell about a partition of the source. */
final class LogSample {
    private static final int RECORD_COUNT_POSITION = 57;
    private static final double MERGED_BYTES = 1_000_000;
    private static final double MERGED_RECORDS = 1_000;
    private static final double REQUESTS_IN_FLIGHT = 5;
    /** Kafka's default. It keeps no sequence for an older record, so the next batch goes alone. */
    private static final long PRODUCER_EXPIRY_MS = 86_400_000;

    private final long start;
    private final long end;
    private final long reportedBytes;

    /** The offsets below are accounted for. */
    private long next;

    private double estimatedBytes;
    private double holes;
    private double runs;
    /** Those of the holes and their runs that reach up to the last gap. In a compacted topic they become fillers. */
    private double filledHoles;

    private double filledRuns;

    /** What markers would take beyond the batches that they stand for, and the part of it that fillers save. */
    private double surplusBytes;

    private double filledSurplusBytes;

    /** The latest time of a record before a gap, or -1. */
    private long cleanedUpToMs = -1;

    private long latestMs = -1;
    private boolean appendTimes;
    /** By the time of each sample, the Produce requests that its offsets take if small batches are merged. */
    private final Map<Long, Double> requests = new TreeMap<>();

    private double batches;
    /** A share group has yet to consume the offsets from here on, so their batches are not merged. */
    private long sharedOffset = Long.MAX_VALUE;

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
    void add(List<BatchView> fetched, CommitFilter commits, int samplesLeft) {
        long expected = next;
        double bytes = 0;
        long missing = 0;
        long gaps = 0;
        long markers = 0;
        boolean inGap = false;
        long missingAtGap = 0;
        long runsAtGap = 0;
        double surplus = 0;
        double surplusAtGap = 0;
        for (BatchView batch : fetched) {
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
            surplus += (span - visible) * Traces.MARKER_BYTES - (visible == 0 ? share * batch.sizeInBytes() : 0);
            appendTimes |= visible > 0 && batch.logAppendTime();
            long earlierMs = latestMs;
            latestMs = Math.max(latestMs, visible > 0 ? batch.maxTimestamp() : -1);
            boolean sparse = batch.magic() >= 2 && recordCount(batch) <= batch.lastOffset() - batch.baseOffset();
            if (sparse || (batch.magic() >= 2 && batch.baseOffset() > expected)) {
                cleanedUpToMs = sparse ? latestMs : earlierMs;
                surplusAtGap = surplus;
                missingAtGap = missing;
                runsAtGap = gaps;
            }
            markers += batch.control() ? 1 : 0;
            expected += span;
        }
        if (expected <= next) {
            return;
        }
        if (next == start) {
            oldestMs = fetched.get(0).maxTimestamp();
        }
        long elapsedMs =
                fetched.get(fetched.size() - 1).maxTimestamp() - fetched.get(0).maxTimestamp();
        transactionsPerSecond = elapsedMs >= 100 ? markers * 1000.0 / elapsedMs : 0;
        long covered = Math.max(expected - next, (end - next) / samplesLeft);
        double weight = (double) covered / (expected - next);
        estimatedBytes += weight * bytes;
        // A single run says nothing about the unread offsets.
        double runsWeight = gaps > 1 ? weight : 1;
        if (missingAtGap > 0) {
            filledSurplusBytes = surplusBytes + runsWeight * surplusAtGap;
            filledHoles = holes + weight * missingAtGap;
            filledRuns = runs + weight * runsAtGap;
        }
        surplusBytes += runsWeight * surplus;
        holes += weight * missing;
        runs += weight * gaps;
        batches += weight * (fetched.size() - markers);
        double merged = Math.max(bytes / MERGED_BYTES, (double) (expected - next - missing) / MERGED_RECORDS);
        requests.merge(fetched.get(0).maxTimestamp(), weight * Math.min(fetched.size(), merged), Double::sum);
        next += covered;
    }

    private static int recordCount(BatchView batch) {
        ByteBuffer bytes = batch.bytes();
        return bytes.getInt(bytes.position() + RECORD_COUNT_POSITION);
    }

    long start() {
        return start;
    }

    boolean endsBy(long offset) {
        return end <= Math.max(start, offset);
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

    void onShareGroup(long offset) {
        sharedOffset = Math.min(sharedOffset, Math.max(start, offset));
    }

    /** Those that the batches of records take, one after another. */
    double roundTrips(long nowMs) {
        double trips = sharedOffset < end ? batches * (end - sharedOffset) / offsets() / REQUESTS_IN_FLIGHT : 0;
        for (Map.Entry<Long, Double> sample : requests.entrySet()) {
            trips += sample.getValue() / (sample.getKey() < nowMs - PRODUCER_EXPIRY_MS ? 1 : REQUESTS_IN_FLIGHT);
        }
        return trips;
    }

    boolean hasGaps() {
        return filledHoles > 0;
    }

    long cleanedUpToMs() {
        return cleanedUpToMs;
    }

    Traces traces(boolean fillers) {
        boolean marked = cost(fillers).holes() > 0;
        return new Traces(
                false, marked, marked, appendTimes, Math.round(surplusBytes - (fillers ? filledSurplusBytes : 0)));
    }

    PushCost cost(boolean fillers) {
        double filled = fillers ? filledHoles : 0;
        return new PushCost(
                offsets(),
                bytes(),
                start,
                Math.round(holes - filled),
                Math.round(runs - (fillers ? filledRuns : 0)),
                0,
                Math.round(filled),
                Math.round(transactionsPerSecond));
    }
}
