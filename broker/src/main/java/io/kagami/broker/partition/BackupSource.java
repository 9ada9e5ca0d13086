package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.LogView;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A replica as the backup to a bucket sees it. Any thread; no method waits for the disk or the partition's loop. */
public interface BackupSource {
    /**
     * A time in which the replica keeps its role, and its log is neither truncated nor reopened.
     *
     * @param firstEndOffset the log end offset at its beginning
     */
    record Term(long number, long firstEndOffset) {}

    PartitionId id();

    String topic();

    boolean leads();

    int leaderEpoch();

    Term term();

    /** Why the log is offline, if it is. */
    Optional<String> fault();

    LogView view();

    /** The high watermark, or -1 unless this replica leads, knows all that is committed, and has no truncation pending. */
    long committedEnd();

    boolean isCompacted();

    /** Whether its chunks may become the only copy. */
    boolean offloads();

    /** Completes on another thread, when all that is appended now is durable. */
    CompletionStage<Void> flush();

    /** Equal for the logs of one directory, which may all hang together. */
    Object disk();

    /**
     * Replaces the holds of a round: retention and a source's deletions keep the records from the offset on, and compaction goes no further than it
     * may now. A hold can come too late or yield, so the caller must verify what it reads.
     *
     * @return the offset that compaction may reach
     */
    long hold(long fromOffset, long durationMs);

    void release();

    /** Only for the transaction log. No write is acknowledged to its writer until the future completes, although the high watermark advances. */
    void delayAcknowledgements(CompletableFuture<Void> until);

    /** Keeps all tombstones and transaction markers for this long from now. */
    void holdTombstones(long durationMs);
}
