package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.client.admin.OffsetCalls;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.records.RecordSlices;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Reads single batches from source leaders, and repeats reads that a quota or tiered storage leaves empty. Its callers bound the number of queued reads. Used
 * on the mirror's loop only.
 */
public final class ProbeQueue {
    /** A broker mutes the shared connection in proportion to the bytes over the quota, which delays all other requests. */
    private static final int IN_FLIGHT_BYTES_MAX = 4 << 20;
    /** How long a broker may throttle every read before reads fail. Kafka's default quota window is 11 s. */
    private static final long THROTTLED_MS_MAX = 30_000;
    /** The fetch wait of each attempt. The first is 0 because a read at the high watermark would block the connection for that long. */
    private static final List<Integer> WAITS_MS = List.of(0, 2_000, 10_000);

    private final MirrorContext mirror;
    private final SourceCluster source;
    /** By broker id; only brokers with unfinished reads. */
    private final Map<Integer, Lane> lanes = new HashMap<>();

    private record Read(
            SourceKey key,
            long offset,
            int leaderEpoch,
            int bytes,
            int attempt,
            CompletableFuture<PartitionData> result) {
        void fail(String reason) {
            result.completeExceptionally(new Refused(Errors.NETWORK_EXCEPTION.code(), reason));
        }

        boolean isLastAttempt() {
            return attempt + 1 == WAITS_MS.size();
        }

        void failEmpty() {
            fail("the leader returns no records at offset " + offset
                    + ", below its high watermark; if it uses tiered storage, check its remote store");
        }

        Read withLongerWait() {
            return new Read(key, offset, leaderEpoch, bytes, attempt + 1, result);
        }
    }

    ProbeQueue(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
    }

    /**
     * Reads the batch at an offset, and continues with one of two steps. The response is released after the first has returned.
     *
     * @param bytes the expected size of the batch
     * @param onData gets records, OFFSET_OUT_OF_RANGE, or no records if there are none between the offset and the high watermark
     * @param onFailure gets the reason
     */
    public <T> CompletableFuture<T> read(
            MirrorPartition id,
            long offset,
            int bytes,
            Function<PartitionData, CompletableFuture<T>> onData,
            Function<String, CompletableFuture<T>> onFailure) {
        SourceCluster.Leader leader = source.leader(id.topic(), id.partition());
        if (leader.node() < 0) {
            return onFailure.apply("the partition has no leader on that cluster");
        }
        CompletableFuture<PartitionData> data = new CompletableFuture<>();
        CompletableFuture<T> result =
                Stages.branch(data, onData::apply, failure -> onFailure.apply(Texts.reason(failure)));
        SourceKey key = new SourceKey(id.topic(), source.topicId(id.topic()), id.partition());
        Lane lane = lanes.computeIfAbsent(leader.node(), Lane::new);
        lane.waiting.add(new Read(key, offset, source.fencingEpoch(leader.epoch()), bytes, 0, data));
        lane.pump();
        return result;
    }

    /** Whether the fetchers of this broker must pause. They share its quota with throttled reads, and would use it up before each retry. */
    public boolean needsQuota(int node) {
        return lanes.containsKey(node) && lanes.get(node).throttled;
    }

    /** The reads from one broker. */
    private final class Lane {
        private final int node;
        private final Deque<Read> waiting = new ArrayDeque<>();
        private long inFlightBytes;
        private int pauses;
        private boolean throttled;
        /** After an empty response, reads go one at a time, so that their delays do not add up to a request timeout. */
        private boolean serial;

        private long servedAtMs = mirror.executor().elapsedMs();

        Lane(int node) {
            this.node = node;
        }

        void pump() {
            while (pauses == 0 && !waiting.isEmpty() && hasRoomFor(waiting.element())) {
                send(waiting.remove());
            }
            if (inFlightBytes == 0 && waiting.isEmpty()) {
                lanes.remove(node, this);
            }
        }

        private boolean hasRoomFor(Read read) {
            return inFlightBytes == 0 || (!serial && inFlightBytes + read.bytes() <= IN_FLIGHT_BYTES_MAX);
        }

        private void send(Read read) {
            inFlightBytes += read.bytes();
            int timeoutMs =
                    Math.min(mirror.config().requestTimeoutMs(), mirror.config().fetchTimeoutMs());
            int waitMs = Math.min(WAITS_MS.get(read.attempt()), timeoutMs / 2);
            mirror.whenDone(
                    source.send(
                            node,
                            FetchRequests.oneBatch(read.key(), read.offset(), read.leaderEpoch(), waitMs),
                            source.fetchVersionMax(read.key())),
                    reply -> {
                        inFlightBytes -= read.bytes();
                        try (reply) {
                            onResponse(read, (FetchResponseData) reply.body());
                        } finally {
                            pump();
                        }
                    },
                    failure -> {
                        inFlightBytes -= read.bytes();
                        read.fail(Texts.reason(failure));
                        pump();
                    });
        }

        private void onResponse(Read read, FetchResponseData response) {
            Optional<PartitionData> data = response.responses().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .findFirst();
            if (response.errorCode() != 0) {
                read.fail("Fetch: " + Errors.forCode(response.errorCode()).name());
            } else if (data.isPresent()) {
                servedAtMs = mirror.executor().elapsedMs();
                onPartition(read, data.get());
            } else if (response.throttleTimeMs() > 0) {
                onThrottled(read, response.throttleTimeMs());
            } else {
                onEmpty(read);
            }
        }

        private void onPartition(Read read, PartitionData data) {
            Errors error = Errors.forCode(data.errorCode());
            if (error != Errors.NONE && error != Errors.OFFSET_OUT_OF_RANGE) {
                read.fail("Fetch: " + error.name());
            } else if (error != Errors.NONE || RecordSlices.of(data).hasRemaining()) {
                read.result().complete(data);
            } else if (data.preferredReadReplica() >= 0) {
                source.onRedirect();
                onEmpty(read);
            } else if (read.offset() < data.highWatermark() && read.isLastAttempt()) {
                checkForHole(read);
            } else if (data.highWatermark() < 0 || read.offset() < data.highWatermark()) {
                onEmpty(read);
            } else {
                read.result().complete(data);
            }
        }

        private void onEmpty(Read read) {
            if (!read.isLastAttempt()) {
                serial = true;
                waiting.add(read.withLongerWait());
            } else {
                read.failEmpty();
            }
        }

        /** Compaction and a truncation can leave a log without batches below its end. An empty response proves that only for offsets on the leader's own disk. */
        private void checkForHole(Read read) {
            TopicPartition partition = read.key().topicPartition();
            mirror.whenDone(
                    source.send(
                            node,
                            OffsetCalls.list(
                                    List.of(partition), OffsetQuery.LOCAL_LOG_START, same -> read.leaderEpoch())),
                    results -> {
                        Result<Long> localStart = results.get(partition);
                        if (localStart.ok() && localStart.value() <= read.offset()) {
                            read.result().complete(new PartitionData().setHighWatermark(read.offset() + 1));
                        } else {
                            read.failEmpty();
                        }
                    },
                    failure -> read.fail(Texts.reason(failure)));
        }

        private void onThrottled(Read read, int throttleMs) {
            throttled = true;
            serial = true;
            pauses++;
            mirror.executor().after(Math.min(throttleMs, THROTTLED_MS_MAX), () -> {
                pauses--;
                pump();
            });
            if (mirror.executor().elapsedMs() - servedAtMs < THROTTLED_MS_MAX) {
                waiting.add(read);
            } else {
                read.fail("a quota has blocked a batch of " + read.bytes() + " bytes for " + THROTTLED_MS_MAX / 1000
                        + " s; raise this client's consumer_byte_rate on that cluster");
            }
        }
    }
}
