package io.kagami.broker.partition.api.fetch;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.api.fetch.FetchSessions.Named;
import io.kagami.broker.partition.api.fetch.FetchSessions.Wanted;
import io.kagami.broker.partition.core.Watermarks;
import io.kagami.log.AbortedTxn;
import io.kagami.log.Fetched;
import io.kagami.log.LogFetch.Kind;
import io.kagami.log.LogView;
import io.kagami.log.LogView.EpochEnd;
import io.kagami.log.NotLocalException;
import io.kagami.log.StaleViewException;
import io.kagami.log.StorageFault;
import io.kagami.log.UnacceptedLoss;
import io.kagami.protocol.codec.SliceRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
     * @param miss present if the records must first be read from the disk or the bucket
     */
    record Found(
            PartitionData data,
            Partition partition,
            int bytes,
            BooleanSupplier more,
            long end,
            Optional<NotLocalException> miss) {
        Found(PartitionData data, Partition partition, int bytes, BooleanSupplier more, long end) {
            this(data, partition, bytes, more, end, Optional.empty());
        }

        /** No append changes this result. */
        static Found missed(PartitionData data, Partition partition, NotLocalException miss) {
            return new Found(data, partition, 0, () -> false, Long.MAX_VALUE, Optional.of(miss));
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

    Found read(Wanted wanted, Predicate<String> readable, boolean committed, Room room) {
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
                : read(wanted, found.get(), committed, room);
    }

    /** Of a replica that the client may read. */
    static Found read(Wanted wanted, Partition partition, boolean committed, Room room) {
        if (!partition.readable()) {
            return failed(wanted, partition, Errors.KAFKA_STORAGE_ERROR);
        }
        Errors fenced = EpochAnswers.fence(wanted.currentLeaderEpoch(), partition.leaderEpoch());
        if (fenced != Errors.NONE) {
            return failed(wanted, partition, fenced);
        }
        try {
            return readLog(wanted, partition, committed, room);
        } catch (StorageFault | StaleViewException e) {
            logFailure(partition, wanted.offset(), e);
            return failed(wanted, partition, errorOf(e));
        }
    }

    /** Clients retry a storage error silently, but pass a corrupt message on to the application. */
    public static Errors errorOf(Exception failure) {
        return failure instanceof UnacceptedLoss ? Errors.CORRUPT_MESSAGE : Errors.KAFKA_STORAGE_ERROR;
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

    private static Found readLog(Wanted wanted, Partition partition, boolean committed, Room room) {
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
        if (offset >= upper || room.isFull()) {
            return new Found(data, partition, 0, () -> false, marks.high());
        }
        try {
            Fetched fetched = room.fetch(partition, view, wanted, Kind.ofConsumer(committed), upper);
            if (committed) {
                data.setAbortedTransactions(aborted(fetched));
            }
            SliceRecords records = records(fetched);
            data.setRecords(records);
            return new Found(data, partition, records.sizeInBytes(), () -> fetched.endsBelow(upper), marks.high());
        } catch (NotLocalException miss) {
            if (!miss.isDownloading()) {
                logFailure(partition, offset, miss);
                data = failed(wanted, partition, Errors.KAFKA_STORAGE_ERROR).data();
            }
            return Found.missed(data, partition, miss);
        }
    }

    /** Takes over the lease. */
    static SliceRecords records(Fetched fetched) {
        return fetched.slice()
                .map(bytes -> new SliceRecords(bytes.channel(), bytes.position(), bytes.sizeInBytes(), bytes::close))
                .orElse(EMPTY);
    }

    public static List<AbortedTransaction> aborted(Fetched fetched) {
        List<AbortedTransaction> listed = new ArrayList<>();
        for (AbortedTxn each : fetched.aborted()) {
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
