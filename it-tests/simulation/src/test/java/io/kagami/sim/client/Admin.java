package io.kagami.sim.client;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;

/** Kafka's administrative requests. Each makes one attempt, at any broker. */
public final class Admin {
    private static final int TIMEOUT_MS = 5_000;

    private final Client client;

    public Admin(Client client) {
        this.client = client;
    }

    public void createTopic(String name, int partitions, int replicas, Map<String, String> configs) {
        CreateTopicsRequestData.CreatableTopic topic = new CreateTopicsRequestData.CreatableTopic()
                .setName(name)
                .setNumPartitions(partitions)
                .setReplicationFactor((short) replicas);
        configs.forEach((key, value) -> topic.configs()
                .add(new CreateTopicsRequestData.CreatableTopicConfig()
                        .setName(key)
                        .setValue(value)));
        CreateTopicsRequestData request = new CreateTopicsRequestData().setTimeoutMs(TIMEOUT_MS);
        request.topics().add(topic);
        client.sendToAny(request, CreateTopicsResponseData.class)
                .topics()
                .forEach(result -> RequestFailed.check(result.errorCode(), result.errorMessage()));
    }

    public void createPartitions(String topic, int count) {
        var request = new CreatePartitionsRequestData().setTimeoutMs(TIMEOUT_MS);
        request.topics()
                .add(new CreatePartitionsRequestData.CreatePartitionsTopic()
                        .setName(topic)
                        .setCount(count)
                        .setAssignments(null));
        client.sendToAny(request, CreatePartitionsResponseData.class)
                .results()
                .forEach(result -> RequestFailed.check(result.errorCode(), result.errorMessage()));
    }

    /** For all client IDs. */
    public void setDefaultQuota(String key, double value) {
        var entry = new AlterClientQuotasRequestData.EntryData()
                .setEntity(List.of(new AlterClientQuotasRequestData.EntityData()
                        .setEntityType("client-id")
                        .setEntityName(null)))
                .setOps(List.of(
                        new AlterClientQuotasRequestData.OpData().setKey(key).setValue(value)));
        RequestFailed.check(
                client.sendToAny(
                                new AlterClientQuotasRequestData().setEntries(List.of(entry)),
                                AlterClientQuotasResponseData.class)
                        .entries()
                        .get(0)
                        .errorCode(),
                key);
    }

    public void deleteTopic(String name) {
        DeleteTopicsRequestData request = new DeleteTopicsRequestData()
                .setTimeoutMs(TIMEOUT_MS)
                .setTopics(List.of(new DeleteTopicsRequestData.DeleteTopicState().setName(name)));
        client.sendToAny(request, DeleteTopicsResponseData.class)
                .responses()
                .forEach(result -> RequestFailed.check(result.errorCode(), result.errorMessage()));
    }

    /** @param replicas null cancels the reassignment */
    public void reassign(TopicPartition partition, List<Integer> replicas) {
        AlterPartitionReassignmentsRequestData request = new AlterPartitionReassignmentsRequestData()
                .setTimeoutMs(TIMEOUT_MS)
                .setTopics(List.of(new AlterPartitionReassignmentsRequestData.ReassignableTopic()
                        .setName(partition.topic())
                        .setPartitions(List.of(new AlterPartitionReassignmentsRequestData.ReassignablePartition()
                                .setPartitionIndex(partition.partition())
                                .setReplicas(replicas)))));
        var response = client.sendToAny(request, AlterPartitionReassignmentsResponseData.class);
        RequestFailed.check(response.errorCode(), response.errorMessage());
        response.responses()
                .get(0)
                .partitions()
                .forEach(result -> RequestFailed.check(result.errorCode(), result.errorMessage()));
    }

    public void elect(ElectionType type, TopicPartition partition) {
        ElectLeadersRequestData request =
                new ElectLeadersRequestData().setElectionType(type.value).setTimeoutMs(TIMEOUT_MS);
        request.topicPartitions()
                .add(new ElectLeadersRequestData.TopicPartitions()
                        .setTopic(partition.topic())
                        .setPartitions(List.of(partition.partition())));
        ElectLeadersResponseData response = client.sendToAny(request, ElectLeadersResponseData.class);
        RequestFailed.check(response.errorCode(), "ElectLeaders");
        response.replicaElectionResults().forEach(topic -> topic.partitionResult()
                .forEach(result -> RequestFailed.check(result.errorCode(), result.errorMessage())));
    }
}
