package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import io.kagami.mirror.loop.Batcher;
import io.kagami.mirror.loop.Pending;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.client.admin.AdminDriver.Batch;
import io.kagami.protocol.client.admin.AdminDriver.Job;
import io.kagami.protocol.client.admin.Limits;
import io.kagami.protocol.client.admin.OffsetCalls;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * Looks up log start offsets (ListOffsets) and epoch end offsets (OffsetForLeaderEpoch) on the source. Lookups are batched by leader. Used
 * on the mirror's loop only.
 */
public final class OffsetLookup {
    private static final Limits<TopicPartition> LIMITS = Limits.keys(500);
    private static final long INTERVAL_MS = 50;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Batcher<Pending<Request, Response>> requested;

    /** @param lastEpoch the epoch whose end offset is wanted, or -1 for the log start offset only */
    private record Request(TopicPartition partition, int lastEpoch) {}

    /**
     * @param error null on success
     * @param epochEnd null if it was not requested, or the source does not serve OffsetForLeaderEpoch to this client
     */
    public record Response(Errors error, String text, long sourceStart, EpochAnswer epochEnd) {
        public boolean ok() {
            return error == null;
        }

        /** The failure of an alignment that was {@link #refused}. */
        public Failure refusal(String topic) {
            return error == Errors.TOPIC_AUTHORIZATION_FAILED
                    ? Failure.untilResolved(StatusCode.READ_DENIED.of("topic", topic))
                    : Failure.retryable(StatusCode.PARTITION_ERROR.of("reason", "alignment: " + text));
        }

        /** Whether the error would persist after a metadata refresh or a reconnect. */
        public boolean refused() {
            return error == Errors.TOPIC_AUTHORIZATION_FAILED
                    || error == Errors.UNSUPPORTED_VERSION
                    || error == Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT;
        }
    }

    OffsetLookup(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
        this.requested = Batcher.paced(mirror.executor(), () -> INTERVAL_MS, this::flush);
    }

    /** It never fails. */
    public CompletableFuture<Response> logStart(String topic, int partition) {
        return epochEnd(topic, partition, -1);
    }

    /** As {@link #logStart}, and with the end offset of the epoch unless that is -1. */
    public CompletableFuture<Response> epochEnd(String topic, int partition, int epoch) {
        return Pending.enqueue(new Request(new TopicPartition(topic, partition), epoch), requested::add);
    }

    private void flush(List<Pending<Request, Response>> queued) {
        Map<TopicPartition, Pending<Request, Response>> lookups = new LinkedHashMap<>();
        for (Pending<Request, Response> lookup : queued) {
            if (lookups.putIfAbsent(lookup.request().partition(), lookup) != null) {
                requested.add(lookup); // Kafka rejects a partition that one request names twice.
            }
        }
        mirror.whenDone(
                source.toLeaders(
                        lookups.keySet(),
                        new Job<>(
                                LIMITS,
                                batch -> lookUp(
                                        batch,
                                        partition ->
                                                lookups.get(partition).request().lastEpoch()),
                                results -> results.forEach((partition, result) -> lookups.get(partition)
                                        .result()
                                        .complete(result.ok() ? result.value() : failed(result, "ListOffsets"))))),
                done -> {});
    }

    private CompletableFuture<Map<TopicPartition, Result<Response>>> lookUp(
            Batch<TopicPartition> batch, ToIntFunction<TopicPartition> lastEpoch) {
        return batch.send(source.listOffsets(batch.keys(), OffsetQuery.LOG_START))
                .thenCompose(starts -> {
                    List<TopicPartition> withEpoch = batch.keys().stream()
                            .filter(partition -> starts.get(partition).ok() && lastEpoch.applyAsInt(partition) >= 0)
                            .toList();
                    return epochEnds(batch, withEpoch, lastEpoch).thenApply(ends -> {
                        Map<TopicPartition, Result<Response>> responses = new HashMap<>();
                        starts.forEach((partition, start) ->
                                responses.put(partition, Result.of(response(start, ends.get(partition)))));
                        return responses;
                    });
                });
    }

    private CompletableFuture<Map<TopicPartition, Result<OffsetCalls.EpochEnd>>> epochEnds(
            Batch<TopicPartition> batch, List<TopicPartition> partitions, ToIntFunction<TopicPartition> lastEpoch) {
        return partitions.isEmpty()
                ? CompletableFuture.completedFuture(Map.of())
                : batch.send(OffsetCalls.epochEnds(partitions, lastEpoch, source::fencingEpoch))
                        .exceptionally(failure -> partitions.stream()
                                .collect(
                                        Collectors.toMap(partition -> partition, partition -> Result.failed(failure))));
    }

    /** @param end null if it was not requested */
    private static Response response(Result<Long> start, Result<OffsetCalls.EpochEnd> end) {
        if (!start.ok()) {
            return failed(start, "ListOffsets");
        }
        if (end == null
                || end.failure() instanceof UnsupportedApi
                || end.error() == Errors.CLUSTER_AUTHORIZATION_FAILED
                || end.error() == Errors.UNSUPPORTED_VERSION) {
            return new Response(null, null, start.value(), null);
        }
        return end.ok()
                ? new Response(
                        null,
                        null,
                        start.value(),
                        new EpochAnswer(end.value().leaderEpoch(), end.value().endOffset()))
                : failed(end, "OffsetForLeaderEpoch");
    }

    private static Response failed(Result<?> result, String api) {
        String text = result.failure() == null ? api + ": " + result.reason() : SourceFaults.reason(result);
        return new Response(result.error(), text, -1, null);
    }
}
