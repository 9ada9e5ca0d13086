package io.kagami.log;

import io.kagami.log.clean.Cleaned;
import io.kagami.log.clean.CleaningFailed;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Pace;
import io.kagami.log.clean.core.DirtyRange;
import io.kagami.log.clean.core.RetentionPlan;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.disk.DiskSpace;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * The log of one partition. All methods but {@link #view()}, {@link #name()}, {@link #topicId()}, {@link #force()},
 * {@link #forceSoon()} and those about being offline are called by its one writer thread. Any {@link StorageFault} of a write takes the log
 * offline: later writes fail at once, reads go on while they are known to be right. {@link LogDirectory} opens it again.
 */
public interface PartitionLog {
    LogName name();

    UUID topicId();

    LogView view();

    /**
     * Appends v2 batches of a client: base offsets and leader epoch are stamped into the buffer's headers in place (the CRC covers
     * neither). The caller has validated the batches. One gathering write. A batch that its producer sent before is not written again:
     * the answer is that of the first time.
     *
     * @param batches whole batches between position and limit; the position is at the limit afterwards
     * @throws io.kagami.log.core.ProducerFault when a producer may not append its batch here; nothing is written then
     */
    Appended append(ByteBuffer batches, int leaderEpoch);

    /**
     * Appends batches of the source byte for byte. Their base offsets must not be below the log end and must increase; holes are kept.
     * Epoch history, producers and indexes learn from the headers.
     *
     * @param batches whole batches between position and limit; the position is at the limit afterwards
     * @throws IllegalArgumentException when the batches do not continue this log; nothing is written then
     */
    Appended appendMirrored(ByteBuffer batches);

    /** As {@link #appendMirrored(ByteBuffer)}. Empty, with nothing written, if a batch has a higher leader epoch. */
    Optional<Appended> appendMirroredUpTo(int leaderEpoch, ByteBuffer batches);

    /** As {@link #appendMirroredUpTo}, for batches that are not read soon. They may bypass the page cache. */
    default Optional<Appended> appendBacklog(int leaderEpoch, ByteBuffer batches) {
        return appendUncached(leaderEpoch, batches, CompletableFuture.completedFuture(null));
    }

    /** As {@link #appendBacklog}. Batches that bypass the page cache {@linkplain LogView#readRecent stay in memory} until the stage completes. */
    Optional<Appended> appendUncached(int leaderEpoch, ByteBuffer batches, CompletionStage<?> keptUntil);

    /**
     * As {@link #appendMirroredUpTo}, for batches from the partition's leader. This log then lacks what compaction has removed there.
     *
     * @param leaderRemovedEnd the end offset of the leader's {@link Removals}
     */
    Optional<Appended> appendReplicated(int leaderEpoch, ByteBuffer batches, long leaderRemovedEnd);

    /**
     * Continues this log with a sealed segment of another one, without a copy of its batches. Both logs then have the same file, which neither of them
     * changes. An empty log starts at that segment; any other must end there.
     *
     * @param original a view of a flushed log
     * @return false if the caller must copy the batches
     */
    boolean appendLinked(LogView original, long baseOffset);

    /** What is known of the producers; to be looked at, not changed. */
    ProducerTable producers();

    /**
     * Appends an ABORT marker for every open transaction, by first offset, as the leader of the epoch: nobody else will end them. Asked again
     * after a crash, it ends those that are left.
     *
     * @return what was aborted now
     */
    List<ProducerEntry> abortOpen(int leaderEpoch);

    /** As {@link #abortOpen}, but it appends a COMMIT marker, and only for the open transactions that match. */
    void commitOpen(int leaderEpoch, Predicate<ProducerEntry> which);

    /**
     * Appends the control batch that makes the log forget every producer, here and wherever it is mirrored to; it takes one offset. Not when
     * the log ends in one of this leader epoch.
     *
     * @throws IllegalStateException when a transaction is open
     */
    void resetProducers(int leaderEpoch);

    /**
     * As the other, but forwarded producers keep their state, under their own ids.
     *
     * @param aliasNamespace of their {@link io.kagami.log.core.ProducerAlias}; -1 keeps none
     */
    void resetProducers(int leaderEpoch, int aliasNamespace);

    /**
     * Leaves the offsets below {@code endOffset} unused, unless the log has reached it. The log must end in the reset of this leader epoch, so
     * that the epoch begins below the gap and a replica with records in the gap truncates them.
     */
    void skipTo(int leaderEpoch, long endOffset);

    /**
     * Cuts everything at and above the offset; an offset inside a batch cuts the whole batch. The log then ends behind its last batch,
     * which may be below the offset. An offset below the start empties the log, which then begins there.
     *
     * @throws NotLocalException if the offset lies inside the evicted range, whose batches and producers the log does not know. Nothing has changed
     *     then, and the caller truncates with {@link #restartAt(EvictedRange, ByteBuffer)}.
     */
    void truncateTo(long endOffset);

    /** Drops everything; the log is empty and starts and ends at the offset. */
    void restartAt(long offset);

    /**
     * Durably replaces the log by one that consists of an evicted range, so that appends continue at its end. A crash leaves the new log, or a
     * shorter version of the old one.
     *
     * @param producers a producer snapshot at the end of the range
     * @throws IllegalArgumentException if the range is empty or the snapshot is invalid; nothing has changed then
     */
    default void restartAt(EvictedRange range, ByteBuffer producers) {
        restartAt(new LogPrefix(range, producers), 0);
    }

    /** As above, for a range that may lack tombstones and markers below {@code removedEnd}. */
    void restartAt(LogPrefix prefix, long removedEnd);

    /**
     * Durably removes the whole segments below the offset from this disk. The start offset, leader epochs and producers stay. The caller must have
     * another copy of the records. The active segment stays, and so does everything from the first
     * unresolved damage on. A compacted log evicts nothing.
     */
    void evictBelow(long offset);

    /** Later views read their evicted range from this copy. */
    void readEvictedFrom(RemoteLog copy);

    /**
     * Brings the newest evicted batches back from the {@link RemoteLog}: at most a segment or so many bytes, but at least a chunk. It blocks, so it
     * must not be called on the writer. Returns false if nothing is evicted, or if the log has changed meanwhile.
     *
     * @param removedEnd below it, that copy may lack what compaction has removed
     * @param pace is told of each write beforehand
     * @throws NotLocalException if that copy cannot be read
     */
    boolean download(long bytesMax, long removedEnd, Pace pace, Executor writer) throws IOException, Pace.Stopped;

    /** What lets another replica begin at the local start offset. Empty if nothing is evicted, or if that offset is just moving. Any thread. */
    Optional<LogPrefix> evictedPrefix();

    /** Moves the log start up (never down, never above the end); whole segments below it are deleted. */
    void advanceStart(long startOffset);

    /**
     * Stores the digest durably. The caller then moves the log start to its offset, unless it is there already; after a crash, recovery does.
     *
     * @throws IllegalArgumentException if the offset lies outside the log
     */
    void keepDigest(StartDigest digest);

    /** As {@link #advanceStart}, and durably: somebody wants these records gone, whatever happens. */
    void deleteBelow(long offset);

    /** Rolls the active segment when it has been filling for longer than its options allow, by its records and by the clock. */
    void rollIfDue(long nowMs);

    /** Ends the segment with this base offset, if it is the active one and has a batch. */
    void rollIfActive(long baseOffset);

    /** The log has received its batches from a copy that is never compacted. Size retention then counts them only after their compaction. */
    void onFilledFromCopy();

    /** Forgets producers that have been idle for as long as the options say; how many. Never one with an open transaction. */
    int expireProducers(long nowMs);

    /**
     * Deletes the oldest segments as far as the options say and no segment reaches beyond the bound; the log start moves up to the first that
     * remains. When all are too old, the active one is rolled first.
     *
     * @param bound high watermark, or less where less is known to be safe
     * @return what went; asking again at the same time finds nothing
     */
    RetentionPlan retain(long nowMs, long bound);

    /**
     * The log start offset that {@link #retain} would lead to.
     *
     * @throws NotLocalException from both methods, if only a part of the evicted range can go, and its chunks are unknown
     */
    long retainedFrom(long nowMs, long bound);

    /**
     * What there is to compact, empty when {@code cleanup.policy} does not say so. Any thread.
     *
     * @param bound nothing at or above it is touched, nor above the last stable offset
     */
    Optional<DirtyRange> dirty(long nowMs, long bound);

    /**
     * Compacts the log once, on the calling thread, which must not be the writer's. Whatever happens, the log stays as it was or becomes
     * shorter by what is superfluous.
     *
     * @param bound as in {@link #dirty}; asked again before segments are replaced
     * @param writer runs tasks on the writer's thread, soon
     * @throws CleaningFailed when it does not work for now
     * @throws StorageFault when the disk failed while segments were being replaced; the log is offline
     */
    Cleaned compact(Compactor compactor, long nowMs, LongSupplier bound, Executor writer)
            throws CleaningFailed, Pace.Stopped;

    /**
     * As above.
     *
     * @param removalBound tombstones and transaction markers at or above it stay even if they have expired; asked before each new segment
     */
    Cleaned compact(Compactor compactor, long nowMs, LongSupplier bound, LongSupplier removalBound, Executor writer)
            throws CleaningFailed, Pace.Stopped;

    void reconfigure(LogOptions options);

    /** Any thread. */
    LogOptions options();

    /** Forces data to disk and returns when it is there. Any thread. */
    void force();

    /**
     * Completes when all that was appended before is on disk, or with a {@link StorageFault}; on a thread of its own, so that the caller
     * does not wait. Those who ask while a force is under way share the next one.
     */
    CompletionStage<Void> forceSoon();

    /**
     * Flushes the pending producer snapshots on another thread, so that a deletion of segments need not wait for the disk. A snapshot that
     * cannot be written stays pending, and the deletion tries it again. Empty if none is pending.
     */
    Optional<CompletionStage<Void>> flushSnapshots();

    /**
     * Flushes the log on another thread, and stores its state so that a start need not read the batches up to here. It does nothing if that would
     * save little. The stage fails with a {@link StorageFault} if the flush takes the log offline.
     */
    CompletionStage<Void> storeResumePoint();

    /**
     * Stores a new resume point if a truncation has removed it, and waits for the disk. A failover truncates many logs, and a start after a crash
     * would read each of them whole.
     */
    void renewResumePoint();

    /** Whether all records below the offset are known to be on disk. Any thread. */
    boolean isFlushedBelow(long offset);

    /** Whether {@code flush.messages} wants what was appended on disk before it is answered. */
    boolean flushDue();

    /** Whether the log takes no more writes. */
    boolean offline();

    /** Whether it is offline only because a {@link LogStart} has not opened it yet. The open log is another object. */
    boolean isLoading();

    /** Why it is offline; empty when it is not. */
    Optional<StorageFault> fault();

    /** Whether {@link #view()} still shows what is right; with a log that is offline it may not. */
    boolean readable();

    /** The writer will not call again: a log that is offline may be opened anew from now on. */
    void retire();

    /** The free space of its log directory. The log does not consult it: a writer claims its bytes before it appends. Any thread. */
    DiskSpace space();

    /** Empty for a log that could not be opened. Any thread. */
    Optional<LogIntegrity> integrity();
}
