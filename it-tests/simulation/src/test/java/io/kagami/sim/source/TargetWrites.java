package io.kagami.sim.source;

import io.kagami.sim.source.TargetLog.Appended;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.WriteTxnMarkersResponse;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;

/** Serves one Produce or WriteTxnMarkers request with {@code acks=all}. */
final class TargetWrites {
    private final Source source;
    private final Target target;
    private final int node;
    private final WriteFault fault;
    private final Consumer<ApiMessage> respond;
    private Supplier<ApiMessage> response;
    /** Counts the request itself too, so that an early error does not complete it. */
    private int pending = 1;

    private int appends;

    TargetWrites(Source source, int node, WriteFault fault, Consumer<ApiMessage> respond) {
        this.source = source;
        this.target = source.target;
        this.node = node;
        this.fault = fault;
        this.respond = respond;
    }

    void serve(ApiMessage request) {
        if (request instanceof ProduceRequestData produce) {
            produce(produce);
        } else {
            mark((WriteTxnMarkersRequestData) request);
        }
        complete();
    }

    private void produce(ProduceRequestData request) {
        if (request.acks() != -1) {
            throw new AssertionError("Kagami must write with acks=all");
        }
        var body = new ProduceResponseData();
        response = () -> body;
        for (var topic : request.topicData()) {
            var results = new ProduceResponseData.TopicProduceResponse().setName(topic.name());
            body.responses().add(results);
            for (var data : topic.partitionData()) {
                var result = new ProduceResponseData.PartitionProduceResponse().setIndex(data.index());
                results.partitionResponses().add(result);
                MemoryRecords records = MemoryRecords.readableRecords(
                        ByteBuffer.wrap(Utils.toArray(((MemoryRecords) data.records()).buffer())));
                Errors error = target.allows(ResourceType.TOPIC, AclOperation.WRITE)
                        ? validate(records, target.configsOfLog(topic.name()))
                        : Errors.TOPIC_AUTHORIZATION_FAILED;
                append(
                        new TopicPartition(topic.name(), data.index()),
                        records,
                        error,
                        appended -> result.setErrorCode(appended.error().code())
                                .setBaseOffset(appended.baseOffset())
                                .setLogAppendTimeMs(appended.appendTimeMs()));
            }
        }
    }

    /** Also stamps the batch. With CreateTime, Kafka exposes the records' own timestamps, whatever type the batch had. */
    private Errors validate(MemoryRecords records, Map<String, String> configs) {
        MutableRecordBatch batch = records.batches().iterator().next();
        if (batch.sizeInBytes() != records.sizeInBytes()
                || batch.baseOffset() != 0
                || batch.isControlBatch()
                || batch.isTransactional()
                || batch.countOrNull() != batch.nextOffset()
                || (batch.hasProducerId() && batch.baseSequence() < 0)) {
            return Errors.INVALID_RECORD;
        }
        if (batch.sizeInBytes() > Integer.parseInt(configs.get("max.message.bytes"))) {
            return Errors.MESSAGE_TOO_LARGE;
        }
        if (batch.sizeInBytes() > Integer.parseInt(configs.get("segment.bytes"))) {
            return Errors.RECORD_LIST_TOO_LARGE;
        }
        if (!batch.isValid()) {
            return Errors.CORRUPT_MESSAGE;
        }
        batch.setMaxTimestamp(TimestampType.CREATE_TIME, batch.maxTimestamp());
        boolean compact = configs.get("cleanup.policy").contains("compact");
        LongSummaryStatistics times = new LongSummaryStatistics();
        for (Record record : batch) {
            if (record.offset() != times.getCount() || (compact && !record.hasKey())) {
                return Errors.INVALID_RECORD;
            }
            times.accept(record.timestamp());
        }
        long nowMs = source.env.wallMs();
        if (configs.get("message.timestamp.type").equals("LogAppendTime")) {
            batch.setMaxTimestamp(TimestampType.LOG_APPEND_TIME, nowMs);
            return Errors.NONE;
        }
        batch.setMaxTimestamp(TimestampType.CREATE_TIME, times.getMax());
        return nowMs - times.getMin() > Long.parseLong(configs.get("message.timestamp.before.max.ms"))
                        || times.getMax() - nowMs > Long.parseLong(configs.get("message.timestamp.after.max.ms"))
                ? Errors.INVALID_TIMESTAMP
                : Errors.NONE;
    }

    /** The marker that completes last decides the error of its producer and partition, so a success hides a rejection. */
    private void mark(WriteTxnMarkersRequestData request) {
        Map<Long, Map<TopicPartition, Errors>> errors = new TreeMap<>();
        response = () -> new WriteTxnMarkersResponse(errors).data();
        Errors error = target.allows(ResourceType.CLUSTER, AclOperation.ALTER)
                ? Errors.NONE
                : Errors.CLUSTER_AUTHORIZATION_FAILED;
        for (var marker : request.markers()) {
            var merged = errors.computeIfAbsent(marker.producerId(), id -> new LinkedHashMap<>());
            var content = new EndTransactionMarker(
                    marker.transactionResult() ? ControlRecordType.COMMIT : ControlRecordType.ABORT,
                    marker.coordinatorEpoch());
            for (var topic : marker.topics()) {
                for (int index : topic.partitionIndexes()) {
                    TopicPartition partition = new TopicPartition(topic.name(), index);
                    append(
                            partition,
                            MemoryRecords.withEndTransactionMarker(
                                    source.env.wallMs(), marker.producerId(), marker.producerEpoch(), content),
                            error,
                            appended -> merged.put(partition, appended.error()));
                }
            }
        }
    }

    private void append(TopicPartition partition, MemoryRecords records, Errors refusal, Consumer<Appended> result) {
        SourceLog log = target.find(partition.topic(), partition.partition());
        Errors error = refusal != Errors.NONE ? refusal : SourceApis.leaderError(log, node, -1);
        if (error == Errors.NONE && fault == WriteFault.REJECTED && (appends++ == 0 || source.env.chance(0.5))) {
            error = Errors.NOT_ENOUGH_REPLICAS;
        }
        RecordBatch batch = records.batches().iterator().next();
        Consumer<Appended> done = appended -> {
            source.env.note(partition
                    + (batch.isControlBatch()
                            ? " marker"
                            : " sequences " + batch.baseSequence() + " to " + batch.lastSequence())
                    + ": " + appended);
            boolean hidden = fault == WriteFault.UNACKNOWLEDGED && appended.error() == Errors.NONE;
            result.accept(
                    hidden
                            ? Appended.failed(
                                    source.env.chance(0.5)
                                            ? Errors.REQUEST_TIMED_OUT
                                            : Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND)
                            : appended);
            complete();
        };
        pending++;
        if (error == Errors.NONE) {
            target.cleaners.beforeAppend(partition.topic(), log, records.sizeInBytes());
            target.log(log).append(records, done);
        } else {
            done.accept(Appended.failed(error));
        }
    }

    private void complete() {
        if (--pending == 0) {
            respond.accept(response.get());
        }
    }
}
