package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.Truncation;
import io.kagami.broker.partition.core.Watermarks;
import io.kagami.log.Appended;
import io.kagami.log.LogView;
import io.kagami.log.core.LastTransaction;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.Removal;
import io.kagami.mirror.ports.LocalPartitions.AppendOutcome;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPartitions.Reset;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.protocol.ledger.Receipt.AbortedTransaction;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;

/**
 * One partition on its loop. Methods may be called from any thread; work queues on the loop in call order; stages complete there.
 */
public interface Partition {
    int NOT_LEADER = -1;
    long NO_LIMIT = Long.MAX_VALUE;
    long UNKNOWN_LIMIT = -1;

    /** Who may append. */
    enum Mode {
        WRITABLE,
        MIRRORED,
        OFFLINE
    }

    String topic();

    Uuid topicId();

    int partition();

    Mode mode();

    int leaderEpoch();

    /** What the topic's configuration says about batches of producers. */
    TopicRules rules();

    /** Whether {@link #view()} may be read; also true of an OFFLINE partition whose log is fenced but known to be right. */
    boolean readable();

    /** Why it is OFFLINE, for people; empty when it is not. */
    String trouble();

    /** How often the log was opened anew: what was learnt from an earlier one has to be read again. */
    int renewals();

    /** @throws io.kagami.log.StorageFault when the partition is OFFLINE because its log could not be opened */
    LogView view();

    /** The end of the committed records, exclusive. With one replica it is the log end. */
    long highWatermark();

    /** How far consumers may read in a view that was taken before this call. */
    Watermarks watermarks(LogView view);

    /**
     * The offset from which {@code read_committed} clients get nothing yet, because a failover to the consistent cut could drop it. It is {@link
     * #UNKNOWN_LIMIT} for a moment after the start of the node or the topic. Holds for a view that was taken before this call.
     */
    long committedReadLimit();

    /** False on a new leader until its high watermark is certain not to be below the previous leader's. */
    boolean watermarksAreCurrent();

    /** Every transaction that began below this offset has a committed marker. At most the high watermark. */
    default long lastStableOffset() {
        return watermarks(view()).lastStable();
    }

    /**
     * Identifies this broker's current, uninterrupted leadership of the partition; {@link #NOT_LEADER} on a follower. It changes only on the
     * loop. State that was read from the log in one tenure is stale in any other.
     */
    int tenure();

    /** Whether the ISR is below its minimum. The high watermark then stands still, and writes that need it should be refused. */
    boolean underMinIsr();

    /**
     * Completes, on any thread, when the high watermark has reached the offset. If no other replica has the records of a writable partition,
     * it also waits for their flush, unless {@code log.flush.unreplicated.enable} is off. After a failure the records may
     * still be committed later. Fails with NotLeaderOrFollowerException when the tenure has ended, NotEnoughReplicasAfterAppendException when
     * the ISR is below its minimum, KafkaStorageException, or TimeoutException.
     *
     * @param tenure as read before the append
     */
    CompletionStage<Void> committed(int tenure, long endOffset, long timeoutMs);

    /** False while a truncation from the metadata is due or pending here. Nothing is appended then, and the log end may still change. */
    boolean settled();

    /** On the leader: the followers that have not fetched at its log end in this leader epoch. */
    List<Integer> followersApart(boolean inSyncOnly);

    /** Of a mirrored partition: how far its source reaches, exclusive. Any thread. */
    void sourceEnd(long end);

    /** Of a mirrored partition: its source's log start offset. Any thread. */
    void sourceStart(long offset);

    /** The offsets that the mirror has last reported to this leader. Any thread. */
    LocalPushes.SourceRange sourceRange();

    /** The offset below which no alignment or failover is expected to truncate the log. Any thread. */
    long pushableOffset();

    /**
     * Whether an offset above the log end will come, so that who reads there waits: a crash takes the newest mirrored records, and they are
     * fetched again. As long as the source's end is not known, every offset may.
     */
    boolean comesAgain(long offset);

    /** The loop itself: tasks run in order with everything else of this partition. */
    Executor loop();

    /** How long the current task of its loop has been running, or 0. */
    long blockedMs();

    /** Whether any of its tasks is queued or running. */
    boolean hasTasks();

    /**
     * Appends validated v2 batches of a client or coordinator. Fails with a Kafka ApiException (InvalidRequestException that names
     * the mirror when MIRRORED, KafkaStorageException when OFFLINE, NotLeaderOrFollowerException on a follower). The buffer belongs to the loop
     * until the stage completes, which is before the batches are {@link #committed}.
     */
    CompletionStage<Appended> append(ByteBuffer batches);

    /**
     * As {@link #append}, of one batch of a transactional producer, if its transaction has begun here already. Completes with null and nothing
     * written when it has not: only the transaction coordinator knows then whether it may.
     */
    CompletionStage<Appended> appendIfBegun(ByteBuffer batch);

    /** As {@link #append}, for a marker of transaction version 2. Fails with InvalidProducerEpochException if the next transaction has begun. */
    CompletionStage<Appended> appendBumpedMarker(ByteBuffer marker);

    /** What is remembered of producers, in no order. */
    CompletionStage<List<ProducerEntry>> producers();

    /** The state of one producer at the log end. It does not wait for the loop. */
    ProducerEntry producer(long producerId);

    /** Oldest first. */
    CompletionStage<List<ProducerEntry>> openTransactions();

    /** The producer's last transaction that a mirror has copied; empty while the log is offline. It does not wait for the loop. */
    Optional<LastTransaction> mirroredTransaction(long producerId);

    CompletionStage<AppendOutcome> appendMirrored(long expectedEndOffset, ByteBuffer batches);

    /** See {@link io.kagami.mirror.ports.LocalPartitions#appendRestored}. */
    CompletionStage<Position> appendRestored(long expectedEndOffset, ByteBuffer batches, long removedOffset);

    /**
     * Appends batches at their own offsets to the log of a kept range. It fails if the log has another end offset, or no space.
     *
     * @param removedOffset compaction has removed tombstones and markers below it
     */
    CompletionStage<Position> appendKept(long expectedEndOffset, ByteBuffer batches, long removedOffset);

    /** See {@link io.kagami.mirror.ports.LocalPartitions#appendOwn}. */
    CompletionStage<Position> appendOwn(long expectedEndOffset, ByteBuffer batch);

    /**
     * Removes records as far as the holds of the reason allow. A truncation of several replicas, or with a backup, changes nothing yet, and completes with what
     * the caller must put into the metadata. Fails with IllegalArgumentException if it would take more than was announced.
     */
    CompletionStage<Optional<Truncation>> remove(Removal removal);

    /**
     * A client deletes all records below the offset. Completes with the log start then; fails with a Kafka ApiException as {@link #append},
     * and with OffsetOutOfRangeException or PolicyViolationException.
     *
     * @param beforeOffset -1 for the high watermark
     */
    CompletionStage<Long> deleteRecords(long beforeOffset);

    CompletionStage<Position> leaderEpoch(int epoch);

    CompletionStage<Void> force();

    /** No batch of the mirror is appended after this; the partition stays read-only until its mode is another. */
    CompletionStage<Position> closeMirror();

    /**
     * Ends what transactions are open, as leader of the epoch, and forces that. Only of a partition whose mirror is closed; fails with
     * InvalidRequestException otherwise.
     */
    CompletionStage<List<AbortedTransaction>> abortOpen(int leaderEpoch);

    /** As {@link #abortOpen}, but it commits the open transactions that match. */
    CompletionStage<?> commitOpen(int leaderEpoch, Predicate<ProducerEntry> which);

    /**
     * Appends the end of all producer state unless the log ends in one of this epoch, and forces it. As {@link #abortOpen}.
     *
     * @param endOffset a log that then ends below it skips the offsets up to it
     */
    CompletionStage<Reset> resetProducers(int leaderEpoch, long endOffset);

    /** Runs once on some thread when the high watermark passes {@code offset} or anything else a fetch waits for changes; returns a cancel. */
    Runnable onChange(long offset, Runnable wake);
}
