package io.kagami.protocol.client.admin;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;

/** Creates, grows and deletes a topic. The requests go to the controller that the metadata names. */
public final class TopicCalls {
    private TopicCalls() {}

    /** @param replicas -1 for the cluster's default */
    public record NewTopic(String name, int partitions, int replicas, Map<String, String> overrides) {}

    /** @param configs all that have a value; empty if the principal may not describe them */
    public record Created(int replicas, Map<String, String> configs) {}

    public static Call<Result<Created>> create(NewTopic topic, boolean validateOnly, int timeoutMs) {
        CreatableTopic wanted = new CreatableTopic()
                .setName(topic.name())
                .setNumPartitions(topic.partitions())
                .setReplicationFactor((short) topic.replicas());
        topic.overrides().forEach((key, value) -> wanted.configs()
                .add(new CreatableTopicConfig().setName(key).setValue(value)));
        CreateTopicsRequestData request =
                new CreateTopicsRequestData().setTimeoutMs(timeoutMs).setValidateOnly(validateOnly);
        request.topics().add(wanted);
        return Call.of(
                request,
                CreateTopicsResponseData.class,
                response -> Results.single(
                        response.topics(), row -> Result.of(row.errorCode(), row.errorMessage(), () -> created(row))));
    }

    private static Created created(CreatableTopicResult result) {
        Map<String, String> values = new HashMap<>();
        Stream.ofNullable(result.configs())
                .flatMap(List::stream)
                .filter(config -> config.value() != null)
                .forEach(config -> values.put(config.name(), config.value()));
        return new Created(result.replicationFactor(), values);
    }

    public static Call<Result<Void>> grow(String topic, int partitions, int timeoutMs) {
        CreatePartitionsRequestData request = new CreatePartitionsRequestData().setTimeoutMs(timeoutMs);
        request.topics()
                .add(new CreatePartitionsTopic()
                        .setName(topic)
                        .setCount(partitions)
                        .setAssignments(null));
        return Call.of(
                request,
                CreatePartitionsResponseData.class,
                response ->
                        Results.single(response.results(), row -> Result.status(row.errorCode(), row.errorMessage())));
    }

    /** By id, so that a late request cannot delete the topic's successor. */
    public static Call<Result<Void>> delete(Uuid topicId, int timeoutMs) {
        DeleteTopicsRequestData request = new DeleteTopicsRequestData()
                .setTimeoutMs(timeoutMs)
                .setTopics(List.of(new DeleteTopicState().setName(null).setTopicId(topicId)));
        return Call.of(
                request,
                DeleteTopicsResponseData.class,
                response -> Results.single(
                        response.responses(), row -> Result.status(row.errorCode(), row.errorMessage())));
    }

    /** For a cluster without topic IDs. */
    public static Call<Result<Void>> delete(String topic, int timeoutMs) {
        int lastVersionWithNames = 5;
        return Call.of(
                new DeleteTopicsRequestData().setTimeoutMs(timeoutMs).setTopicNames(List.of(topic)),
                lastVersionWithNames,
                DeleteTopicsResponseData.class,
                response -> Results.single(
                        response.responses(), row -> Result.status(row.errorCode(), row.errorMessage())));
    }
}
