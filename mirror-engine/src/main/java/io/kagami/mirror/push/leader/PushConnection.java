package io.kagami.mirror.push.leader;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.ProduceCall;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.source.TargetLogs;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * One connection to a target broker, and the requests of the partitions that write through it. It never reconnects, because a batch on a new
 * connection could overtake its predecessor. Used on the mirror's loop only.
 */
final class PushConnection {
    private static final int REQUESTS_MAX = 10;
    private static final int TINY_REQUESTS_MAX = 2;
    private static final int TINY_BYTES = 16 << 10;
    private static final int REQUEST_BYTES = 512 << 10;

    private static final int QUOTA_PAUSE_MAX_MS = 60_000;

    /** The target refuses these batches every time. */
    private static final Set<Errors> REJECTIONS = Set.of(
            Errors.MESSAGE_TOO_LARGE,
            Errors.RECORD_LIST_TOO_LARGE,
            Errors.INVALID_RECORD,
            Errors.INVALID_TIMESTAMP,
            Errors.CORRUPT_MESSAGE,
            Errors.INVALID_REQUEST,
            Errors.POLICY_VIOLATION,
            Errors.INVALID_PRODUCER_EPOCH,
            Errors.UNSUPPORTED_COMPRESSION_TYPE,
            Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT);

    private record Sent(PushWriter writer, Write write) {}

    /** What the markers of one entry of a request have in common. The target appends and awaits those together. */
    private record Sender(String topic, long producerId, short producerEpoch, int generation) {
        static Sender of(PushWriter writer) {
            return new Sender(
                    writer.at().topic(), writer.target().producerId(), writer.producerEpoch(), writer.generation());
        }

        /** An entry has at most one marker for each partition. */
        List<WritableTxnMarker> aborts(List<Sent> runs) {
            List<List<Integer>> entries = new ArrayList<>();
            for (Sent run : runs) {
                for (int i = 0; i < run.write().count(); i++) {
                    if (i == entries.size()) {
                        entries.add(new ArrayList<>());
                    }
                    entries.get(i).add(run.writer().at().partition());
                }
            }
            return entries.stream()
                    .map(partitions -> new WritableTxnMarker()
                            .setProducerId(producerId)
                            .setProducerEpoch(producerEpoch)
                            .setCoordinatorEpoch(generation)
                            .setTransactionResult(false)
                            .setTopics(List.of(
                                    new WritableTxnMarkerTopic().setName(topic).setPartitionIndexes(partitions))))
                    .toList();
        }
    }

    private final PushContext context;
    private final CompletableFuture<Connection> opened;
    private final Set<PushWriter> ready = new LinkedHashSet<>();
    private int requests;
    private long requestBytes;
    private long pausedUntilMs = Long.MIN_VALUE;
    private boolean flushing;

    PushConnection(PushContext context, TargetClient client, int broker) {
        this.context = context;
        this.opened = client.connect(broker);
        opened.whenComplete((connection, failure) -> flushSoon());
    }

    boolean isClosed() {
        return opened.isCompletedExceptionally()
                || (opened.isDone() && !opened.join().open());
    }

    /** The writer has something to send. */
    void offer(PushWriter writer) {
        ready.add(writer);
        flushSoon();
    }

    private void flushSoon() {
        if (flushing || ready.isEmpty() || !opened.isDone()) {
            return;
        }
        flushing = true;
        MirrorExecutor loop = context.flow().loop();
        if (pausedUntilMs > loop.elapsedMs()) {
            loop.after(pausedUntilMs - loop.elapsedMs(), this::flush);
        } else {
            loop.post(this::flush);
        }
    }

    private void flush() {
        flushing = false;
        Throwable refused = opened.handle((connection, failure) -> failure).join();
        while (!ready.isEmpty() && refused != null) {
            next().stop(refused);
        }
        while (!ready.isEmpty() && requests < requestsMax()) {
            sendRound();
        }
    }

    /** A broker handles one request at a time. On a short link, tiny writes lose nothing by waiting here, where they gather in fewer requests. */
    private int requestsMax() {
        return requestBytes < TINY_BYTES && context.window().isShortLink() ? TINY_REQUESTS_MAX : REQUESTS_MAX;
    }

    private PushWriter next() {
        PushWriter writer = ready.iterator().next();
        ready.remove(writer);
        return writer;
    }

    /** Takes at most one write from each partition. */
    private void sendRound() {
        List<Sent> batches = new ArrayList<>();
        List<Sent> markers = new ArrayList<>();
        long bytes = 0;
        long room = Write.MARKERS_PER_REQUEST;
        while (!ready.isEmpty() && bytes < REQUEST_BYTES && room > 0) {
            PushWriter writer = next();
            Write write = writer.take(this, room);
            if (write != null && write.isMarkers()) {
                markers.add(new Sent(writer, write));
                room -= write.count();
            } else if (write != null) {
                batches.add(new Sent(writer, write));
                bytes += write.sizeInBytes();
            }
        }
        if (!markers.isEmpty()) {
            track(markers, 0, writeMarkers(markers));
        }
        if (!batches.isEmpty()) {
            track(batches, bytes, produce(batches));
            batches.forEach(each -> each.writer().pump());
        }
    }

    /** @param response gives the offset at which each write has landed, or throws its error */
    private void track(List<Sent> writes, long bytes, CompletableFuture<Function<Sent, Long>> response) {
        long sentAtMs = context.flow().loop().elapsedMs();
        requests++;
        requestBytes += bytes;
        response.whenComplete((offsets, failure) -> {
            requests--;
            requestBytes -= bytes;
            context.window().onRoundTrip(bytes, context.flow().loop().elapsedMs() - sentAtMs);
            flushSoon();
        });
        writes.forEach(each -> context.mirror()
                .onLoop(
                        response.thenApply(offsets -> offsets.apply(each)),
                        offset -> each.writer().onAppended(each.write(), offset),
                        each.writer()::onFailed));
    }

    private CompletableFuture<Function<Sent, Long>> produce(List<Sent> batches) {
        ProduceCall call = new ProduceCall();
        batches.forEach(each -> call.add(
                each.writer().at(),
                each.writer().target().topicId(),
                each.write().batch()));
        ProduceRequestData request = call.request(context.mirror().config().requestTimeoutMs() / 2);
        return send(request, ProduceResponseData.class).thenApply(response -> {
            pausedUntilMs = Math.max(
                    pausedUntilMs,
                    context.flow().loop().elapsedMs() + Math.min(QUOTA_PAUSE_MAX_MS, response.throttleTimeMs()));
            if (response.throttleTimeMs() > 0) {
                batches.forEach(each -> each.writer().onThrottled(response.throttleTimeMs()));
            }
            Map<PartitionName, PartitionProduceResponse> found = call.results(response);
            return sent ->
                    baseOffset(sent, TargetLogs.require(found, sent.writer().at()));
        });
    }

    private static long baseOffset(Sent sent, PartitionProduceResponse response) {
        Errors error = Errors.forCode(response.errorCode());
        if (REJECTIONS.contains(error)) {
            throw new Halt(StatusCode.PUSH_REJECTED
                    .of("offset", sent.write().offset(), "error", error.name())
                    .with("detail", response.errorMessage())
                    .map(Printable::text));
        }
        TargetClient.check(
                ApiKeys.PRODUCE,
                response.errorCode(),
                response.errorMessage(),
                AclOperation.WRITE,
                sent.writer().at().topic());
        if (response.logAppendTimeMs() >= 0) {
            // The response to a duplicate has a time too, so the comparison that follows decides.
            if (response.baseOffset() < sent.write().offset()) {
                sent.writer().onCollision(sent.write());
            }
            throw new Refused(
                    Errors.INVALID_TIMESTAMP.code(), "the target has reported a duplicate, or a log append time");
        }
        return response.baseOffset();
    }

    /** The response has no offsets, and merges the errors of a partition's markers. Kafka serves the ListOffsets behind it only afterwards. */
    private CompletableFuture<Function<Sent, Long>> writeMarkers(List<Sent> runs) {
        Connection connection = opened.join();
        if (connection.version(ApiKeys.WRITE_TXN_MARKERS.id).isEmpty()) {
            return CompletableFuture.completedFuture(sent -> {
                throw new MarkersForbidden(sent.write().offset());
            });
        }
        WriteTxnMarkersRequestData request = new WriteTxnMarkersRequestData();
        runs.stream()
                .collect(Collectors.groupingBy(
                        each -> Sender.of(each.writer()), LinkedHashMap::new, Collectors.toList()))
                .forEach((sender, own) -> request.markers().addAll(sender.aborts(own)));
        CompletableFuture<WriteTxnMarkersResponseData> written = send(request, WriteTxnMarkersResponseData.class);
        List<PartitionName> partitions =
                runs.stream().map(each -> each.writer().at()).toList();
        // Kagami handles the requests of a connection concurrently.
        CompletableFuture<Function<PartitionName, Long>> ends =
                connection.version(PrivateApi.DESCRIBE_CLUSTER_MIRRORS.key()).isPresent()
                        ? written.thenCompose(done -> context.logs().highWatermarks(connection, partitions))
                        : context.logs().highWatermarks(connection, partitions);
        return written.thenCombine(ends, (response, endOffsets) -> {
            Map<PartitionName, Short> errors = new HashMap<>();
            response.markers()
                    .forEach(marker -> marker.topics()
                            .forEach(topic -> topic.partitions()
                                    .forEach(each -> errors.put(
                                            new PartitionName(topic.name(), each.partitionIndex()),
                                            each.errorCode()))));
            return sent -> {
                short error = TargetLogs.require(errors, sent.writer().at());
                if (error == Errors.CLUSTER_AUTHORIZATION_FAILED.code()) {
                    throw new MarkersForbidden(sent.write().offset());
                }
                TargetClient.check(ApiKeys.WRITE_TXN_MARKERS, error, null);
                return endOffsets.apply(sent.writer().at()) - sent.write().count();
            };
        });
    }

    private <T> CompletableFuture<T> send(ApiMessage request, Class<T> type) {
        return context.client().response(opened.join().send(request), type);
    }

    void close() {
        opened.thenAccept(Connection::close);
    }
}
