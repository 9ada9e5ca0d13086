package io.kagami.broker.cluster;

import io.kagami.log.AbortedTxn;
import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** A partition's log with one record per batch. It has offsets and epochs, but no bytes, timestamps or transactions. */
final class SimLog implements LogView {
    /** Every value is produced once. */
    record Batch(int epoch, long value) {}

    final List<Batch> batches = new ArrayList<>();

    /** After a storage fault, recovery finds nothing from this offset on. */
    long damagedFrom = Long.MAX_VALUE;

    SimLog recovered() {
        truncateTo(damagedFrom);
        damagedFrom = Long.MAX_VALUE;
        return this;
    }

    void truncateTo(long endOffset) {
        batches.subList((int) Math.min(endOffset, batches.size()), batches.size())
                .clear();
    }

    @Override
    public long startOffset() {
        return 0;
    }

    @Override
    public long endOffset() {
        return batches.size();
    }

    @Override
    public long lastStableOffset() {
        return endOffset();
    }

    @Override
    public int lastEpoch() {
        return epochAt(endOffset() - 1);
    }

    @Override
    public int epochAt(long offset) {
        return offset < 0 ? -1 : batches.get((int) offset).epoch();
    }

    @Override
    public Optional<EpochEnd> endOfEpoch(int epoch) {
        if (epoch < 0 || epoch > lastEpoch()) {
            return Optional.empty();
        }
        long end = endOffset();
        while (epochAt(end - 1) > epoch) {
            end--;
        }
        return Optional.of(new EpochEnd(end == 0 ? epoch : epochAt(end - 1), end));
    }

    @Override
    public OptionalLong startOfEpoch(int epoch) {
        throw unused();
    }

    @Override
    public Optional<TimestampOffset> maxTimestamp() {
        throw unused();
    }

    @Override
    public long sizeInBytes() {
        throw unused();
    }

    @Override
    public Optional<LogSlice> read(long offset, long upperOffset, int bytesMax, boolean atLeastOne) {
        throw unused();
    }

    @Override
    public long endIfTruncated(long offset) {
        throw unused();
    }

    @Override
    public Optional<LogSlice> batchAtOrAfter(long timestampMs) {
        throw unused();
    }

    @Override
    public List<AbortedTxn> abortedIn(long fromOffset, long toOffset) {
        throw unused();
    }

    @Override
    public long maxProducerId() {
        throw unused();
    }

    private static AssertionError unused() {
        return new AssertionError("The replication cores need only offsets and epochs");
    }
}
