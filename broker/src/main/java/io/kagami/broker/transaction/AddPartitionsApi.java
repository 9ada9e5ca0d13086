package io.kagami.broker.transaction;

import io.kagami.broker.transaction.core.TxnShard.Producer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** AddPartitionsToTxn 4-5, from a partition leader to a transaction coordinator. */
final class AddPartitionsApi implements PeerBatcher.Api<AddPartitionsApi.Addition> {
    private static final Logger LOG = LoggerFactory.getLogger(AddPartitionsApi.class);

    /** @param verifyOnly the producer must have added the partitions itself */
    record Addition(Producer producer, boolean verifyOnly) {}

    @Override
    public Object key(Addition addition) {
        return addition.producer().id();
    }

    @Override
    public ApiMessage request(Map<Addition, Map<String, Set<Integer>>> additions) {
        AddPartitionsToTxnRequestData request = new AddPartitionsToTxnRequestData();
        additions.forEach((addition, topics) -> {
            AddPartitionsToTxnTransaction row = new AddPartitionsToTxnTransaction()
                    .setTransactionalId(addition.producer().id())
                    .setProducerId(addition.producer().producerId())
                    .setProducerEpoch(addition.producer().epoch())
                    .setVerifyOnly(addition.verifyOnly());
            topics.forEach((name, numbers) ->
                    row.topics().add(new AddPartitionsToTxnTopic().setName(name).setPartitions(List.copyOf(numbers))));
            request.transactions().add(row);
        });
        return request;
    }

    @Override
    public Map<Object, Map<TopicPartition, Errors>> results(ApiMessage message) {
        AddPartitionsToTxnResponseData response = (AddPartitionsToTxnResponseData) message;
        if (response.errorCode() != Errors.NONE.code()) {
            LOG.atWarn()
                    .addKeyValue("error", Errors.forCode(response.errorCode()))
                    .log(
                            "Another broker rejected AddPartitionsToTxn. This broker's principal needs CLUSTER_ACTION there");
        }
        Map<Object, Map<TopicPartition, Errors>> results = new HashMap<>();
        for (AddPartitionsToTxnResult transaction : response.resultsByTransaction()) {
            Map<TopicPartition, Errors> errors =
                    results.computeIfAbsent(transaction.transactionalId(), key -> new HashMap<>());
            transaction.topicResults().forEach(topic -> topic.resultsByPartition()
                    .forEach(row -> errors.put(
                            new TopicPartition(topic.name(), row.partitionIndex()),
                            Errors.forCode(row.partitionErrorCode()))));
        }
        return results;
    }
}
