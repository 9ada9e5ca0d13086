package io.kagami.cli.wire;

import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.ClusterMetadata.PartitionInfo;
import io.kagami.protocol.client.admin.LogCalls;
import io.kagami.protocol.client.admin.OffsetCalls;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Reads one partition, and follows its leader. Blocks; for one thread. */
public final class LeaderReader {
    private static final int FETCH_BYTES = 4 << 20;
    private static final int BACKOFF_MS = 250;
    private static final int SILENT_RETRIES = 3;
    private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(2);

    private final Wire wire;
    private final ClusterMetadata.Topic topic;
    private final Consumer<String> onWait;
    private PartitionInfo partition;

    public LeaderReader(Wire wire, ClusterMetadata.Topic topic, PartitionInfo partition, Consumer<String> onWait) {
        this.onWait = onWait;
        this.wire = wire;
        this.topic = topic;
        this.partition = partition;
    }

    /** A failure that no retry can fix. */
    static class Permanent extends Refused {
        private static final long serialVersionUID = 1L;

        Permanent(String message) {
            super(message);
        }
    }

    /** The principal lacks an ACL on the topic. */
    public static final class Denied extends Permanent {
        private static final long serialVersionUID = 1L;

        Denied(String message) {
            super(message);
        }
    }

    public long startOffset() {
        return listOffset(OffsetQuery.LOG_START);
    }

    public long lastStableOffset() {
        return listOffset(OffsetQuery.LAST_STABLE);
    }

    public long highWatermark() {
        return listOffset(OffsetQuery.HIGH_WATERMARK);
    }

    /** Returns -1 if the leader does not remember the producer, or is too old to tell. */
    public int lastSequence(long producerId) {
        TopicPartition key = new TopicPartition(topic.name(), partition.partition());
        return retry(() -> {
            if (wire.version(partition.leader(), ApiKeys.DESCRIBE_PRODUCERS.id).isEmpty()) {
                return -1;
            }
            Result<List<ProducerState>> result = wire.call(partition.leader(), LogCalls.producers(List.of(key)))
                    .get(key);
            check(result.errorCode());
            return result.value().stream()
                    .filter(producer -> producer.producerId() == producerId)
                    .mapToInt(ProducerState::lastSequence)
                    .findAny()
                    .orElse(-1);
        });
    }

    private long listOffset(OffsetQuery query) {
        TopicPartition key = new TopicPartition(topic.name(), partition.partition());
        return retry(() -> {
            Result<Long> result = wire.call(
                            partition.leader(), OffsetCalls.list(List.of(key), query, same -> partition.leaderEpoch()))
                    .get(key);
            check(result.errorCode());
            return result.value();
        });
    }

    /**
     * Returns at least one batch, or empty if retention or a truncation has removed the position from the log.
     *
     * @param lastEpoch the leader epoch of the previous batch, or -1
     */
    public Optional<PartitionData> fetch(long offset, int lastEpoch, IsolationLevel isolation) {
        return retry(() -> {
            FetchPartition wanted = new FetchPartition()
                    .setPartition(partition.partition())
                    .setCurrentLeaderEpoch(partition.leaderEpoch())
                    .setFetchOffset(offset)
                    .setLastFetchedEpoch(lastEpoch)
                    .setPartitionMaxBytes(FETCH_BYTES);
            FetchRequestData request = new FetchRequestData()
                    .setIsolationLevel(isolation.id())
                    .setMaxWaitMs(BACKOFF_MS)
                    .setMinBytes(1)
                    .setMaxBytes(FETCH_BYTES)
                    .setTopics(List.of(new FetchTopic()
                            .setTopic(topic.name())
                            .setTopicId(topic.topicId())
                            .setPartitions(List.of(wanted))));
            return wire.ask(partition.leader(), request, reply -> read((FetchResponseData) reply.body(), offset));
        });
    }

    /** Returns at least one batch, including those of aborted and open transactions. */
    public List<BatchView> batches(long offset) {
        return fetch(offset, -1, IsolationLevel.READ_UNCOMMITTED)
                .map(data -> RecordBatches.of(RecordBatches.bytes(data.records())))
                .filter(whole -> !whole.isEmpty())
                .orElseThrow(() -> new Refused("The log has changed while it was read."));
    }

    private static Optional<PartitionData> read(FetchResponseData response, long offset) {
        check(response.errorCode());
        // A throttled response has no partitions.
        PartitionData data = response.responses().stream()
                .flatMap(each -> each.partitions().stream())
                .findFirst()
                .orElseGet(PartitionData::new);
        if (data.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()
                || data.divergingEpoch().epoch() >= 0) {
            return Optional.empty();
        }
        check(data.errorCode());
        ByteBuffer batches = RecordBatches.bytes(data.records());
        if (!batches.hasRemaining()) {
            throw new Refused("The leader returns no records at offset " + offset + ".");
        }
        // The response's buffer is released after this call.
        ByteBuffer copy = ByteBuffer.allocate(batches.remaining()).put(batches).flip();
        return Optional.of(data.setRecords(RecordBatches.toRecords(copy)));
    }

    private static void check(short errorCode) {
        Errors error = Errors.forCode(errorCode);
        if (error == Errors.NONE) {
            return;
        }
        String text = Wire.sentence(errorCode, null) + ".";
        if (error == Errors.TOPIC_AUTHORIZATION_FAILED) {
            throw new Denied(text + " Grant Read on the topic.");
        }
        throw error.exception() instanceof RetriableException ? new Refused(text) : new Permanent(text);
    }

    private <T> T retry(Supplier<T> request) {
        long deadline = System.nanoTime() + RETRY_TIMEOUT.toNanos();
        for (int retries = 0; ; retries++) {
            try {
                if (retries > 0) {
                    refreshLeader();
                }
                if (partition.leader() < 0) {
                    throw new Refused("The partition has no leader. Start the nodes that have its replicas.");
                }
                return request.get();
            } catch (Refused e) {
                if (e instanceof Permanent
                        || System.nanoTime() - deadline > 0
                        || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                if (retries == SILENT_RETRIES) {
                    onWait.accept("Waiting up to " + RETRY_TIMEOUT.toSeconds() + " s for " + topic.name() + "-"
                            + partition.partition() + ": " + e.getMessage());
                }
            }
            if (retries > 0) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(BACKOFF_MS));
            }
        }
    }

    private void refreshLeader() {
        ClusterMetadata.Topic current =
                wire.metadata(List.of(topic.name())).topics().get(topic.name());
        check(current == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION.code() : current.errorCode());
        if (!current.topicId().equals(topic.topicId())) {
            throw new Permanent("The topic was deleted and created again. Repeat the command.");
        }
        partition = current.partitions().stream()
                .filter(each -> each.partition() == partition.partition())
                .findFirst()
                .orElse(partition);
    }
}
