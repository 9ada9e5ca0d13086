package io.kagami.broker.security.guard;

import static io.kagami.protocol.acl.AclResource.GROUP;
import static io.kagami.protocol.acl.AclResource.TOPIC;
import static io.kagami.protocol.acl.AclResource.TRANSACTIONAL_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.IDEMPOTENT_WRITE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Guards of the APIs for producer IDs and transactions. */
final class TransactionGuards {

    /** Only brokers send AddPartitionsToTxn from this version on. */
    private static final short INTER_BROKER_FROM = 4;

    private static final short COMMIT_BY_ID_FROM = 6;

    private TransactionGuards() {}

    static CompletionStage<ApiMessage> initProducerId(Call call) {
        String id = call.body(InitProducerIdRequestData.class).transactionalId();
        if (id != null) {
            return call.require(WRITE, TRANSACTIONAL_ID, id, Call::proceed);
        }
        return call.access().allowsWriteToAnyTopic()
                ? call.proceed()
                : Guard.cluster(IDEMPOTENT_WRITE).check(call);
    }

    static CompletionStage<ApiMessage> addPartitions(Call call) {
        return call.version() >= INTER_BROKER_FROM
                ? Guard.cluster(CLUSTER_ACTION).check(call)
                : call.require(
                        WRITE,
                        TRANSACTIONAL_ID,
                        call.body(AddPartitionsToTxnRequestData.class).v3AndBelowTransactionalId(),
                        TransactionGuards::addAllOrNone);
    }

    private static CompletionStage<ApiMessage> addAllOrNone(Call call) {
        Collection<AddPartitionsToTxnTopic> topics =
                call.body(AddPartitionsToTxnRequestData.class).v3AndBelowTopics();
        if (topics.stream().allMatch(topic -> call.access().check(WRITE, TOPIC, topic.name()))) {
            return call.proceed();
        }
        AddPartitionsToTxnResponseData response = new AddPartitionsToTxnResponseData();
        for (AddPartitionsToTxnTopic topic : topics) {
            short error = call.access().allows(WRITE, TOPIC, topic.name())
                    ? Errors.OPERATION_NOT_ATTEMPTED.code()
                    : Call.TOPIC_DENIED;
            AddPartitionsToTxnTopicResult result = new AddPartitionsToTxnTopicResult().setName(topic.name());
            topic.partitions().stream().distinct().forEach(partition -> result.resultsByPartition()
                    .add(new AddPartitionsToTxnPartitionResult()
                            .setPartitionIndex(partition)
                            .setPartitionErrorCode(error)));
            response.resultsByTopicV3AndBelow().add(result);
        }
        return completedFuture(response);
    }

    static CompletionStage<ApiMessage> addOffsets(Call call) {
        AddOffsetsToTxnRequestData body = call.body(AddOffsetsToTxnRequestData.class);
        return call.require(
                WRITE,
                TRANSACTIONAL_ID,
                body.transactionalId(),
                allowed -> allowed.require(READ, GROUP, body.groupId(), Call::proceed));
    }

    static CompletionStage<ApiMessage> commitOffsets(Call call) {
        TxnOffsetCommitRequestData body = call.body(TxnOffsetCommitRequestData.class);
        return call.require(
                WRITE,
                TRANSACTIONAL_ID,
                body.transactionalId(),
                allowed -> allowed.require(READ, GROUP, body.groupId(), TransactionGuards::commitTopics));
    }

    private static CompletionStage<ApiMessage> commitTopics(Call call) {
        List<Call.Rejected<TxnOffsetCommitRequestTopic>> rejected = Call.reject(
                call.body(TxnOffsetCommitRequestData.class).topics(),
                topic -> call.topicError(READ, call.version() >= COMMIT_BY_ID_FROM, topic.topicId(), topic.name()));
        return call.proceed(
                TxnOffsetCommitResponseData.class,
                response ->
                        response.setTopics(Call.append(response.topics(), rejected, TransactionGuards::commitError)));
    }

    private static TxnOffsetCommitResponseTopic commitError(Call.Rejected<TxnOffsetCommitRequestTopic> rejected) {
        TxnOffsetCommitRequestTopic topic = rejected.element();
        return new TxnOffsetCommitResponseTopic()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setPartitions(Call.map(topic.partitions(), partition -> new TxnOffsetCommitResponsePartition()
                        .setPartitionIndex(partition.partitionIndex())
                        .setErrorCode(rejected.error())));
    }

    /** ALTER lets an operator abort a hanging transaction. */
    static CompletionStage<ApiMessage> writeMarkers(Call call) {
        return call.access().allowsOnCluster(ALTER)
                ? call.proceed()
                : Guard.cluster(CLUSTER_ACTION).check(call);
    }

    static CompletionStage<ApiMessage> describe(Call call) {
        List<String> denied = call.removeDenied(
                call.body(DescribeTransactionsRequestData.class).transactionalIds(),
                DESCRIBE,
                TRANSACTIONAL_ID,
                id -> id);
        return call.proceed(DescribeTransactionsResponseData.class, response -> {
            response.transactionStates()
                    .forEach(state -> state.topics().removeIf(topic -> !call.seesTopic(topic.topic())));
            response.setTransactionStates(Call.append(
                    response.transactionStates(), denied, id -> new DescribeTransactionsResponseData.TransactionState()
                            .setTransactionalId(id)
                            .setErrorCode(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code())));
        });
    }

    static CompletionStage<ApiMessage> list(Call call) {
        return call.proceed(
                ListTransactionsResponseData.class,
                response ->
                        response.setTransactionStates(Call.filter(response.transactionStates(), state -> call.access()
                                .allows(DESCRIBE, TRANSACTIONAL_ID, state.transactionalId()))));
    }
}
