package io.kagami.broker.admin;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.Replica;
import io.kagami.log.StorageFault;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Request;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * DeleteRecords 0-2. Each partition stands for itself; one that is named twice is taken as it was named last, as in Apache Kafka. A mirrored
 * partition follows the source's log start and is refused with INVALID_REQUEST, unless a disk is or recently was full.
 * The response waits until the followers on active brokers
 * have deleted the records too.
 */
public final class DeleteRecordsHandler implements Handler {
    private static final Logger LOG = LoggerFactory.getLogger(DeleteRecordsHandler.class);

    private final Partitions partitions;

    public DeleteRecordsHandler(Partitions partitions) {
        this.partitions = partitions;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        Map<String, Map<Integer, Long>> asked = new LinkedHashMap<>();
        DeleteRecordsRequestData body = (DeleteRecordsRequestData) request.body();
        for (DeleteRecordsTopic topic : body.topics()) {
            for (DeleteRecordsPartition partition : topic.partitions()) {
                asked.computeIfAbsent(topic.name(), name -> new LinkedHashMap<>())
                        .put(partition.partitionIndex(), partition.offset());
            }
        }
        DeleteRecordsResponseData response = new DeleteRecordsResponseData();
        List<CompletableFuture<?>> pending = new ArrayList<>();
        asked.forEach((name, offsets) -> {
            DeleteRecordsTopicResult topic = new DeleteRecordsTopicResult().setName(name);
            response.topics().add(topic);
            offsets.forEach((number, offset) -> {
                DeleteRecordsPartitionResult answer = new DeleteRecordsPartitionResult()
                        .setPartitionIndex(number)
                        .setLowWatermark(-1);
                topic.partitions().add(answer);
                pending.add(delete(name, offset, body.timeoutMs(), answer));
            });
        });
        return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> response);
    }

    private CompletableFuture<?> delete(String topic, long offset, int timeoutMs, DeleteRecordsPartitionResult answer) {
        Optional<Partition> found = partitions.get(topic, answer.partitionIndex());
        if (found.isEmpty() || OwnTopics.contains(topic)) {
            Errors error = found.isEmpty()
                    ? partitions.absence(topic, answer.partitionIndex())
                    : Errors.INVALID_TOPIC_EXCEPTION;
            answer.setErrorCode(error.code());
            return CompletableFuture.completedFuture(null);
        }
        return found.get()
                .deleteRecords(offset)
                .thenCompose(start -> found.get() instanceof Replica replica
                        ? replica.role().startReplicated(start, timeoutMs).thenApply(done -> start)
                        : CompletableFuture.completedFuture(start))
                .handle((start, failure) -> {
                    if (failure == null) {
                        answer.setLowWatermark(start);
                    } else {
                        answer.setErrorCode(error(found.get(), failure).code());
                    }
                    return null;
                })
                .toCompletableFuture();
    }

    /** The answer has no place for a text, so the log gets it. */
    private static Errors error(Partition partition, Throwable failure) {
        Throwable cause = Causes.of(failure);
        if (!(cause instanceof ApiException) && !(cause instanceof StorageFault)) {
            throw new CompletionException(cause);
        }
        LOG.atInfo()
                .addKeyValue("partition", partition)
                .addKeyValue("reason", cause.getMessage())
                .log("Records were not deleted");
        return cause instanceof StorageFault ? Errors.KAFKA_STORAGE_ERROR : Errors.forException(cause);
    }
}
