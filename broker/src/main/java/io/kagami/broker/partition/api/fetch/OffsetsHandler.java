package io.kagami.broker.partition.api.fetch;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.network.Session;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.api.disk.DiskReads;
import io.kagami.broker.partition.api.disk.RequestReads;
import io.kagami.broker.partition.core.Watermarks;
import io.kagami.log.LogView;
import io.kagami.log.LogView.EpochEnd;
import io.kagami.log.LogView.TimestampOffset;
import io.kagami.log.NotLocalException;
import io.kagami.log.StaleViewException;
import io.kagami.log.StorageFault;
import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.mirror.core.configs.Offloading;
import io.kagami.protocol.Request;
import io.kagami.protocol.records.MalformedRecords;
import io.netty.util.Timer;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * ListOffsets 1 to 11 and OffsetForLeaderEpoch 2 to 4.
 *
 * <p>By time the answer is exact to the record, also inside a compressed batch and where times are out of order. The epoch beside an
 * offset is that of the record there, and the leader epoch for the end. A mirrored partition's leader epoch lies above every batch and means nothing on the source,
 * so its end has the epoch of the last record. Only offloaded records count as tiered, and not those of a mere backup.
 */
public final class OffsetsHandler {
    private static final Logger LOG = LoggerFactory.getLogger(OffsetsHandler.class);
    private static final long LATEST = -1;
    private static final long EARLIEST = -2;
    private static final long MAX_TIMESTAMP = -3;
    private static final long EARLIEST_LOCAL = -4;
    private static final long LATEST_TIERED = -5;
    private static final long EARLIEST_PENDING_UPLOAD = -6;
    private static final byte READ_COMMITTED = 1;
    private static final int UNKNOWN = -1;
    private static final short EPOCH_FROM = 4;
    private static final short OFFSET_NOT_AVAILABLE_FROM = 5;

    /** Kafka's default for a client's request timeout. */
    private static final int TIMEOUT_MS_MAX = 30_000;

    /** Bounds the searches that one connection has under way on a disk. */
    private static final int SEARCH_BYTES_MAX = 16 << 20;

    private enum Reader {
        UNCOMMITTED,
        COMMITTED,
        /** A tool that asks any replica for its own log. */
        DEBUGGING
    }

    private final Partitions partitions;
    private final DiskReads disks;
    private final Timer timer;
    private final int inflatedBytesMax;

    public OffsetsHandler(Partitions partitions, DiskReads disks, Timer timer, int inflatedBytesMax) {
        this.disks = disks;
        this.timer = timer;
        this.partitions = partitions;
        this.inflatedBytesMax = inflatedBytesMax;
    }

    /** Handler of ListOffsets. */
    public CompletionStage<ApiMessage> listOffsets(Request request, Session session) {
        ListOffsetsRequestData body = (ListOffsetsRequestData) request.body();
        Reader reader = body.replicaId() == ListOffsetsRequest.DEBUGGING_REPLICA_ID
                ? Reader.DEBUGGING
                : body.isolationLevel() == READ_COMMITTED ? Reader.COMMITTED : Reader.UNCOMMITTED;
        ListOffsetsResponseData response = new ListOffsetsResponseData();
        WaitingLookups lookups = new WaitingLookups(session);
        Supplier<RequestReads> reads = () -> new RequestReads(disks, session, lookups, SEARCH_BYTES_MAX);
        Map<String, Set<Integer>> searched = new HashMap<>();
        for (ListOffsetsTopic topic : body.topics()) {
            Set<Integer> seen = new HashSet<>();
            Set<Integer> twice = topic.partitions().stream()
                    .map(ListOffsetsPartition::partitionIndex)
                    .filter(partition -> !seen.add(partition))
                    .collect(Collectors.toSet());
            ListOffsetsTopicResponse answers = new ListOffsetsTopicResponse().setName(topic.name());
            for (ListOffsetsPartition wanted : topic.partitions()) {
                if (!twice.contains(wanted.partitionIndex())) {
                    // A search decompresses a batch, so a repeated topic must not multiply it.
                    boolean repeated = (wanted.timestamp() >= 0 || wanted.timestamp() == MAX_TIMESTAMP)
                            && !searched.computeIfAbsent(topic.name(), name -> new HashSet<>())
                                    .add(wanted.partitionIndex());
                    int index = answers.partitions().size();
                    // The timeout stays if the lookup does not end in time.
                    answers.partitions()
                            .add(offsetError(wanted, repeated ? Errors.INVALID_REQUEST : Errors.REQUEST_TIMED_OUT));
                    if (!repeated) {
                        lookups.run(() -> answers.partitions()
                                .set(index, listOne(topic.name(), wanted, request.version(), reader, reads.get())));
                    }
                } else if (seen.remove(wanted.partitionIndex())) {
                    answers.partitions().add(offsetError(wanted, Errors.INVALID_REQUEST));
                }
            }
            response.topics().add(answers);
        }
        int timeoutMs = body.timeoutMs() > 0 ? Math.min(body.timeoutMs(), TIMEOUT_MS_MAX) : TIMEOUT_MS_MAX;
        // A client that still gets the finished lookups repeats only the others.
        return lookups.ended(timer, timeoutMs - timeoutMs / 6).thenApply(ended -> response);
    }

    private ListOffsetsPartitionResponse listOne(
            String topic, ListOffsetsPartition wanted, short version, Reader reader, RequestReads reads) {
        if (wanted.timestamp() < 0 && version < sinceVersion(wanted.timestamp())) {
            return offsetError(wanted, Errors.UNSUPPORTED_VERSION);
        }
        Optional<Partition> found = reader == Reader.DEBUGGING
                ? partitions.replica(topic, wanted.partitionIndex())
                : partitions.get(topic, wanted.partitionIndex());
        Errors error = check(found, topic, wanted.partitionIndex(), wanted.currentLeaderEpoch());
        if (error != Errors.NONE) {
            return offsetError(wanted, error);
        }
        if (reader != Reader.DEBUGGING
                && wanted.timestamp() != EARLIEST
                && wanted.timestamp() != EARLIEST_LOCAL
                && (!found.get().watermarksAreCurrent()
                        || (reader == Reader.COMMITTED
                                && found.get().committedReadLimit() == Partition.UNKNOWN_LIMIT))) {
            // The result could be lower than one that the previous leader gave (KIP-207).
            return offsetError(
                    wanted,
                    version >= OFFSET_NOT_AVAILABLE_FROM ? Errors.OFFSET_NOT_AVAILABLE : Errors.LEADER_NOT_AVAILABLE);
        }
        try {
            ListOffsetsPartitionResponse answer = lookUp(found.get(), wanted, reader, reads);
            return version < EPOCH_FROM ? answer.setLeaderEpoch(UNKNOWN) : answer;
        } catch (NotLocalException miss) {
            if (miss.isDownloading()) {
                throw miss;
            }
            LOG.debug("The lookup of time {} in {} cannot read the bucket", wanted.timestamp(), found.get(), miss);
            return offsetError(wanted, Errors.KAFKA_STORAGE_ERROR);
        } catch (StorageFault | StaleViewException e) {
            LOG.warn("looking up time {} in {} failed: {}", wanted.timestamp(), found.get(), e.getMessage(), e);
            return offsetError(wanted, Errors.KAFKA_STORAGE_ERROR);
        } catch (MalformedRecords e) {
            LOG.warn("looking up time {} in {}: {}", wanted.timestamp(), found.get(), e.getMessage());
            return offsetError(wanted, Errors.CORRUPT_MESSAGE);
        }
    }

    /** The version a special time came with; none has the others. */
    private static int sinceVersion(long timestamp) {
        if (timestamp == LATEST || timestamp == EARLIEST) {
            return 1;
        }
        if (timestamp == MAX_TIMESTAMP) {
            return 7;
        }
        if (timestamp == EARLIEST_LOCAL) {
            return 8;
        }
        if (timestamp == LATEST_TIERED) {
            return 9;
        }
        return timestamp == EARLIEST_PENDING_UPLOAD ? 11 : Integer.MAX_VALUE;
    }

    private ListOffsetsPartitionResponse lookUp(
            Partition partition, ListOffsetsPartition wanted, Reader reader, RequestReads reads) {
        LogView view = partition.view();
        Watermarks marks = partition.watermarks(view);
        long end = switch (reader) {
            case COMMITTED ->
                marks.stableBelow(partition.committedReadLimit(), view.startOffset())
                        .lastStable();
            case UNCOMMITTED -> marks.high();
            case DEBUGGING -> view.endOffset();
        };
        long timestamp = wanted.timestamp();
        if (timestamp == LATEST) {
            boolean ofBatch = partition.mode() == Partition.Mode.MIRRORED && end > view.startOffset();
            return offset(wanted, end, UNKNOWN, ofBatch ? view.epochAt(end - 1) : partition.leaderEpoch());
        }
        if (timestamp == EARLIEST || timestamp == EARLIEST_LOCAL) {
            return withEpoch(
                    wanted, partition, view, timestamp == EARLIEST ? view.startOffset() : view.localStartOffset());
        }
        if (timestamp == LATEST_TIERED || timestamp == EARLIEST_PENDING_UPLOAD) {
            return tiered(wanted, partition, view);
        }
        return reads.search(
                partition, view, timestamp, ListOffsetsPartitionResponse.class, () -> search(wanted, view, end));
    }

    /** Waits for the disk. */
    private ListOffsetsPartitionResponse search(ListOffsetsPartition wanted, LogView view, long end)
            throws IOException {
        TimeLookup lookup = new TimeLookup(view, inflatedBytesMax);
        Optional<TimestampOffset> hit =
                wanted.timestamp() == MAX_TIMESTAMP ? lookup.largest() : lookup.firstAtOrAfter(wanted.timestamp());
        return hit.filter(each -> each.offset() < end)
                .map(each -> offset(wanted, each.offset(), each.timestampMs(), view.epochAt(each.offset())))
                .orElseGet(() -> offset(wanted, UNKNOWN, UNKNOWN, UNKNOWN));
    }

    /** As in Kafka, only whole segments count, and never the active one, although the bucket can have more. */
    private ListOffsetsPartitionResponse tiered(ListOffsetsPartition wanted, Partition partition, LogView view) {
        ClusterImage image = partitions.image();
        long offloadedEnd = image.bucket()
                .head(new PartitionId(partition.topicId(), partition.partition()))
                .offloadedEnd();
        long end = view.facts().stream()
                .mapToLong(SegmentFacts::baseOffset)
                .filter(base -> base <= offloadedEnd)
                .reduce(view.localStartOffset(), Math::max);
        if (end > view.startOffset()) {
            return withEpoch(wanted, partition, view, wanted.timestamp() == LATEST_TIERED ? end - 1 : end);
        }
        boolean enabled = image.topic(partition.topicId())
                .filter(topic -> Offloading.isTrue(topic.configs().get(Offloading.ENABLE)))
                .isPresent();
        return enabled && wanted.timestamp() == EARLIEST_PENDING_UPLOAD
                ? withEpoch(wanted, partition, view, end)
                : offset(wanted, UNKNOWN, UNKNOWN, UNKNOWN);
    }

    private static ListOffsetsPartitionResponse withEpoch(
            ListOffsetsPartition wanted, Partition partition, LogView view, long offset) {
        return offset(
                wanted, offset, UNKNOWN, offset < view.endOffset() ? view.epochAt(offset) : partition.leaderEpoch());
    }

    private static ListOffsetsPartitionResponse offset(
            ListOffsetsPartition wanted, long offset, long timestamp, int epoch) {
        return new ListOffsetsPartitionResponse()
                .setPartitionIndex(wanted.partitionIndex())
                .setOffset(offset)
                .setTimestamp(timestamp)
                .setLeaderEpoch(epoch);
    }

    private static ListOffsetsPartitionResponse offsetError(ListOffsetsPartition wanted, Errors error) {
        return offset(wanted, UNKNOWN, UNKNOWN, UNKNOWN).setErrorCode(error.code());
    }

    /** Handler of OffsetForLeaderEpoch. */
    public CompletionStage<ApiMessage> offsetForLeaderEpoch(Request request, Session session) {
        OffsetForLeaderEpochRequestData body = (OffsetForLeaderEpochRequestData) request.body();
        OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
        for (OffsetForLeaderTopic topic : body.topics()) {
            OffsetForLeaderTopicResult answers = new OffsetForLeaderTopicResult().setTopic(topic.topic());
            for (OffsetForLeaderPartition wanted : topic.partitions()) {
                answers.partitions().add(endOfEpoch(topic.topic(), wanted));
            }
            response.topics().add(answers);
        }
        return CompletableFuture.completedFuture(response);
    }

    private EpochEndOffset endOfEpoch(String topic, OffsetForLeaderPartition wanted) {
        EpochEndOffset answer = new EpochEndOffset().setPartition(wanted.partition());
        Optional<Partition> found = partitions.get(topic, wanted.partition());
        Errors error = check(found, topic, wanted.partition(), wanted.currentLeaderEpoch());
        if (error != Errors.NONE) {
            return answer.setErrorCode(error.code());
        }
        try {
            EpochEnd end = EpochAnswers.endOf(found.get().view(), found.get().leaderEpoch(), wanted.leaderEpoch());
            boolean current = found.get().mode() != Partition.Mode.MIRRORED
                    && wanted.leaderEpoch() == found.get().leaderEpoch();
            return answer.setLeaderEpoch(current ? wanted.leaderEpoch() : end.epoch())
                    .setEndOffset(end.endOffset());
        } catch (StorageFault e) {
            LOG.warn("looking up epoch {} of {} failed: {}", wanted.leaderEpoch(), found.get(), e.getMessage());
            return answer.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
        }
    }

    private Errors check(Optional<Partition> found, String topic, int partition, int currentLeaderEpoch) {
        if (found.isEmpty()) {
            return partitions
                    .replica(topic, partition)
                    .map(follower -> EpochAnswers.fence(currentLeaderEpoch, follower.leaderEpoch()))
                    .filter(fenced -> fenced != Errors.NONE && !partitions.isFenced())
                    .orElseGet(() -> partitions.absence(topic, partition));
        }
        if (partitions.isFenced()) {
            return Errors.NOT_LEADER_OR_FOLLOWER;
        }
        if (!found.get().readable()) {
            return Errors.KAFKA_STORAGE_ERROR;
        }
        return EpochAnswers.fence(currentLeaderEpoch, found.get().leaderEpoch());
    }
}
