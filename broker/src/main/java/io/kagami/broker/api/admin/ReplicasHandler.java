package io.kagami.broker.api.admin;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.Refusal;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.net.Session;
import io.kagami.protocol.Request;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * ElectLeaders 0-2, AlterPartitionReassignments 0-1, ListPartitionReassignments 0, of a cluster of one broker: it leads everything, and there is
 * nowhere else to put a replica.
 */
final class ReplicasHandler {
    private final Cluster cluster;

    ReplicasHandler(Cluster cluster) {
        this.cluster = cluster;
    }

    private static final byte UNCLEAN = 1;

    private boolean exists(String topic, int partition) {
        TopicImage image = cluster.image().topics().get(topic);
        return image != null && partition >= 0 && partition < image.partitions();
    }

    CompletionStage<ApiMessage> elect(Request request, Session session) {
        ElectLeadersRequestData body = (ElectLeadersRequestData) request.body();
        ElectLeadersResponseData reply = new ElectLeadersResponseData();
        boolean known = body.electionType() >= 0 && body.electionType() <= UNCLEAN;
        if (!known) {
            reply.setErrorCode(Errors.INVALID_REQUEST.code());
        }
        if (body.topicPartitions() == null) { // of all, only elections that happened are told
            cluster.image().topics().keySet().forEach(topic -> reply.replicaElectionResults()
                    .add(new ReplicaElectionResult().setTopic(topic)));
        } else {
            for (TopicPartitions topic : body.topicPartitions()) {
                ReplicaElectionResult row = new ReplicaElectionResult().setTopic(topic.topic());
                for (int partition : topic.partitions()) {
                    PartitionResult result = new PartitionResult().setPartitionId(partition);
                    row.partitionResult().add(result);
                    if (!known) {
                        result.setErrorCode(Errors.INVALID_REQUEST.code())
                                .setErrorMessage("Unknown election type " + body.electionType());
                    } else if (exists(topic.topic(), partition)) {
                        result.setErrorCode(Errors.ELECTION_NOT_NEEDED.code())
                                .setErrorMessage(Errors.ELECTION_NOT_NEEDED.message());
                    } else {
                        boolean topicKnown = cluster.image().topics().containsKey(topic.topic());
                        result.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code())
                                .setErrorMessage(
                                        topicKnown
                                                ? "No such partition as " + topic.topic() + "-" + partition
                                                : "No such topic as " + topic.topic());
                    }
                }
                reply.replicaElectionResults().add(row);
            }
        }
        return CompletableFuture.completedFuture(reply);
    }

    CompletionStage<ApiMessage> reassign(Request request, Session session) {
        AlterPartitionReassignmentsRequestData body = (AlterPartitionReassignmentsRequestData) request.body();
        AlterPartitionReassignmentsResponseData reply = new AlterPartitionReassignmentsResponseData()
                .setAllowReplicationFactorChange(body.allowReplicationFactorChange())
                .setErrorMessage(body.topics().isEmpty() ? "" : null);
        for (ReassignableTopic topic : body.topics()) {
            ReassignableTopicResponse row = new ReassignableTopicResponse().setName(topic.name());
            for (ReassignablePartition partition : topic.partitions()) {
                Refusal refusal = judge(topic.name(), partition);
                row.partitions()
                        .add(new ReassignablePartitionResponse()
                                .setPartitionIndex(partition.partitionIndex())
                                .setErrorCode(refusal == null ? 0 : refusal.errorCode())
                                .setErrorMessage(refusal == null ? null : refusal.message()));
            }
            reply.responses().add(row);
        }
        return CompletableFuture.completedFuture(reply);
    }

    /** Null when the replicas are where they are wanted. */
    private Refusal judge(String topic, ReassignablePartition partition) {
        int number = partition.partitionIndex();
        if (!exists(topic, number)) {
            boolean topicKnown = cluster.image().topics().containsKey(topic);
            return Refusal.of(
                    Errors.UNKNOWN_TOPIC_OR_PARTITION,
                    topicKnown
                            ? "Unable to find partition " + topic + ":" + number + "."
                            : "Unable to find a topic named " + topic + ".");
        }
        if (partition.replicas() == null) {
            return Refusal.of(Errors.NO_REASSIGNMENT_IN_PROGRESS, null);
        }
        String wrong = wrong(partition.replicas());
        return wrong == null
                ? null
                : Refusal.of(Errors.INVALID_REPLICA_ASSIGNMENT, "The manual partition assignment includes " + wrong);
    }

    private String wrong(List<Integer> replicas) {
        if (replicas.isEmpty()) {
            return "an empty replica list.";
        }
        Set<Integer> seen = new HashSet<>();
        for (int replica : replicas.stream().sorted().toList()) {
            if (replica != cluster.nodeId()) {
                return "broker " + replica + ", but no such broker is registered.";
            }
            if (!seen.add(replica)) {
                return "the broker " + replica + " more than once.";
            }
        }
        return null;
    }

    CompletionStage<ApiMessage> reassignments(Request request, Session session) {
        return CompletableFuture.completedFuture(new ListPartitionReassignmentsResponseData().setErrorMessage(null));
    }
}
