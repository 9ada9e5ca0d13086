package io.kagami.log;

import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.log.core.EpochHistory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;

/**
 * An immutable picture of one log, replaced at every change by the writer; any thread may use it, and never waits for the writer.
 * A network thread must not wait for the disk either, so it reads only through {@link #fetches}.
 * Offsets are as in Kafka: start inclusive, end, high watermark and last stable offset exclusive. Every method that reads a segment throws
 * {@link StaleViewException} if that segment was deleted or closed after the view was taken. Every method whose result depends on evicted batches asks the {@link RemoteLog}, and may throw
 * {@link NotLocalException}. Only fetches read batches here; all other code uses a {@link LogReader}.
 */
public interface LogView {
    /** The first offset that exists, on this disk or elsewhere. */
    long startOffset();

    /** The first offset on this disk. It equals the start offset unless records were {@linkplain PartitionLog#evictBelow evicted}. */
    default long localStartOffset() {
        return startOffset();
    }

    /** Whether this disk has all records from the offset on. */
    default boolean isLocalFrom(long offset) {
        return Math.max(offset, startOffset()) >= localStartOffset();
    }

    /** The offsets between the two starts. */
    default EvictedRange evicted() {
        return EvictedRange.NONE;
    }

    long endOffset();

    /** First offset of the earliest open transaction, or the end offset. */
    long lastStableOffset();

    /** Leader epoch of the last batch; -1 when the log is empty or holds formats v0/v1 only. */
    int lastEpoch();

    /** Largest record timestamp in ms and the base offset of its batch; empty when there is no batch. */
    Optional<TimestampOffset> maxTimestamp();

    /** The size of the whole log, including its evicted range. */
    long sizeInBytes();

    /** The segments on this disk, the active one last. */
    default List<SegmentFacts> facts() {
        return List.of();
    }

    /** The size of the segments on this disk. */
    default long localSizeInBytes() {
        return sizeInBytes();
    }

    /** The size of the batches that end at or above the offset. Reads an index. */
    long sizeFrom(long offset);

    /**
     * Whole batches from the one that contains {@code offset} (or the first after a hole) on, all from one segment.
     * Batches that start at or above {@code upperOffset} are left out. At most {@code bytesMax} bytes, but
     * with {@code atLeastOne} one whole batch however large. Empty when there is nothing below the limits; without
     * {@code atLeastOne}, also while other slices hold all file descriptors.
     *
     * @throws IllegalArgumentException when offset is below start or above end
     * @throws StorageFault when the disk fails, or the first batch is damaged; batches from before the last checkpoint are verified
     */
    Optional<LogSlice> read(long offset, long upperOffset, int bytesMax, boolean atLeastOne);

    /** @param closer runs what may wait for the disk when a slice is closed */
    LogFetches fetches(Executor closer);

    /** The log directory, whose disk a read needs. */
    Path logDirectory();

    /**
     * Where the log ends when it is truncated to the offset: behind the last batch that lies wholly below it.
     *
     * @throws StorageFault when the disk fails
     */
    long endIfTruncated(long offset);

    /** The first batch whose largest timestamp is at least {@code timestampMs}; the caller finds the record in it. */
    Optional<LogSlice> batchAtOrAfter(long timestampMs);

    /** Aborted transactions that overlap {@code [fromOffset, toOffset)}, ascending by first offset. Reads from disk. */
    List<AbortedTxn> abortedIn(long fromOffset, long toOffset);

    /** The first {@code countMax} of them, for a range that may have more than the heap can hold. */
    List<AbortedTxn> abortedIn(long fromOffset, long toOffset, int countMax);

    /** Those that overlap an open slice of this view, so that no abort marker in it names a producer that is not listed. */
    List<AbortedTxn> abortedIn(LogSlice slice);

    /** The number of entries in the transaction indexes. Reads no file. */
    long abortedCount();

    /** Leader epoch of the batch that holds this offset, from the epoch history; -1 when unknown. */
    int epochAt(long offset);

    /**
     * KIP-320/279, as a Kafka leader answers: the largest cached epoch not above {@code epoch} and its end offset. An epoch older than
     * all cached ones is answered by itself and the start of the oldest; empty when it is -1 or newer than all.
     */
    Optional<EpochEnd> endOfEpoch(int epoch);

    /** Where an epoch begins in this log, if it has an entry. */
    OptionalLong startOfEpoch(int epoch);

    default EpochHistory epochs() {
        return EpochHistory.EMPTY;
    }

    /** A producer snapshot after the batches that end below the offset, for which it may scan a segment. Empty at the log start, and if the offset is evicted. */
    default Optional<ByteBuffer> producersAt(long offset) {
        return Optional.empty();
    }

    /** Largest producer id seen in any batch that a broker can have handed out (up to 2^62); -1 when none. */
    long maxProducerId();

    /** The tombstones and transaction markers that this view lacks because of compaction. */
    default Removals removals() {
        return Removals.NONE;
    }

    /** The end of the last complete compaction, or -1. */
    default long compactedTo() {
        return -1;
    }

    /** As {@link #compactedTo}, but until the log is reopened, it includes an unfinished compaction, and that of a log from which a repair has copied. */
    default long replacedTo() {
        return compactedTo();
    }

    /** The digest of the record before the log start offset, if one was {@linkplain PartitionLog#keepDigest kept}. */
    default Optional<StartDigest> startDigest() {
        return Optional.empty();
    }

    /**
     * As {@link #read}, for a reader that gets the batches with their CRCs. It verifies all headers, but trusts a CRC that was checked since the last
     * checkpoint, because that batch is probably still in the page cache.
     */
    default Optional<LogSlice> readForConsumer(long offset, long upperOffset, int bytesMax, boolean atLeastOne) {
        return read(offset, upperOffset, bytesMax, atLeastOne);
    }

    /** As {@link #read}, but it also verifies batches that were written since the last checkpoint. */
    default Optional<LogSlice> readVerified(long offset, long upperOffset, int bytesMax, boolean atLeastOne) {
        return read(offset, upperOffset, bytesMax, atLeastOne);
    }

    /**
     * As {@link #read} up to the log end, but from the memory of one {@linkplain PartitionLog#appendUncached uncached append}. Empty if the
     * offset is not there, or if its batches are {@code verified} and corrupt.
     */
    default Optional<MemorySlice> readRecent(long offset, int bytesMax, boolean atLeastOne, boolean verified) {
        return Optional.empty();
    }

    /** As {@link #readVerified}, for the repair of another replica. It returns the placeholders of pending ranges instead of failing. */
    default Optional<LogSlice> readForRepair(long offset, long upperOffset, int bytesMax) {
        return readVerified(offset, upperOffset, bytesMax, true);
    }

    /** The ranges that have placeholders, ascending. */
    default List<DamagedRange> damage() {
        return List.of();
    }

    /** The end offset without pending ranges at the end of the log, whose leader epochs may be unknown. */
    default long intactEndOffset() {
        long end = endOffset();
        for (int i = damage().size() - 1;
                i >= 0 && damage().get(i).isPending() && damage().get(i).endOffset() >= end;
                i--) {
            end = Math.max(startOffset(), damage().get(i).startOffset());
        }
        return end;
    }

    /** A timestamp in ms and an offset. */
    record TimestampOffset(long timestampMs, long offset) {}

    /** An epoch and its end offset, exclusive. */
    record EpochEnd(int epoch, long endOffset) {}
}
