package io.kagami.broker.security.guard;

import static io.kagami.protocol.acl.AclResource.TOPIC;
import static io.kagami.protocol.acl.AclResource.TRANSACTIONAL_ID;
import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;

import io.kagami.broker.network.CloseConnection;
import io.kagami.broker.partition.api.produce.ProduceHandler;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Guards of the APIs that write or inspect partitions. */
final class PartitionGuards {

    private static final short PRODUCE_BY_ID_FROM = 13;

    private PartitionGuards() {}

    static CompletionStage<ApiMessage> produce(Call call) {
        ProduceRequestData body = call.body(ProduceRequestData.class);
        // The handler rejects transactional batches that come without a transactional ID.
        Errors transaction = body.transactionalId() != null && ProduceHandler.hasTransactionalBatch(body)
                ? call.error(WRITE, TRANSACTIONAL_ID, body.transactionalId())
                : Errors.NONE;
        List<Call.Rejected<TopicProduceData>> rejected = Call.reject(
                body.topicData(),
                topic -> transaction != Errors.NONE
                        ? transaction
                        : call.topicError(WRITE, call.version() >= PRODUCE_BY_ID_FROM, topic.topicId(), topic.name()));
        if (rejected.isEmpty()) {
            return call.proceed();
        }
        return call.proceed(ProduceResponseData.class, response -> {
            if (response == null) {
                throw new CloseConnection("acks=0, and a topic failed with "
                        + Errors.forCode(rejected.get(0).error()));
            }
            rejected.forEach(topic -> response.responses().add(produceError(topic.element(), topic.error())));
        });
    }

    private static TopicProduceResponse produceError(TopicProduceData topic, short error) {
        return new TopicProduceResponse()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setPartitionResponses(Call.map(topic.partitionData(), partition -> new PartitionProduceResponse()
                        .setIndex(partition.index())
                        .setErrorCode(error)
                        .setBaseOffset(-1)));
    }

    static CompletionStage<ApiMessage> listOffsets(Call call) {
        List<ListOffsetsTopic> denied = call.removeDenied(
                call.body(ListOffsetsRequestData.class).topics(), DESCRIBE, TOPIC, ListOffsetsTopic::name);
        return call.proceed(
                ListOffsetsResponseData.class,
                response ->
                        response.setTopics(Call.append(response.topics(), denied, PartitionGuards::listOffsetsDenied)));
    }

    private static ListOffsetsTopicResponse listOffsetsDenied(ListOffsetsTopic topic) {
        return new ListOffsetsTopicResponse()
                .setName(topic.name())
                .setPartitions(Call.map(topic.partitions(), partition -> new ListOffsetsPartitionResponse()
                        .setPartitionIndex(partition.partitionIndex())
                        .setErrorCode(Call.TOPIC_DENIED)));
    }

    static CompletionStage<ApiMessage> offsetForLeaderEpoch(Call call) {
        if (call.access().allowsOnCluster(CLUSTER_ACTION)) {
            return call.proceed();
        }
        List<OffsetForLeaderTopic> denied = call.removeDenied(
                call.body(OffsetForLeaderEpochRequestData.class).topics(),
                DESCRIBE,
                TOPIC,
                OffsetForLeaderTopic::topic);
        return call.proceed(
                OffsetForLeaderEpochResponseData.class,
                response -> denied.forEach(topic -> response.topics().add(epochsDenied(topic))));
    }

    private static OffsetForLeaderTopicResult epochsDenied(OffsetForLeaderTopic topic) {
        return new OffsetForLeaderTopicResult()
                .setTopic(topic.topic())
                .setPartitions(
                        Call.map(topic.partitions(), partition -> new OffsetForLeaderEpochResponseData.EpochEndOffset()
                                .setPartition(partition.partition())
                                .setErrorCode(Call.TOPIC_DENIED)));
    }

    static CompletionStage<ApiMessage> deleteRecords(Call call) {
        List<DeleteRecordsTopic> denied = call.removeDenied(
                call.body(DeleteRecordsRequestData.class).topics(), DELETE, TOPIC, DeleteRecordsTopic::name);
        return call.proceed(DeleteRecordsResponseData.class, response -> {
            for (DeleteRecordsTopic topic : denied) {
                DeleteRecordsTopicResult result = new DeleteRecordsTopicResult().setName(topic.name());
                topic.partitions().stream()
                        .map(partition -> partition.partitionIndex())
                        .distinct()
                        .forEach(partition -> result.partitions()
                                .add(new DeleteRecordsPartitionResult()
                                        .setPartitionIndex(partition)
                                        .setLowWatermark(-1)
                                        .setErrorCode(Call.TOPIC_DENIED)));
                response.topics().add(result);
            }
        });
    }

    static CompletionStage<ApiMessage> describeProducers(Call call) {
        List<DescribeProducersRequestData.TopicRequest> denied = call.removeDenied(
                call.body(DescribeProducersRequestData.class).topics(), READ, TOPIC, topic -> topic.name());
        return call.proceed(
                DescribeProducersResponseData.class,
                response ->
                        response.setTopics(Call.append(response.topics(), denied, PartitionGuards::producersDenied)));
    }

    private static DescribeProducersResponseData.TopicResponse producersDenied(
            DescribeProducersRequestData.TopicRequest topic) {
        return new DescribeProducersResponseData.TopicResponse()
                .setName(topic.name())
                .setPartitions(Call.map(
                        topic.partitionIndexes(), partition -> new DescribeProducersResponseData.PartitionResponse()
                                .setPartitionIndex(partition)
                                .setErrorCode(Call.TOPIC_DENIED)));
    }
}
