package io.kagami.mirror.ports;

import io.kagami.log.StartDigest;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.Removal;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.protocol.ledger.Receipt.AbortedTransaction;
import io.kagami.protocol.ledger.Salvaged;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The local logs. Every method may be called from any thread and never blocks; stages complete on the partition's loop.
 * A disk fault completes the stage with {@link io.kagami.log.StorageFault}.
 */
public interface LocalPartitions {
    /**
     * Where a local log stands.
     *
     * @param lastBatchEpoch epoch of the last batch, even if retention has deleted it; -1 when unknown
     * @param leaderEpoch local leader epoch
     */
    record Position(
            long startOffset,
            long endOffset,
            long highWatermark,
            int lastBatchEpoch,
            int leaderEpoch,
            long sizeInBytes) {
        public boolean isEmpty() {
            return startOffset == endOffset;
        }

        public Removal.Extent extentOf(Removal removal) {
            return removal.extentIn(startOffset, endOffset);
        }
    }

    /** First offset of the oldest transaction that is open in the local log, -1 when none is or there is no log. */
    long openTransaction(MirrorPartition partition);

    /** The transactions that are open at the log end, oldest first. */
    CompletionStage<List<ProducerEntry>> openTransactions(MirrorPartition partition);

    /** Outcome of an append. */
    enum Result {
        APPENDED,
        /** The log end is not where the fetch began: the answer is stale and was dropped. */
        STALE,
        /** The partition is not in mirror mode any more, or its topic id changed: dropped. */
        NOT_MIRRORED,
        /** A batch has an epoch above the local leader epoch: nothing was appended. */
        EPOCH_TOO_LOW,
        /** A disk has no room for all batches. The leading ones may have been appended. */
        NO_SPACE
    }

    record AppendOutcome(Result result, Position position) {}

    /** Empty while the partition does not exist here, or its log takes no writes: wait and ask again. */
    Optional<Position> position(MirrorPartition partition);

    /** How long the thread that writes this log has been blocked in one task, normally by its disk; 0 if it is idle. */
    long blockedMs(MirrorPartition partition);

    /** Completes after the writes that are queued for the log now; empty if there are none. */
    Optional<CompletionStage<Void>> pendingWrites(MirrorPartition partition);

    /**
     * Appends validated batches as received. {@code expectedEndOffset} is the offset the fetch began at; it must equal the log end at
     * append time. The buffer belongs to the callee's loop until the stage completes.
     */
    CompletionStage<AppendOutcome> appendMirrored(
            MirrorPartition partition, long expectedEndOffset, ByteBuffer batches);

    /**
     * Appends handed-over batches to a log that a stop has closed. It fails if the log has another end offset, or no space.
     *
     * @param removedOffset compaction has removed tombstones and markers below it
     */
    CompletionStage<?> appendRestored(
            MirrorPartition partition, long expectedEndOffset, ByteBuffer batches, long removedOffset);

    /** As {@link #appendRestored}, for a few records that the stop writes itself. Like its markers, they may use the reserve of a full disk. */
    CompletionStage<?> appendOwn(MirrorPartition partition, long expectedEndOffset, ByteBuffer batch);

    /** Appends batches to a writable log as a producer does, and completes with its position once they are committed and flushed. */
    CompletionStage<Position> append(MirrorPartition partition, ByteBuffer batches);

    /** The producers whose state in this log shows a transaction. */
    CompletionStage<List<Long>> transactionalProducers(MirrorPartition partition);

    /** Removes records from all replicas, as far as the holds of the reason allow. Whole batches go: see {@link #endIfTruncated}. */
    CompletionStage<Position> remove(MirrorPartition partition, Removal removal);

    /** Where the log would end after a truncation to this offset: behind the last batch that lies wholly below it. */
    CompletionStage<Long> endIfTruncated(MirrorPartition partition, long endOffset);

    /** A copy of the last batch that lies wholly below the offset, as it is on disk; empty when there is none. */
    CompletionStage<Optional<ByteBuffer>> lastBatch(MirrorPartition partition, long below);

    /** The CRC of the log's last batch, if that ends at the offset and is evicted. It needs no download. */
    Optional<Integer> evictedCrc(MirrorPartition partition, long endOffset);

    /** The digest of the record before the log start offset, if that record was deleted while the partition was mirrored. */
    Optional<StartDigest> startDigest(MirrorPartition partition);

    /** Whether this replica has compacted any of the records that it holds. */
    boolean wasCompacted(MirrorPartition partition);

    /** Raises the local leader epoch to at least {@code epoch}, durably; lower values change nothing. */
    CompletionStage<Position> raiseLeaderEpoch(MirrorPartition partition, int epoch);

    /** How far the source's log reaches, exclusive: who reads here between the log end and there waits for it. */
    void sourceEnd(MirrorPartition partition, long end);

    /** The source's log start offset, which the target of a relay follows. */
    void sourceStart(MirrorPartition partition, long offset);

    /** Largest epoch in the local epoch history not above {@code epoch}; its end offset. */
    Optional<EpochEnd> endOfEpoch(MirrorPartition partition, int epoch);

    /** An epoch and its end offset, exclusive. */
    record EpochEnd(int epoch, long endOffset) {}

    /** All that was appended so far is on disk, whatever {@code flush.*} says. */
    CompletionStage<Position> force(MirrorPartition partition);

    /**
     * Appends an ABORT marker for every open transaction, with the given leader epoch, and forces them; none when there is none. Asked
     * again it finds none.
     */
    CompletionStage<List<AbortedTransaction>> abortOpen(MirrorPartition partition, int leaderEpoch);

    /**
     * Appends the control batch that ends all producer state, with the given leader epoch, and forces it; not when the log ends in one of
     * this epoch already. Transactions must be aborted before.
     *
     * @param endOffset a log that then ends below it skips the offsets up to it
     * @return where the log stands then
     */
    CompletionStage<Reset> resetProducers(MirrorPartition partition, int leaderEpoch, long endOffset);

    /** @param maxProducerId largest producer id in any batch that a broker can have handed out, -1 when there is none */
    record Reset(Position position, long maxProducerId) {}

    /**
     * What a stop left behind the mirrored records; as long as it is in the log this can be asked at any time.
     *
     * @param lastTimestampMs largest timestamp of the last mirrored batch, -1 when there is none or it is gone
     * @param endOffset log end right after the reset, its offset gap and the reservations, -1 when it is not there
     * @param reservations the records that skip a schema registry's IDs; 0 from a leader of an earlier release
     */
    record StopMarks(long lastTimestampMs, List<AbortedTransaction> aborted, long endOffset, int reservations) {
        public StopMarks(long lastTimestampMs, List<AbortedTransaction> aborted, long endOffset) {
            this(lastTimestampMs, aborted, endOffset, 0);
        }
    }

    /** @param mirroredEnd end of the mirrored records, exclusive */
    CompletionStage<StopMarks> stopMarks(MirrorPartition partition, long mirroredEnd);

    /** Puts the batches of [from, to) into a {@link KeptRange}; empty when there are none. It can be repeated, and completes on any thread. */
    CompletionStage<Optional<Salvaged>> salvage(
            MirrorPartition partition, KeptRange.Purpose purpose, long from, long to);

    /**
     * As {@link #salvage}, for batches that only the other cluster has.
     *
     * @param duplicate whether they were kept before
     */
    CompletionStage<Salvaged> keepTail(
            MirrorPartition partition, boolean duplicate, long from, long to, ByteBuffer batches);

    /**
     * Keeps a batch that was received and is not fit to be appended in a file on this node; the log stays as it is. Asked again with the same bytes
     * there is one file.
     *
     * @param from first offset that the batch stands for
     * @param to where the log goes on
     */
    CompletionStage<Salvaged> quarantine(MirrorPartition partition, long from, long to, ByteBuffer batch);

    /** Times of the records from the offset on, for a person to judge by; empty when they are not known. */
    CompletionStage<Optional<Times>> times(MirrorPartition partition, long from);

    /** Largest record timestamps of the first and the last batch, wall clock ms. */
    record Times(long firstMs, long lastMs) {}

    /**
     * Ids of the brokers whose replica does not end where this one, the leader's, ends; empty when all do, or when there is no other.
     *
     * @param all also those that are out of sync or not running, not the in-sync ones only
     */
    List<Integer> replicasApart(MirrorPartition partition, boolean all);

    /**
     * After this nothing from the mirror is appended any more; ends the read-only mode when {@code writable}, unless the topic is to be
     * mirrored again by now.
     */
    CompletionStage<Position> closeMirror(MirrorPartition partition, boolean writable);

    /** Calls {@code wake} once, on any thread, when the high watermark passes the offset or the partition changes. Returns what cancels that. */
    Runnable onCommit(MirrorPartition partition, long highWatermark, Runnable wake);

    /** The state of a producer at the log end. */
    ProducerEntry producer(MirrorPartition partition, long producerId);

    /** Flushes this node's replica, also a follower's. It does nothing without one. */
    CompletionStage<Void> flushReplica(MirrorPartition partition);

    /** Appends a COMMIT marker for each open transaction that the cut keeps, and flushes them. It must precede {@link #abortOpen}, and can be repeated. */
    CompletionStage<?> commitOpen(MirrorPartition partition, int leaderEpoch, PartitionCut cut);

    /** Empty whenever {@link #position} is. */
    Optional<LeaderLog> log(MirrorPartition partition);
}
