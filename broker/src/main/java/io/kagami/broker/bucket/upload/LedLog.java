package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.upload.core.ChunkRun;
import io.kagami.broker.bucket.upload.core.LogCopy;
import io.kagami.broker.bucket.upload.core.LogState;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.partition.BackupSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The uploader's state of one log during one {@link BackupSource.Term}. Used on the uploader's loop. */
final class LedLog {
    /** A renewal that stores no chunk for this long no longer delays the cleaner. */
    private static final long RENEWAL_HOLD_MS = 300_000;

    final BackupSource source;
    final BackupSource.Term term;
    /** If so, each chunk of this object is read back before it counts as stored. */
    final boolean offloads;
    /** From here on, the head may have batches that the log has lost and written again. */
    final long comparableEnd;
    /** Null until the head has been compared with the log. */
    LogCopy copy;

    /** The high watermark that the current round has marked, or -1. */
    long markedEnd = -1;
    /** The furthest compaction that any read has seen. */
    long compactedTo;
    /** Whether its last round was complete, or missed only because the log changed. */
    boolean keepsUp;

    /** An estimate of the bytes that no chunk has read. */
    long unreadBytes;

    long seenSizeInBytes;
    /** Identifies its next turn to read a chunk; null if none is queued. */
    Object turn;

    boolean reading;
    /** Why no chunk is read before the next round, or null. */
    Throwable readFailure;
    /** Null unless a round waits for its chunks. */
    CompletableFuture<Void> awaited;

    boolean comparing;
    /** Why no older chunk is compared before the next round, or null. */
    Throwable compareFailure;
    /** The last round in which the local retention has asked for a chunk. */
    long dueRound;

    private boolean dropped;

    /** @param before the object that this one replaces, or null */
    LedLog(BackupSource source, LedLog before) {
        this.source = source;
        this.term = source.term();
        boolean sameTerm = before != null && before.source == source && before.term.equals(term);
        this.comparableEnd = !sameTerm
                ? term.firstEndOffset()
                : before.copy == null
                        ? before.comparableEnd
                        : Math.max(before.comparableEnd, before.copy.base().endOffset());
        this.offloads = source.offloads();
    }

    /** If this holds after a read, then the read has seen no truncation. */
    boolean isCurrent() {
        return !dropped
                && source.leads()
                && source.offloads() == offloads
                && source.fault().isEmpty()
                && source.term().equals(term);
    }

    void plan(LogState state, BucketState bucket, long nowMs, long tailMs) {
        Optional<ChunkRun> before = copy.renewal();
        copy.plan(state, bucket.prefix(), bucket.floor(), nowMs);
        copy.expireTail(nowMs, tailMs, Math.floorMod(source.id().hashCode() * 0x9E3779B97F4A7C15L, tailMs));
        if (!copy.renewal().equals(before)) {
            holdForRenewal();
        }
    }

    boolean readsBack() {
        return offloads || copy.base().isOffloaded();
    }

    void holdForRenewal() {
        source.holdTombstones(copy.renewal().isPresent() ? RENEWAL_HOLD_MS : 0);
    }

    void drop() {
        dropped = true;
        source.holdTombstones(0);
    }
}
