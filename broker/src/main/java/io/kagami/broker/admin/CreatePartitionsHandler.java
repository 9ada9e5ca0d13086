package io.kagami.broker.admin;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.PartitionRoom;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRules;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Session;
import io.kagami.protocol.Request;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * CreatePartitions 0-3 with Kafka 4.4.0's error codes and texts. A topic of a mirror grows with the source's, so it is refused until the
 * mirror has left it; the other topics of the request grow. Other than in Kafka {@code __consumer_offsets} does not grow: groups are found by
 * the number of its partitions, and with another number all that was committed would be lost. The request's time-out is not used.
 */
final class CreatePartitionsHandler {
    private final Cluster cluster;

    CreatePartitionsHandler(Cluster cluster) {
        this.cluster = cluster;
    }

    CompletionStage<ApiMessage> create(Request request, Session session) {
        CreatePartitionsRequestData body = (CreatePartitionsRequestData) request.body();
        ClusterImage image = cluster.image();
        Set<String> seen = new HashSet<>();
        Set<String> duplicates = new LinkedHashSet<>();
        for (CreatePartitionsTopic topic : body.topics()) {
            if (!seen.add(topic.name())) {
                duplicates.add(topic.name());
            }
        }
        long added = 0;
        for (CreatePartitionsTopic topic : body.topics()) {
            TopicImage here = image.topics().get(topic.name());
            if (here != null && !duplicates.contains(topic.name())) {
                added += Math.max(0, (long) topic.count() - here.partitions());
            }
        }
        CreatePartitionsResponseData answer = new CreatePartitionsResponseData();
        if (added > ClusterRules.PARTITIONS_MAX) {
            body.topics().forEach(topic -> answer.results().add(result(topic.name(), tooMany())));
            return CompletableFuture.completedFuture(answer);
        }
        PartitionRoom.Forecast room = cluster.forecastRoom();
        duplicates.forEach(name ->
                answer.results().add(result(name, refusal(Errors.INVALID_REQUEST, "Duplicate topic name."))));
        List<CompletableFuture<CreatePartitionsTopicResult>> results = new ArrayList<>();
        for (CreatePartitionsTopic topic : body.topics()) {
            if (!duplicates.contains(topic.name())) {
                TopicImage here = image.topics().get(topic.name());
                Refusal refused = Optional.ofNullable(refusal(topic, here))
                        .or(() -> room.check(topic.count() - here.partitions(), placement(topic, here)))
                        .orElse(null);
                results.add(create(topic, here, refused, body.validateOnly())
                        .thenApply(refusal -> result(topic.name(), refusal))
                        .toCompletableFuture());
            }
        }
        return Tasks.all(results).thenApply(all -> {
            all.forEach(answer.results()::add);
            return answer;
        });
    }

    /** Completes with null when the topic has grown, or would. */
    private CompletionStage<Refusal> create(
            CreatePartitionsTopic asked, TopicImage topic, Refusal refusal, boolean validateOnly) {
        if (refusal != null || validateOnly) {
            return CompletableFuture.completedFuture(refusal);
        }
        int added = asked.count() - topic.partitions();
        return cluster.growTopic(topic.id(), added, placement(asked, topic))
                .handle((image, failure) -> failure == null ? null : MetadataErrors.refusalIn(failure));
    }

    private static Placement placement(CreatePartitionsTopic asked, TopicImage topic) {
        return asked.assignments() == null || asked.assignments().isEmpty()
                ? Placement.automatic(factor(topic))
                : Placement.manual(asked.assignments().stream()
                        .map(CreatePartitionsAssignment::brokerIds)
                        .toList());
    }

    /** New partitions get as many replicas as the first one has once its reassignment, if any, is complete. */
    private static int factor(TopicImage topic) {
        return Math.max(1, topic.partition(0).target().size());
    }

    private Refusal refusal(CreatePartitionsTopic asked, TopicImage topic) {
        if (topic == null) {
            return refusal(Errors.UNKNOWN_TOPIC_OR_PARTITION, null);
        }
        if (OwnTopics.contains(topic.name())) {
            return refusal(
                    Errors.INVALID_TOPIC_EXCEPTION,
                    "Topic '" + topic.name() + "' is the broker's own: it keeps its number of partitions.");
        }
        Optional<Refusal> inUse = ClusterRules.checkDeleteOrGrow(topic);
        if (inUse.isPresent()) {
            return inUse.get();
        }
        if (asked.count() > ClusterRules.PARTITIONS_MAX) {
            return tooMany();
        }
        int now = topic.partitions();
        if (asked.count() == now) {
            return refusal(Errors.INVALID_PARTITIONS, "Topic already has " + now + " partition(s).");
        }
        if (asked.count() < now) {
            return refusal(
                    Errors.INVALID_PARTITIONS,
                    "The topic " + topic.name() + " currently has " + now + " partition(s); " + asked.count()
                            + " would not be an increase.");
        }
        PlacementRules rules = new PlacementRules(cluster.image().brokers(), cluster.nodeId());
        return asked.assignments() == null
                ? rules.checkFactor(factor(topic)).orElse(null)
                : assignments(rules, topic, asked.assignments(), asked.count() - now);
    }

    private static Refusal tooMany() {
        return refusal(Errors.POLICY_VIOLATION, "Excessively large number of additional partitions per request.");
    }

    private static Refusal assignments(
            PlacementRules rules, TopicImage topic, List<CreatePartitionsAssignment> assignments, int added) {
        if (assignments.size() != added) {
            return refusal(
                    Errors.INVALID_REPLICA_ASSIGNMENT,
                    "Attempted to add " + added + " additional partition(s), but only " + assignments.size()
                            + " assignment(s) were specified.");
        }
        return IntStream.range(0, added)
                .mapToObj(i -> rules.checkNew(
                        topic.partitions() + i, assignments.get(i).brokerIds(), factor(topic)))
                .flatMap(Optional::stream)
                .findFirst()
                .orElse(null);
    }

    private static Refusal refusal(Errors error, String message) {
        return new Refusal(error.code(), message);
    }

    private static CreatePartitionsTopicResult result(String name, Refusal refusal) {
        return new CreatePartitionsTopicResult()
                .setName(name)
                .setErrorCode(refusal == null ? 0 : refusal.errorCode())
                .setErrorMessage(refusal == null ? null : refusal.message());
    }
}
