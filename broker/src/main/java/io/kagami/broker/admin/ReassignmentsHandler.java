package io.kagami.broker.admin;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.ReplicationChange.PartitionsReassigned;
import io.kagami.broker.metadata.core.ReplicationChange.Reassignment;
import io.kagami.broker.metadata.core.ReplicationRules;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Repeats;
import io.kagami.protocol.Printable;
import io.kagami.protocol.Request;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData.ListPartitionReassignmentsTopics;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** AlterPartitionReassignments 0-1 and ListPartitionReassignments 0 (KIP-455). The response comes when the reassignment has begun. */
final class ReassignmentsHandler {
    private final Cluster cluster;

    ReassignmentsHandler(Cluster cluster) {
        this.cluster = cluster;
    }

    CompletionStage<ApiMessage> alter(Request request, Session session) {
        AlterPartitionReassignmentsRequestData body = (AlterPartitionReassignmentsRequestData) request.body();
        ClusterImage image = cluster.image();
        AlterPartitionReassignmentsResponseData response = new AlterPartitionReassignmentsResponseData()
                .setAllowReplicationFactorChange(body.allowReplicationFactorChange())
                .setErrorMessage(body.topics().isEmpty() ? "" : null);
        PartitionBatches<Reassignment> reassignments = new PartitionBatches<>();
        for (ReassignableTopic topic : body.topics()) {
            ReassignableTopicResponse row = new ReassignableTopicResponse().setName(topic.name());
            response.responses().add(row);
            // Each error quotes the name. A name that is shortened is too long for a topic either way.
            String name = Printable.shorten(topic.name());
            for (ReassignablePartition wanted : topic.partitions()) {
                ReassignablePartitionResponse result = new ReassignablePartitionResponse()
                        .setPartitionIndex(wanted.partitionIndex())
                        .setErrorMessage(null);
                row.partitions().add(result);
                Optional<Refusal> refusal = check(image, name, wanted, body.allowReplicationFactorChange());
                if (refusal.isPresent()) {
                    fail(result, refusal.get());
                    continue;
                }
                Reassignment item = new Reassignment(
                        new PartitionId(image.topics().get(topic.name()).id(), wanted.partitionIndex()),
                        wanted.replicas() == null ? List.of() : wanted.replicas());
                if (!inEffect(image, item)) {
                    reassignments.add(item, after -> outcome(after, item), failure -> fail(result, failure));
                }
            }
        }
        return reassignments.propose(cluster, PartitionsReassigned::new).thenApply(done -> response);
    }

    private Optional<Refusal> check(
            ClusterImage image, String name, ReassignablePartition wanted, boolean factorMayChange) {
        TopicImage topic = image.topics().get(name);
        int number = wanted.partitionIndex();
        if (topic == null) {
            return refuse(Errors.UNKNOWN_TOPIC_OR_PARTITION, "Unable to find a topic named " + name + ".");
        }
        if (number < 0 || number >= topic.partitions()) {
            return refuse(Errors.UNKNOWN_TOPIC_OR_PARTITION, "Unable to find partition " + name + ":" + number + ".");
        }
        PartitionImage partition = topic.partition(number);
        if (wanted.replicas() == null) {
            return partition.reassigning() ? Optional.empty() : refuse(Errors.NO_REASSIGNMENT_IN_PROGRESS, null);
        }
        int factor = Math.max(1, partition.target().size());
        return new PlacementRules(image.brokers(), cluster.nodeId())
                .checkReplicas(wanted.replicas())
                .or(() -> factorMayChange || factor == wanted.replicas().size()
                        ? Optional.empty()
                        : refuse(
                                Errors.INVALID_REPLICATION_FACTOR,
                                "The replication factor is changed from " + factor + " to "
                                        + wanted.replicas().size()));
    }

    private static boolean inEffect(ClusterImage image, Reassignment item) {
        return image.partition(item.id())
                .filter(partition -> item.target().isEmpty()
                        ? !partition.reassigning()
                        : partition.replicas().isEmpty() || partition.target().equals(item.target()))
                .isPresent();
    }

    /** The metadata rules skip an item that they refuse, and give the same reason afterwards. */
    private static Optional<Refusal> outcome(ClusterImage after, Reassignment item) {
        return inEffect(after, item) ? Optional.empty() : ReplicationRules.checkReassignment(after, item);
    }

    private static Optional<Refusal> refuse(Errors error, String message) {
        return Optional.of(Refusal.of(error, message));
    }

    private static void fail(ReassignablePartitionResponse result, Refusal refusal) {
        result.setErrorCode(refusal.errorCode()).setErrorMessage(refusal.message());
    }

    CompletionStage<ApiMessage> list(Request request, Session session) {
        ListPartitionReassignmentsRequestData body = (ListPartitionReassignmentsRequestData) request.body();
        ClusterImage image = cluster.image();
        ListPartitionReassignmentsResponseData response =
                new ListPartitionReassignmentsResponseData().setErrorMessage(null);
        if (body.topics() == null) {
            image.topics().values().forEach(topic -> list(topic, IntStream.range(0, topic.partitions()), response));
        } else {
            Repeats repeats = new Repeats();
            for (ListPartitionReassignmentsTopics wanted : body.topics()) {
                TopicImage topic = image.topics().get(wanted.name());
                if (topic != null) {
                    List<Integer> numbers = repeats.limit(topic.name(), wanted.partitionIndexes(), number -> number);
                    list(topic, numbers.stream().mapToInt(Integer::intValue), response);
                }
            }
        }
        return CompletableFuture.completedFuture(response);
    }

    private static void list(TopicImage topic, IntStream numbers, ListPartitionReassignmentsResponseData response) {
        List<OngoingPartitionReassignment> ongoing = numbers.filter(number -> number >= 0
                        && number < topic.partitions()
                        && topic.partition(number).reassigning())
                .mapToObj(number -> new OngoingPartitionReassignment()
                        .setPartitionIndex(number)
                        .setReplicas(topic.partition(number).replicas())
                        .setAddingReplicas(topic.partition(number).adding())
                        .setRemovingReplicas(topic.partition(number).removing()))
                .toList();
        if (!ongoing.isEmpty()) {
            response.topics()
                    .add(new OngoingTopicReassignment().setName(topic.name()).setPartitions(ongoing));
        }
    }
}
