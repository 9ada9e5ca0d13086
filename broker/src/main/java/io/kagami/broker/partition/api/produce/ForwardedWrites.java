package io.kagami.broker.partition.api.produce;

import io.kagami.broker.metadata.core.Mirroring;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Session;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ProducerEntry;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;

/** Passes the batches of forwarded partitions to their mirrors, and bounds the requests that wait for them. Thread-safe. */
public final class ForwardedWrites {
    /** Of one mirror. Above it, batches are refused. */
    private static final long WAITING_BYTES_MAX = 64 << 20;

    /** Above it, a connection's next request is delayed, so that a fast producer gets backpressure before errors. */
    private static final long WAITING_BYTES_SOFT = 16 << 20;

    private static final int DELAY_MS_MAX = 500;

    /** The objects that a waiting batch keeps on the heap. */
    private static final int BATCH_OVERHEAD_BYTES = 1024;

    /** After an error, the mirror must see the producer's next batches even if the partition has become writable. */
    private static final long ORDER_GUARD_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The longest default among the clients, for which a batch from before the switch can still be retried. */
    private static final long DELIVERY_TIMEOUT_MS = 300_000;

    /** The first Produce version that no client without the epoch bumps of KIP-360 sends. */
    private static final short EPOCH_BUMPS_FROM = 9;

    private record Route(int batches, long guardedUntilNanos) {
        Route plus(Route other) {
            return new Route(batches + other.batches, Math.max(guardedUntilNanos, other.guardedUntilNanos)).orNull();
        }

        Route orNull() {
            return batches > 0 || Platform.nanoTime() < guardedUntilNanos ? this : null;
        }
    }

    private final Partitions partitions;
    private final BiConsumer<String, List<ClientWrite>> mirrors;
    private final Map<String, Long> waitingBytes = new ConcurrentHashMap<>();

    /** The partitions with batches in a mirror, which later batches must not overtake at the switch. */
    private final Map<PartitionId, Route> routes = new ConcurrentHashMap<>();

    public ForwardedWrites(Partitions partitions, BiConsumer<String, List<ClientWrite>> mirrors) {
        this.partitions = partitions;
        this.mirrors = mirrors;
    }

    /** Null if the batch is for the local log. */
    MirrorPartition routeOf(Partition partition, ByteBuffer batch, InstantSource clock) {
        TopicImage topic = partitions.image().topics().get(partition.topic());
        if (topic == null || !topic.role().isOrWasForwarded() || !topic.id().equals(partition.topicId())) {
            return null;
        }
        boolean routed = topic.mirrored()
                || partition.mode() == Partition.Mode.MIRRORED
                || (!ProduceHandler.transactional(batch)
                        && (routes.computeIfPresent(
                                                new PartitionId(topic.id(), partition.partition()),
                                                (id, route) -> route.orNull())
                                        != null
                                || (isRecent(topic, partition, clock) && needsCheck(partition, batch))));
        return routed ? new MirrorPartition(topic.mirror(), topic.name(), topic.id(), partition.partition()) : null;
    }

    private static boolean isRecent(TopicImage topic, Partition partition, InstantSource clock) {
        if (partition.partition() >= topic.partitions()) {
            return false;
        }
        Mirroring mirroring = topic.partition(partition.partition()).mirroring();
        return mirroring.readOnly() || clock.millis() - mirroring.releasedAtMs() < DELIVERY_TIMEOUT_MS;
    }

    /**
     * Without state, the log would accept any sequence, although the producer's first batches may be stuck on an earlier leader. It would also
     * take known sequences for a retry, although the source may have told the producer to restart at 0.
     */
    private static boolean needsCheck(Partition partition, ByteBuffer batch) {
        long producerId =
                batch.remaining() < BatchHeader.V2_HEADER ? -1 : BatchHeader.producerId(batch, batch.position());
        if (producerId < 0) {
            return false;
        }
        ProducerEntry state = partition.producer(producerId);
        int at = batch.position();
        int first = BatchHeader.baseSequence(batch, at);
        int last = ProducerEntry.plus(first, BatchHeader.lastOffsetDelta(batch, at));
        return state.epoch() == ProducerEntry.NO_EPOCH
                || state.appended(BatchHeader.producerEpoch(batch, at), first, last) != null;
    }

    /**
     * One forwarded batch of a request.
     *
     * @param onResult see {@link ClientWrite#result}
     * @param done completes with the stage that {@code onResult} returns
     */
    record Batch(
            MirrorPartition id,
            ByteBuffer bytes,
            Function<Optional<PartitionProduceResponse>, CompletionStage<Void>> onResult,
            CompletableFuture<Void> done) {}

    /** The whole frame counts, because it stays until the last of its batches has a response. */
    void submit(List<Batch> batches, int frameBytes, int timeoutMs, short version, Session session) {
        batches.stream()
                .collect(Collectors.groupingBy(batch -> batch.id().mirror()))
                .forEach((mirror, own) -> {
                    long bytes = frameBytes + (long) BATCH_OVERHEAD_BYTES * own.size();
                    long before = waitingBytes.merge(mirror, bytes, Long::sum) - bytes;
                    if (before > WAITING_BYTES_SOFT) {
                        session.throttle((int) Math.min(
                                DELAY_MS_MAX,
                                DELAY_MS_MAX
                                        * (before - WAITING_BYTES_SOFT)
                                        / (WAITING_BYTES_MAX - WAITING_BYTES_SOFT)));
                    }
                    Tasks.all(own.stream().map(Batch::done).toList())
                            .whenComplete((done, failure) -> waitingBytes.computeIfPresent(
                                    mirror, (name, sum) -> sum == bytes ? null : sum - bytes));
                    mirrors.accept(
                            mirror,
                            own.stream()
                                    .map(batch -> new ClientWrite(
                                            batch.id(),
                                            session,
                                            batch.bytes().slice(),
                                            timeoutMs,
                                            version < EPOCH_BUMPS_FROM,
                                            before < WAITING_BYTES_MAX,
                                            hold(batch)))
                                    .toList());
                });
    }

    private CompletableFuture<Optional<PartitionProduceResponse>> hold(Batch batch) {
        PartitionId id = new PartitionId(batch.id().topicId(), batch.id().partition());
        routes.merge(id, new Route(1, Long.MIN_VALUE), Route::plus);
        CompletableFuture<Optional<PartitionProduceResponse>> result = new CompletableFuture<>();
        Stages.forward(
                result.thenCompose(response -> {
                    try {
                        return batch.onResult().apply(response);
                    } finally {
                        boolean failed =
                                response.filter(found -> found.errorCode() != 0).isPresent();
                        routes.merge(
                                id,
                                new Route(-1, failed ? Platform.nanoTime() + ORDER_GUARD_NANOS : Long.MIN_VALUE),
                                Route::plus);
                    }
                }),
                batch.done());
        return result;
    }
}
