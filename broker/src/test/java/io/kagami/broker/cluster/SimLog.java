package io.kagami.broker.cluster;

import io.kagami.broker.core.cluster.Truncation;
import io.kagami.broker.core.replication.Truncations;
import io.kagami.log.AbortedTxn;
import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;

/** A partition's log with one record per batch. It has offsets and epochs, but no bytes, timestamps or transactions. */
public final class SimLog implements LogView {
    enum Kind {
        CLIENT,
        MIRRORED,
        RESET
    }

    /**
     * Every value is produced once, so two leaders never copy the same value from the source, not even at the same offset and epoch.
     *
     * @param leaderEpoch in which a leader appended it; only the auditor may look at this
     */
    record Batch(int epoch, long value, Kind kind, int leaderEpoch) {}

    private record Contents(long startOffset, List<Batch> batches) {}

    /** After a storage fault, recovery finds nothing from this offset on. */
    long damagedFrom = Long.MAX_VALUE;

    private final List<Batch> batches = new ArrayList<>();
    private long startOffset;
    /** The log before its first unflushed truncation; null if there is none. */
    private Contents onDisk;

    SimLog() {}

    /** A log with one batch for each of the epochs. */
    public static LogView withEpochs(long startOffset, List<Integer> epochs) {
        SimLog log = new SimLog();
        log.restartAt(startOffset);
        epochs.forEach(epoch -> log.batches.add(new Batch(epoch, log.endOffset(), Kind.MIRRORED, epoch)));
        return log;
    }

    Batch at(long offset) {
        return batches.get((int) (offset - startOffset));
    }

    List<Batch> slice(long from, long to) {
        return List.copyOf(batches.subList((int) (from - startOffset), (int) (to - startOffset)));
    }

    void append(List<Batch> appended) {
        batches.addAll(appended);
    }

    /** What a snapshot of the volume has, which lacks a truncation that is not flushed. */
    SimLog copy() {
        SimLog copy = new SimLog();
        Contents contents = onDisk != null ? onDisk : new Contents(startOffset, batches);
        copy.restartAt(contents.startOffset());
        copy.append(contents.batches());
        return copy;
    }

    SimLog recovered() {
        truncateTo(Math.max(startOffset, damagedFrom));
        damagedFrom = Long.MAX_VALUE;
        return this;
    }

    /** As {@code PendingTruncation.apply}. Returns whether the log has changed, which a power loss can undo until it is {@link #flushed}. */
    boolean apply(Truncation truncation) {
        Contents before = new Contents(startOffset, List.copyOf(batches));
        if (truncation.restarts()) {
            restartAt(truncation.offset());
        } else {
            truncateTo(Truncations.offsetIn(this, truncation));
        }
        boolean changed = startOffset != before.startOffset()
                || batches.size() != before.batches().size();
        if (changed && onDisk == null) {
            onDisk = before;
        }
        return changed;
    }

    void flushed() {
        onDisk = null;
    }

    /** Returns whether there was an unflushed truncation to undo. */
    boolean losePower() {
        if (onDisk == null) {
            return false;
        }
        restartAt(onDisk.startOffset());
        append(onDisk.batches());
        onDisk = null;
        return true;
    }

    void truncateTo(long endOffset) {
        if (endOffset < startOffset) {
            restartAt(endOffset);
        } else if (endOffset < endOffset()) {
            batches.subList((int) (endOffset - startOffset), batches.size()).clear();
        }
    }

    void restartAt(long offset) {
        batches.clear();
        startOffset = offset;
    }

    void deleteBelow(long offset) {
        if (offset > startOffset) {
            batches.subList(0, (int) (offset - startOffset)).clear();
            startOffset = offset;
        }
    }

    @Override
    public long startOffset() {
        return startOffset;
    }

    @Override
    public long endOffset() {
        return startOffset + batches.size();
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
        return offset < startOffset ? -1 : at(offset).epoch();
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
        return Optional.of(new EpochEnd(epochAt(end - 1) < 0 ? epoch : epochAt(end - 1), end));
    }

    @Override
    public OptionalLong startOfEpoch(int epoch) {
        return LongStream.range(startOffset, endOffset())
                .filter(offset -> epoch >= 0 && epochAt(offset) == epoch)
                .findFirst();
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
