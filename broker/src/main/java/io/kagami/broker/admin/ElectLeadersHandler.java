package io.kagami.broker.admin;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.ReplicationChange.LeadersElected;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.protocol.Printable;
import io.kagami.protocol.Request;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** ElectLeaders 0-2. The election is computed when its record is applied, so its result is read from the image afterwards. */
final class ElectLeadersHandler implements Handler {
    private final Cluster cluster;

    ElectLeadersHandler(Cluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        ElectLeadersRequestData body = (ElectLeadersRequestData) request.body();
        ClusterImage image = cluster.image();
        boolean unclean = body.electionType() == ElectionType.UNCLEAN.value;
        boolean knownType = unclean || body.electionType() == ElectionType.PREFERRED.value;
        ElectLeadersResponseData response =
                new ElectLeadersResponseData().setErrorCode((knownType ? Errors.NONE : Errors.INVALID_REQUEST).code());
        PartitionBatches<PartitionId> elections = new PartitionBatches<>();
        for (TopicPartitions wanted :
                body.topicPartitions() == null ? allThatNeedOne(image, unclean) : body.topicPartitions()) {
            ReplicaElectionResult row = new ReplicaElectionResult().setTopic(wanted.topic());
            response.replicaElectionResults().add(row);
            TopicImage topic = image.topics().get(wanted.topic());
            String name = Printable.shorten(wanted.topic());
            for (int number : wanted.partitions()) {
                PartitionResult result =
                        new PartitionResult().setPartitionId(number).setErrorMessage(null);
                row.partitionResult().add(result);
                Optional<Refusal> refusal = knownType
                        ? check(name, topic, number, unclean)
                        : Optional.of(
                                Refusal.of(Errors.INVALID_REQUEST, "Unknown election type " + body.electionType()));
                if (refusal.isPresent()) {
                    fail(result, refusal.get());
                } else {
                    PartitionId id = new PartitionId(topic.id(), number);
                    elections.add(id, after -> outcome(after, id, unclean), failure -> fail(result, failure));
                }
            }
        }
        return elections
                .propose(cluster, ids -> new LeadersElected(unclean, ids))
                .thenApply(done -> response);
    }

    /** A request for all partitions gets no result for those that need no election. */
    private static List<TopicPartitions> allThatNeedOne(ClusterImage image, boolean unclean) {
        return image.topics().values().stream()
                .map(topic -> new TopicPartitions()
                        .setTopic(topic.name())
                        .setPartitions(IntStream.range(0, topic.partitions())
                                .filter(number -> needsElection(topic.partition(number), unclean))
                                .boxed()
                                .toList()))
                .toList();
    }

    private static boolean needsElection(PartitionImage partition, boolean unclean) {
        if (partition.replicas().isEmpty()) {
            return false;
        }
        return unclean
                ? partition.leader() == PartitionImage.NO_LEADER
                : partition.leader() != partition.replicas().get(0);
    }

    private static Optional<Refusal> check(String name, TopicImage topic, int number, boolean unclean) {
        if (topic == null) {
            return Optional.of(Refusal.of(Errors.UNKNOWN_TOPIC_OR_PARTITION, "No such topic as " + name));
        }
        if (number < 0 || number >= topic.partitions()) {
            return Optional.of(
                    Refusal.of(Errors.UNKNOWN_TOPIC_OR_PARTITION, "No such partition as " + name + "-" + number));
        }
        return needsElection(topic.partition(number), unclean) ? Optional.empty() : refuse(Errors.ELECTION_NOT_NEEDED);
    }

    private static Optional<Refusal> outcome(ClusterImage after, PartitionId id, boolean unclean) {
        Optional<PartitionImage> partition = after.partition(id);
        if (partition.isEmpty()) {
            return refuse(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        }
        return needsElection(partition.get(), unclean)
                ? refuse(unclean ? Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE : Errors.PREFERRED_LEADER_NOT_AVAILABLE)
                : Optional.empty();
    }

    private static Optional<Refusal> refuse(Errors error) {
        return Optional.of(Refusal.of(error, error.message()));
    }

    private static void fail(PartitionResult result, Refusal refusal) {
        result.setErrorCode(refusal.errorCode()).setErrorMessage(refusal.message());
    }
}
