package io.kagami.broker.partition.api.produce;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.CloseConnection;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.ReadOnlyTopicException;
import io.kagami.broker.partition.api.produce.ProduceCheck.RecordFault;
import io.kagami.broker.partition.api.produce.ProduceCheck.Verdict;
import io.kagami.broker.partition.api.produce.RefusedWriteLog.Client;
import io.kagami.log.Appended;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Request;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Produce 3 to 13, by name and from 13 on by topic id. Each partition stands for itself: its batch is checked on the I/O thread, then
 * appended by the partition's loop as it is (but for offset and epoch in the header, the time where the topic wants the broker's, and
 * the compression where the topic has one of its own). acks=all
 * waits for the high watermark, for a duplicate too. acks=0 has no answer; after an error the connection is closed, which is all that such
 * a client can notice. A batch that its producer sent before is answered as it was the first time.
 */
public final class ProduceHandler implements Handler {
    public interface Transactions {
        /** Appends a transactional batch once its coordinator has confirmed the transaction. */
        CompletionStage<Appended> append(Partition partition, ByteBuffer batch, String transactionalId, short version);
    }

    /** With these the partition is not here, or not whole, and nothing is said of its log. */
    private static final Set<Errors> NOT_SERVED = EnumSet.of(
            Errors.NOT_LEADER_OR_FOLLOWER,
            Errors.UNKNOWN_TOPIC_OR_PARTITION,
            Errors.KAFKA_STORAGE_ERROR,
            Errors.NOT_ENOUGH_REPLICAS);

    private static final short TOPIC_IDS_FROM = 13;

    private final Partitions partitions;
    private final int inflatedBytesMax;
    private final InstantSource clock;
    private final Transactions transactions;
    private final ForwardedWrites forwards;
    private final PendingFailovers failovers;
    private final RefusedWriteLog refusedWrites;
    private final RefusedProducers refusedProducers = new RefusedProducers();

    /** @param inflatedBytesMax what the records of one batch may inflate to while they are checked */
    public ProduceHandler(
            Partitions partitions,
            Transactions transactions,
            ForwardedWrites forwards,
            PendingFailovers failovers,
            int inflatedBytesMax,
            InstantSource clock) {
        this.forwards = forwards;
        this.failovers = failovers;
        this.transactions = transactions;
        this.partitions = partitions;
        this.inflatedBytesMax = inflatedBytesMax;
        this.clock = clock;
        this.refusedWrites = new RefusedWriteLog(clock);
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        ProduceRequestData body = (ProduceRequestData) request.body();
        Errors whole = refusal(body);
        Client client = new Client(request.header().clientId(), session);
        Call call = new Call(body, request.version(), client, new ProduceBudget(inflatedBytesMax));
        Map<Object, Set<Integer>> seen = new HashMap<>();
        List<CompletableFuture<Void>> pending = new ArrayList<>();
        List<ForwardedWrites.Batch> forwarded = new ArrayList<>();
        ProduceResponseData response = new ProduceResponseData();
        for (TopicProduceData topic : body.topicData()) {
            TopicProduceResponse answers =
                    new TopicProduceResponse().setName(topic.name()).setTopicId(topic.topicId());
            Set<Integer> indexes = seen.computeIfAbsent(
                    request.version() >= TOPIC_IDS_FROM ? topic.topicId() : topic.name(), key -> new HashSet<>());
            for (PartitionProduceData data : topic.partitionData()) {
                PartitionProduceResponse answer = new PartitionProduceResponse().setIndex(data.index());
                answers.partitionResponses().add(answer);
                if (whole != Errors.NONE) {
                    refuse(answer, whole, null);
                } else if (!indexes.add(data.index())) {
                    refuse(answer, Errors.INVALID_REQUEST, "partition " + data.index() + " is named twice");
                } else {
                    pending.add(write(topic, data, call, answer, forwarded));
                }
            }
            if (!answers.partitionResponses().isEmpty()) {
                response.responses().add(answers);
            }
        }
        if (!forwarded.isEmpty()) {
            forwards.submit(forwarded, request.frame().capacity(), body.timeoutMs(), request.version(), session);
        }
        CompletableFuture<Void> all = CompletableFuture.allOf(pending.toArray(new CompletableFuture<?>[0]));
        return all.thenApply(done -> body.acks() == 0 ? silence(response) : response);
    }

    /** What the batches of one request have in common. */
    private record Call(ProduceRequestData body, short version, Client client, ProduceBudget budget) {}

    private static Errors refusal(ProduceRequestData body) {
        if (body.acks() < -1 || body.acks() > 1) {
            return Errors.INVALID_REQUIRED_ACKS;
        }
        // a transactional id counts for transactional batches alone, as in Apache Kafka
        boolean nameless = body.transactionalId() == null && hasTransactionalBatch(body);
        return nameless ? Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED : Errors.NONE;
    }

    public static boolean hasTransactionalBatch(ProduceRequestData body) {
        return body.topicData().stream()
                .flatMap(topic -> topic.partitionData().stream())
                .anyMatch(data -> transactional(RecordBatches.bytes(data.records())));
    }

    static boolean transactional(ByteBuffer batch) {
        int at = batch.position();
        return batch.remaining() >= BatchHeader.V2_HEADER
                && BatchHeader.magic(batch, at) == 2
                && BatchHeader.transactional(batch, at);
    }

    /** Ends when the partition's answer is filled in; never fails but for a bug. */
    private CompletableFuture<Void> write(
            TopicProduceData topic,
            PartitionProduceData data,
            Call call,
            PartitionProduceResponse answer,
            List<ForwardedWrites.Batch> forwarded) {
        boolean byId = call.version() >= TOPIC_IDS_FROM;
        Optional<Partition> found =
                byId ? partitions.get(topic.topicId(), data.index()) : partitions.get(topic.name(), data.index());
        if (found.isEmpty()) {
            refuse(
                    answer,
                    byId
                            ? partitions.absence(topic.topicId(), data.index())
                            : partitions.absence(topic.name(), data.index()),
                    null);
            return CompletableFuture.completedFuture(null);
        }
        Partition partition = found.get();
        if (OwnTopics.contains(partition.topic())) {
            // a coordinator reads its partition at start only: a record from outside would be seen after a restart, if
            // at all
            refuse(answer, Errors.INVALID_TOPIC_EXCEPTION, partition.topic() + " is written by the broker alone");
            return CompletableFuture.completedFuture(null);
        }
        ByteBuffer batch = RecordBatches.bytes(data.records());
        MirrorPartition route = forwards.routeOf(partition, batch, clock);
        if (route == null) {
            return append(partition, batch, call, answer);
        }
        if (transactional(batch)) {
            String reason = StatusCode.FORWARD_TRANSACTIONAL
                    .of("topic", partition.topic())
                    .text();
            return refuseReadOnly(partition, batch, reason, call, answer);
        }
        Verdict refusal = checker(partition, call).checkHeader(batch, call.version());
        if (refusal != null) {
            refuse(answer, refusal);
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        forwarded.add(new ForwardedWrites.Batch(
                route,
                batch,
                result -> result.isPresent() ? relay(result.get(), answer) : append(partition, batch, call, answer),
                done));
        return done;
    }

    /** The source's leader hint is left out, because it names a broker of the source. */
    private static CompletableFuture<Void> relay(PartitionProduceResponse result, PartitionProduceResponse answer) {
        answer.setErrorCode(result.errorCode())
                .setErrorMessage(result.errorMessage())
                .setRecordErrors(result.recordErrors())
                .setBaseOffset(result.baseOffset())
                .setLogAppendTimeMs(result.logAppendTimeMs())
                .setLogStartOffset(result.logStartOffset());
        return CompletableFuture.completedFuture(null);
    }

    private ProduceCheck checker(Partition partition, Call call) {
        return new ProduceCheck(partition.toString(), partition.rules(), call.budget(), clock.millis());
    }

    private CompletableFuture<Void> append(
            Partition partition, ByteBuffer batch, Call call, PartitionProduceResponse answer) {
        ProduceRequestData body = call.body();
        Verdict verdict = checker(partition, call).check(batch, call.version());
        answer.setLogAppendTimeMs(verdict.appendTimeMs());
        if (!verdict.ok()) {
            refuse(answer, verdict);
            if (verdict.atLog()) {
                answer.setLogStartOffset(partition.view().startOffset());
            }
            return CompletableFuture.completedFuture(null);
        }
        if (partition.mode() == Partition.Mode.MIRRORED) {
            TopicImage topic = partitions.image().topics().get(partition.topic());
            String reason = ReadOnlyTopicException.mirrored(partition.topic(), topic == null ? null : topic.mirror());
            return refuseReadOnly(partition, verdict.batch(), reason, call, answer);
        }
        if (!refusedProducers.admit(partition, verdict.batch())) {
            answer.setLogAppendTimeMs(-1);
            refuse(
                    answer,
                    ClientWrite.NOT_SENT,
                    "The producer must first resend its oldest batch for " + partition + ".");
            return CompletableFuture.completedFuture(null);
        }
        boolean awaitsReplicas = body.acks() == -1;
        if (awaitsReplicas && partition.underMinIsr()) {
            answer.setLogAppendTimeMs(-1);
            refuse(
                    answer,
                    Errors.NOT_ENOUGH_REPLICAS,
                    partition + " has fewer in-sync replicas than min.insync.replicas.");
            return CompletableFuture.completedFuture(null);
        }
        int tenure = partition.tenure();
        // only the loop knows whether the partition is writable at that moment; it refuses with the reason
        CompletionStage<Appended> appending = transactional(verdict.batch())
                ? transactions.append(partition, verdict.batch(), body.transactionalId(), call.version())
                : partition.append(verdict.batch());
        if (awaitsReplicas) {
            appending = appending.thenCompose(appended -> partition
                    .committed(tenure, appended.endOffset(), body.timeoutMs())
                    .thenApply(done -> appended));
        }
        return appending
                .handle((appended, failure) -> {
                    if (failure != null && Causes.of(failure) instanceof ReadOnlyTopicException refused) {
                        refusedWrites.record(partition.topic(), call.client(), refused.getMessage());
                    }
                    fill(answer, partition, appended, failure);
                    return (Void) null;
                })
                .toCompletableFuture();
    }

    /** @param reason the message of the permanent error, which the client gets unless a failover is pending */
    private CompletableFuture<Void> refuseReadOnly(
            Partition partition, ByteBuffer batch, String reason, Call call, PartitionProduceResponse answer) {
        refusedProducers.add(partition, batch);
        long startOffset = partition.view().startOffset();
        return failovers
                .includes(partition.topic())
                .thenAccept(pending -> {
                    String message = pending
                            ? "Topic " + partition.topic()
                                    + " is read-only until its failover has finished. Retry the write."
                            : reason;
                    refusedWrites.record(partition.topic(), call.client(), message);
                    refuse(answer, pending ? ClientWrite.NOT_SENT : Errors.INVALID_REQUEST, message);
                    answer.setLogAppendTimeMs(-1).setLogStartOffset(pending ? -1 : startOffset);
                })
                .toCompletableFuture();
    }

    private static void fill(
            PartitionProduceResponse answer, Partition partition, Appended appended, Throwable failure) {
        if (failure == null) {
            answer.setBaseOffset(appended.baseOffset())
                    .setLogStartOffset(partition.view().startOffset());
            if (appended.duplicate()) { // as Apache Kafka answers, whatever the topic's timestamp type
                answer.setLogAppendTimeMs(appended.originalTimestampMs());
            }
            return;
        }
        Throwable cause = Causes.of(failure);
        answer.setLogAppendTimeMs(-1);
        if (!(cause instanceof ApiException)) {
            throw new CompletionException(cause);
        }
        Errors error = Errors.forException(cause);
        refuse(answer, error, cause.getMessage());
        if (!NOT_SERVED.contains(error)) {
            answer.setLogStartOffset(partition.view().startOffset());
        }
    }

    private static void refuse(PartitionProduceResponse answer, Errors error, String message) {
        answer.setErrorCode(error.code())
                .setBaseOffset(-1)
                .setLogStartOffset(-1)
                .setErrorMessage(message == null ? error.message() : message);
    }

    private static void refuse(PartitionProduceResponse answer, Verdict verdict) {
        refuse(answer, verdict.error(), verdict.message());
        for (RecordFault fault : verdict.records()) {
            answer.recordErrors()
                    .add(new BatchIndexAndErrorMessage()
                            .setBatchIndex(fault.index())
                            .setBatchIndexErrorMessage(fault.message()));
        }
    }

    private static ApiMessage silence(ProduceResponseData response) {
        for (TopicProduceResponse topic : response.responses()) {
            for (PartitionProduceResponse partition : topic.partitionResponses()) {
                if (partition.errorCode() != Errors.NONE.code()) {
                    throw new CloseConnection("acks=0, and " + topic.name() + "-" + partition.index() + " failed with "
                            + Errors.forCode(partition.errorCode()) + ": " + partition.errorMessage());
                }
            }
        }
        return null;
    }
}
