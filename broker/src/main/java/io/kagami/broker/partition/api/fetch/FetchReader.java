package io.kagami.broker.partition.api.fetch;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.api.fetch.FetchSessions.Named;
import io.kagami.broker.partition.api.fetch.FetchSessions.Wanted;
import io.kagami.broker.partition.core.Watermarks;
import io.kagami.log.AbortedTxn;
import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import io.kagami.log.LogView.EpochEnd;
import io.kagami.log.NotLocalException;
import io.kagami.log.RemoteLog;
import io.kagami.log.StaleViewException;
import io.kagami.log.StorageFault;
import io.kagami.protocol.codec.SliceRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads one partition for a fetch: checks in Apache Kafka's order, then a slice of the log. Any thread; never waits. */
public final class FetchReader {
    private static final Logger LOG = LoggerFactory.getLogger(FetchReader.class);

    /** Zero-length, not null: librdkafka takes null records for a protocol error. */
    private static final SliceRecords EMPTY = new SliceRecords(null, 0, 0, () -> {});

    /**
     * What was found.
     *
     * @param bytes of records
     * @param more whether the log goes on behind these bytes, so that waiting for an append has no point; ask before they are released
     * @param end the high watermark that was seen, for a follower the log end, or -1: where to wait for news
     * @param readAhead see {@link LogSlice#readAhead}
     * @param miss present if the records are in the bucket, and cannot be sent yet
     */
    record Found(
            PartitionData data,
            Partition partition,
            int bytes,
            BooleanSupplier more,
            long end,
            Optional<Runnable> readAhead,
            Optional<NotLocalException> miss) {
        Found(PartitionData data, Partition partition, int bytes, BooleanSupplier more, long end) {
            this(data, partition, bytes, more, end, Optional.empty(), Optional.empty());
        }

        /** Reads ahead once the records are sent, while the consumer processes them. */
        void readAheadOn(Executor connection) {
            readAhead.ifPresent(task -> data.setRecords(((SliceRecords) data.records()).andThen(() -> {
                try {
                    connection.execute(task);
                } catch (RejectedExecutionException stopped) {
                    LOG.debug("No read-ahead of {}, because the broker has stopped", partition);
                }
            })));
        }

        /** Answers without waiting. */
        boolean atOnce() {
            return data.errorCode() != Errors.NONE.code()
                    || data.divergingEpoch().epoch() >= 0
                    || data.preferredReadReplica() >= 0;
        }

        boolean onFollower() {
            return partition != null && partition.tenure() == Partition.NOT_LEADER;
        }
    }

    private final Partitions partitions;

    public static SliceRecords empty() {
        return EMPTY;
    }

    static void release(PartitionData data) {
        if (data.records() instanceof SliceRecords slice) {
            slice.release();
        }
    }

    FetchReader(Partitions partitions) {
        this.partitions = partitions;
    }

    /**
     * @param bytesMax at most this many bytes
     * @param atLeastOne but one whole batch however large
     */
    Found read(Wanted wanted, Predicate<String> readable, boolean committed, int bytesMax, boolean atLeastOne) {
        Named key = wanted.key();
        Optional<Partition> found = find(key);
        // The topic is checked before the partition, so that a denied client cannot tell whether either exists.
        String topic = key.topic() != null
                ? key.topic()
                : found.map(Partition::topic)
                        .or(() -> partitions.image().topic(key.topicId()).map(TopicImage::name))
                        .orElse(null);
        if (topic != null && !readable.test(topic)) {
            return denied(wanted);
        }
        if (found.isEmpty()) {
            Found unknown = failed(wanted, null, unknown(key));
            unknown.data().setAbortedTransactions(List.of());
            return unknown;
        }
        return partitions.isFenced()
                ? failed(wanted, null, Errors.NOT_LEADER_OR_FOLLOWER)
                : read(wanted, found.get(), committed, bytesMax, atLeastOne);
    }

    /** Of a replica that the client may read. */
    static Found read(Wanted wanted, Partition partition, boolean committed, int bytesMax, boolean atLeastOne) {
        if (!partition.readable()) {
            return failed(wanted, partition, Errors.KAFKA_STORAGE_ERROR);
        }
        Errors fenced = EpochAnswers.fence(wanted.currentLeaderEpoch(), partition.leaderEpoch());
        if (fenced != Errors.NONE) {
            return failed(wanted, partition, fenced);
        }
        try {
            return readLog(wanted, partition, committed, bytesMax, atLeastOne);
        } catch (StorageFault | StaleViewException e) {
            logFailure(partition, wanted.offset(), e);
            return failed(wanted, partition, Errors.KAFKA_STORAGE_ERROR);
        }
    }

    /** Clients retry until damage is repaired, and the repair logs it once. Views are stale while it replaces a segment. A failing bucket is a finding. */
    public static void logFailure(Partition partition, long offset, Exception failure) {
        boolean expected = failure instanceof StaleViewException
                || failure instanceof NotLocalException
                || (failure instanceof StorageFault fault && fault.isDamage());
        (expected ? LOG.atDebug() : LOG.atWarn())
                .setCause(failure)
                .log("A fetch of {} at offset {} failed: {}", partition, offset, failure.getMessage());
    }

    static Found denied(Wanted wanted) {
        Found denied = failed(wanted, null, Errors.TOPIC_AUTHORIZATION_FAILED);
        denied.data().setAbortedTransactions(List.of());
        return denied;
    }

    Optional<Partition> find(Named key) {
        return key.topic() == null
                ? partitions.get(key.topicId(), key.partition())
                : partitions.get(key.topic(), key.partition());
    }

    private Errors unknown(Named key) {
        return key.topic() == null
                ? partitions.absence(key.topicId(), key.partition())
                : partitions.absence(key.topic(), key.partition());
    }

    private static Found readLog(
            Wanted wanted, Partition partition, boolean committed, int bytesMax, boolean atLeastOne) {
        LogView view = partition.view();
        long limit = committed ? partition.committedReadLimit() : Partition.NO_LIMIT;
        Watermarks marks = partition.watermarks(view).stableBelow(limit, view.startOffset());
        long offset = wanted.offset();
        PartitionData data = new PartitionData()
                .setPartitionIndex(wanted.key().partition())
                .setHighWatermark(marks.high())
                .setLastStableOffset(marks.lastStable())
                .setLogStartOffset(view.startOffset())
                .setAbortedTransactions(committed ? new ArrayList<>() : null)
                .setRecords(EMPTY);
        if (offset > view.endOffset() && partition.comesAgain(offset)) {
            return new Found(data, partition, 0, () -> false, marks.high());
        }
        if (wanted.lastFetchedEpoch() >= 0) {
            EpochEnd end = EpochAnswers.endOf(view, partition.leaderEpoch(), wanted.lastFetchedEpoch());
            if (end.endOffset() < 0 || offset < view.startOffset()) {
                return failed(wanted, partition, Errors.OFFSET_OUT_OF_RANGE);
            }
            // an epoch above the history was only ever known from metadata: nothing written in it can be missing here
            boolean epochGone =
                    end.epoch() < wanted.lastFetchedEpoch() && wanted.lastFetchedEpoch() <= view.lastEpoch();
            if (epochGone || end.endOffset() < offset) {
                data.setDivergingEpoch(
                        new EpochEndOffset().setEpoch(end.epoch()).setEndOffset(end.endOffset()));
                return new Found(data, partition, 0, () -> false, marks.high());
            }
        }
        if (offset < view.startOffset() || offset > view.endOffset()) {
            return failed(wanted, partition, Errors.OFFSET_OUT_OF_RANGE);
        }
        long upper = committed ? Math.min(marks.lastStable(), limit) : marks.high();
        if (offset >= upper || (bytesMax <= 0 && !atLeastOne)) {
            return new Found(data, partition, 0, () -> false, marks.high());
        }
        try {
            Optional<LogSlice> slice = view.readForConsumer(offset, upper, Math.max(0, bytesMax), atLeastOne);
            return slice.isEmpty()
                    ? new Found(data, partition, 0, () -> false, marks.high())
                    : withRecords(data, partition, view, slice.get(), committed, upper);
        } catch (NotLocalException miss) {
            if (!miss.isDownloading()) {
                logFailure(partition, offset, miss);
                data = failed(wanted, partition, Errors.KAFKA_STORAGE_ERROR).data();
            }
            // No append changes this result.
            return new Found(data, partition, 0, () -> false, Long.MAX_VALUE, Optional.empty(), Optional.of(miss));
        }
    }

    private static Found withRecords(
            PartitionData data, Partition partition, LogView view, LogSlice bytes, boolean committed, long upper) {
        try {
            if (committed) {
                data.setAbortedTransactions(aborted(view, bytes));
            }
            data.setRecords(new SliceRecords(bytes.channel(), bytes.position(), bytes.sizeInBytes(), bytes::close));
            return new Found(
                    data,
                    partition,
                    bytes.sizeInBytes(),
                    () -> more(view, bytes, upper),
                    data.highWatermark(),
                    bytes.readAhead(),
                    Optional.empty());
        } catch (RuntimeException e) {
            bytes.close();
            throw e;
        }
    }

    /** Whether the log goes on behind the slice, below the limit: in a later segment, or beyond the byte limit. */
    public static boolean more(LogView view, LogSlice slice, long upper) {
        if (slice instanceof RemoteLog.Slice cached) {
            return cached.endOffset() < upper;
        }
        Optional<LogSlice> last;
        try {
            last = view.read(upper - 1, upper, 1, true);
        } catch (StaleViewException | StorageFault e) {
            return true; // The log has changed or is damaged later on, so the response should not wait.
        }
        if (last.isEmpty()) {
            return false;
        }
        try (LogSlice tail = last.get()) {
            return tail.channel() != slice.channel()
                    || tail.position() + tail.sizeInBytes() > slice.position() + slice.sizeInBytes();
        }
    }

    public static List<AbortedTransaction> aborted(LogView view, LogSlice slice) {
        List<AbortedTransaction> listed = new ArrayList<>();
        for (AbortedTxn each : view.abortedIn(slice)) {
            listed.add(new AbortedTransaction().setProducerId(each.producerId()).setFirstOffset(each.firstOffset()));
        }
        return listed;
    }

    /** Offsets are all -1 beside an error, as in Apache Kafka. */
    static Found failed(Wanted wanted, Partition partition, Errors error) {
        PartitionData data = new PartitionData()
                .setPartitionIndex(wanted.key().partition())
                .setErrorCode(error.code())
                .setHighWatermark(-1)
                .setLastStableOffset(-1)
                .setLogStartOffset(-1)
                .setAbortedTransactions(null)
                .setRecords(EMPTY);
        return new Found(data, partition, 0, () -> false, -1);
    }
}
