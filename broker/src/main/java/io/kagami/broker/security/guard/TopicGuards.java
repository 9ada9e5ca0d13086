package io.kagami.broker.security.guard;

import static io.kagami.protocol.acl.AclResource.TOPIC;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.TopicRows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Guards of the APIs that create, grow and delete topics. */
final class TopicGuards {

    private TopicGuards() {}

    static CompletionStage<ApiMessage> create(Call call) {
        List<CreatableTopic> denied = call.access().allowsOnCluster(CREATE)
                ? List.of()
                : call.removeDenied(
                        call.body(CreateTopicsRequestData.class).topics(), CREATE, TOPIC, CreatableTopic::name);
        return call.proceed(CreateTopicsResponseData.class, response -> {
            for (CreatableTopicResult result : response.topics()) {
                if (result.errorCode() == 0 && !call.access().allows(DESCRIBE_CONFIGS, TOPIC, result.name())) {
                    result.setTopicConfigErrorCode(Call.TOPIC_DENIED)
                            .setConfigs(List.of())
                            .setNumPartitions(-1)
                            .setReplicationFactor((short) -1);
                }
            }
            denied.forEach(topic -> response.topics()
                    .add(new CreatableTopicResult()
                            .setName(topic.name())
                            .setErrorCode(Call.TOPIC_DENIED)
                            .setErrorMessage(call.denial(CREATE, TOPIC, topic.name()))));
        });
    }

    static CompletionStage<ApiMessage> createPartitions(Call call) {
        List<CreatePartitionsTopic> denied = call.removeDenied(
                call.body(CreatePartitionsRequestData.class).topics(), ALTER, TOPIC, CreatePartitionsTopic::name);
        return call.proceed(
                CreatePartitionsResponseData.class,
                response -> response.setResults(
                        Call.append(response.results(), denied, topic -> new CreatePartitionsTopicResult()
                                .setName(topic.name())
                                .setErrorCode(Call.TOPIC_DENIED))));
    }

    static CompletionStage<ApiMessage> delete(Call call) {
        if (call.access().allowsOnCluster(DELETE)) {
            return call.proceed();
        }
        DeleteTopicsRequestData body = call.body(DeleteTopicsRequestData.class);
        Set<List<Object>> seen = new HashSet<>();
        List<DeletableTopicResult> errors = new ArrayList<>();
        Call.reject(body.topicNames(), name -> deleteError(call, name))
                .forEach(name -> errors.add(
                        new DeletableTopicResult().setName(name.element()).setErrorCode(name.error())));
        for (Call.Rejected<DeleteTopicState> rejected : Call.reject(
                body.topics(),
                topic -> topic.name() == null
                        ? call.topicError(DELETE, true, topic.topicId(), null)
                        : deleteError(call, topic.name()))) {
            DeleteTopicState topic = rejected.element();
            String name = topic.name() != null
                    ? topic.name()
                    : call.image()
                            .topic(topic.topicId())
                            .map(TopicImage::name)
                            .filter(call::seesTopic)
                            .orElse(null);
            errors.add(new DeletableTopicResult()
                    .setName(name)
                    .setTopicId(topic.topicId())
                    .setErrorCode(rejected.error()));
        }
        errors.removeIf(error -> !seen.add(Arrays.asList(error.name(), error.topicId())));
        return call.proceed(
                DeleteTopicsResponseData.class,
                response -> response.setResponses(TopicRows.ofDeletions(Call.append(
                                Call.map(response.responses(), DeletableTopicResult::duplicate),
                                errors,
                                error -> error))
                        .responses()));
    }

    /** Whether a topic exists is revealed only with DESCRIBE. */
    private static Errors deleteError(Call call, String topic) {
        Errors error = call.error(DELETE, TOPIC, topic);
        if (!call.seesTopic(topic)) {
            return Errors.TOPIC_AUTHORIZATION_FAILED;
        }
        return error == Errors.NONE || call.image().topics().containsKey(topic)
                ? error
                : Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }
}
