package io.kagami.broker.admin;

import io.kagami.broker.config.TieringRules;
import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.config.TopicDefaults;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.PartitionRoom;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRules;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.TopicRecord.TopicDeleted;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.TopicRows;
import io.kagami.broker.partition.shard.CoordinatorTopic;
import io.kagami.protocol.Request;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * CreateTopics 2-7 and DeleteTopics 1-6 with Kafka 4.4.0's error codes. A topic of an active mirror is not deleted; the other topics of
 * the request are. Clients may create the topics of the coordinators, with the broker's own settings as defaults. The request's timeout is
 * not used: the response comes when this broker has applied the change, or when the proposal has failed.
 */
final class TopicHandler {
    private static final short DEFAULT = -1;

    private final Cluster cluster;
    private final MetadataOptions options;

    TopicHandler(Cluster cluster, MetadataOptions options) {
        this.cluster = cluster;

        this.options = options;
    }

    CompletionStage<ApiMessage> create(Request request, Session session) {
        return create((CreateTopicsRequestData) request.body()).thenApply(response -> response);
    }

    CompletionStage<CreateTopicsResponseData> create(CreateTopicsRequestData body) {
        CreateTopicsResponseData answer = new CreateTopicsResponseData();
        Set<String> duplicates = new HashSet<>();
        Set<String> seen = new HashSet<>();
        long partitions = 0;
        for (CreatableTopic topic : body.topics()) {
            if (!seen.add(topic.name())) {
                duplicates.add(topic.name());
            }
        }
        for (CreatableTopic topic : body.topics()) {
            partitions += duplicates.contains(topic.name()) ? 0 : Math.max(0, partitions(topic));
        }
        PartitionRoom.Forecast room = cluster.forecastRoom();

        List<CompletableFuture<CreatableTopicResult>> results = new ArrayList<>();
        for (CreatableTopic topic : body.topics()) {
            if (duplicates.contains(topic.name())) {
                continue;
            }
            results.add(
                    partitions > ClusterRules.PARTITIONS_MAX
                            ? CompletableFuture.completedFuture(failed(
                                    topic.name(),
                                    Errors.POLICY_VIOLATION,
                                    "Excessively large number of partitions per request."))
                            : create(topic, room, body.validateOnly()));
        }
        return Tasks.all(results).thenApply(all -> {
            all.forEach(answer.topics()::add);
            duplicates.forEach(
                    name -> answer.topics().add(failed(name, Errors.INVALID_REQUEST, "Duplicate topic name.")));
            return answer;
        });
    }

    private CompletableFuture<CreatableTopicResult> create(
            CreatableTopic topic, PartitionRoom.Forecast room, boolean validateOnly) {
        String name = topic.name();
        Map<String, String> configs =
                new HashMap<>(coordinators(name).map(CoordinatorTopic::configs).orElse(Map.of()));
        topic.configs().forEach(config -> configs.put(config.name(), config.value()));
        Optional<Refusal> refusal = ClusterRules.checkNewName(cluster.image(), name)
                .or(() -> badConfigs(topic, configs))
                .or(() -> counts(topic))
                .or(() -> founding(topic))
                .or(() -> OwnTopics.refusal(name, configs))
                .or(() -> topic.assignments().isEmpty() ? rules().checkFactor(factor(topic)) : Optional.empty())
                .or(() -> OwnTopics.holdsState(name)
                        ? Optional.empty()
                        : room.check(partitions(topic), placement(topic)));
        if (refusal.isPresent()) {
            return CompletableFuture.completedFuture(failed(name, refusal.get()));
        }
        if (validateOnly) {
            return CompletableFuture.completedFuture(created(topic, Uuid.ZERO_UUID, configs));
        }
        return cluster.createTopic(name, partitions(topic), configs, placement(topic))
                .handle((image, failure) -> failure == null
                        ? created(topic, idOf(image, name), configs)
                        : failed(name, MetadataErrors.refusalIn(failure)))
                .toCompletableFuture();
    }

    private Optional<CoordinatorTopic> coordinators(String name) {
        return Optional.ofNullable(options.coordinators().get(name));
    }

    private int partitions(CreatableTopic topic) {
        if (!topic.assignments().isEmpty()) {
            return topic.assignments().size();
        }
        return topic.numPartitions() == DEFAULT
                ? coordinators(topic.name()).map(CoordinatorTopic::partitions).orElse(options.numPartitions())
                : topic.numPartitions();
    }

    private int factor(CreatableTopic topic) {
        if (!topic.assignments().isEmpty()) {
            return topic.assignments().iterator().next().brokerIds().size();
        }
        return topic.replicationFactor() == DEFAULT
                ? cluster.image().defaultReplicationFactor(options.defaultReplicationFactor())
                : topic.replicationFactor();
    }

    private Placement placement(CreatableTopic topic) {
        return topic.assignments().isEmpty()
                ? Placement.automatic(factor(topic))
                : Placement.manual(topic.assignments().stream()
                        .sorted(Comparator.comparingInt(CreatableReplicaAssignment::partitionIndex))
                        .map(CreatableReplicaAssignment::brokerIds)
                        .toList());
    }

    private PlacementRules rules() {
        return new PlacementRules(cluster.image().brokers(), cluster.nodeId());
    }

    private static Uuid idOf(ClusterImage image, String name) {
        return image.topics().get(name).id();
    }

    private Optional<Refusal> counts(CreatableTopic topic) {
        if (OwnTopics.reserved(topic.name())) {
            return refuse(Errors.INVALID_REQUEST, "Creation of internal topic " + topic.name() + " is prohibited.");
        }
        if (!topic.assignments().isEmpty()) {
            return assignment(topic);
        }
        if (factor(topic) <= 0) {
            return refuse(
                    Errors.INVALID_REPLICATION_FACTOR,
                    "Replication factor must be larger than 0, or -1 to use the default value.");
        }
        if (topic.numPartitions() == 0 || topic.numPartitions() < DEFAULT) {
            return refuse(Errors.INVALID_PARTITIONS, "Number of partitions was set to an invalid non-positive value.");
        }
        return Optional.empty();
    }

    /** Admin clients repeat a request after NOT_CONTROLLER. */
    private Optional<Refusal> founding(CreatableTopic topic) {
        boolean byDefault = topic.assignments().isEmpty() && topic.replicationFactor() == DEFAULT;
        return byDefault && options.countsBrokers() && cluster.awaitsFounders()
                ? refuse(
                        Errors.NOT_CONTROLLER,
                        "Not all voters of the new cluster have registered yet. Start them, or give a replication factor.")
                : Optional.empty();
    }

    private Optional<Refusal> assignment(CreatableTopic topic) {
        if (topic.replicationFactor() != DEFAULT) {
            return refuse(
                    Errors.INVALID_REQUEST,
                    "A manual partition assignment was specified, but replication factor was not set to -1.");
        }
        if (topic.numPartitions() != DEFAULT) {
            return refuse(
                    Errors.INVALID_REQUEST,
                    "A manual partition assignment was specified, but numPartitions was not set to -1.");
        }
        Set<Integer> partitions = new HashSet<>();
        for (CreatableReplicaAssignment one : topic.assignments()) {
            if (!partitions.add(one.partitionIndex())) {
                return refuse(
                        Errors.INVALID_REPLICA_ASSIGNMENT,
                        "Found multiple manual partition assignments for partition " + one.partitionIndex());
            }
            Optional<Refusal> problem = rules().checkNew(one.partitionIndex(), one.brokerIds(), factor(topic));
            if (problem.isPresent()) {
                return problem;
            }
        }
        for (int p = 0; p < partitions.size(); p++) {
            if (!partitions.contains(p)) {
                return refuse(
                        Errors.INVALID_REPLICA_ASSIGNMENT,
                        "partitions should be a consecutive 0-based integer sequence");
            }
        }
        return Optional.empty();
    }

    private Optional<Refusal> badConfigs(CreatableTopic topic, Map<String, String> configs) {
        List<String> nulls = topic.configs().stream()
                .filter(config -> config.value() == null)
                .map(CreatableTopicConfig::name)
                .toList();
        if (!nulls.isEmpty()) {
            return refuse(
                    Errors.INVALID_CONFIG, "Null value not supported for topic configs: " + String.join(",", nulls));
        }
        return TopicConfigs.problem(configs)
                .or(() -> new TieringRules(cluster, options).problem(topic.name(), Map.of(), configs))
                .map(problem -> new Refusal(Errors.INVALID_CONFIG.code(), problem));
    }

    private CreatableTopicResult created(CreatableTopic topic, Uuid id, Map<String, String> configs) {
        TopicDefaults defaults = TopicDefaults.of(cluster, options, factor(topic));
        List<CreatableTopicConfigs> shown = TopicConfigs.names(configs).stream()
                .map(key -> new CreatableTopicConfigs()
                        .setName(key)
                        .setValue(defaults.value(key, configs))
                        .setReadOnly(false)
                        .setConfigSource(defaults.source(key, configs).id())
                        .setIsSensitive(false))
                .toList();
        return new CreatableTopicResult()
                .setName(topic.name())
                .setTopicId(id)
                .setErrorMessage(null)
                .setNumPartitions(partitions(topic))
                .setReplicationFactor((short) factor(topic))
                .setConfigs(shown);
    }

    private static CreatableTopicResult failed(String name, Errors error, String message) {
        return failed(name, new Refusal(error.code(), message));
    }

    private static CreatableTopicResult failed(String name, Refusal refusal) {
        return new CreatableTopicResult()
                .setName(name)
                .setErrorCode(refusal.errorCode())
                .setErrorMessage(refusal.message());
    }

    CompletionStage<ApiMessage> delete(Request request, Session session) {
        DeleteTopicsRequestData body = (DeleteTopicsRequestData) request.body();
        List<DeleteTopicState> asked = new ArrayList<>(body.topics());
        body.topicNames().forEach(name -> asked.add(new DeleteTopicState().setName(name)));
        if (!options.deleteTopics()) {
            return CompletableFuture.completedFuture(
                    deletionDisabled(asked, request.header().requestApiVersion()));
        }
        ClusterImage image = cluster.image();
        Map<Object, Integer> times = new HashMap<>();
        asked.stream()
                .filter(topic -> !malformed(topic))
                .forEach(topic -> times.merge(subject(topic), 1, Integer::sum));
        Set<Object> answered = new HashSet<>();
        List<CompletableFuture<DeletableTopicResult>> results = new ArrayList<>();
        for (DeleteTopicState topic : asked) {
            if (malformed(topic)) {
                results.add(refused(
                        topic,
                        topic.topicId(),
                        Errors.INVALID_REQUEST,
                        topic.name() != null
                                ? "You may not specify both topic name and topic id."
                                : "Neither topic name nor id were specified."));
            } else if (answered.add(subject(topic))) {
                delete(topic, image, times).ifPresent(results::add);
            }
        }
        return Tasks.all(results).thenApply(TopicRows::ofDeletions);
    }

    private static DeleteTopicsResponseData deletionDisabled(List<DeleteTopicState> asked, short version) {
        Errors error = version < 3 ? Errors.INVALID_REQUEST : Errors.TOPIC_DELETION_DISABLED;
        return TopicRows.ofDeletions(asked.stream()
                .map(topic -> deleted(topic.name(), topic.topicId(), new Refusal(error.code(), null)))
                .toList());
    }

    private CompletableFuture<DeletableTopicResult> delete(TopicImage topic) {
        Refusal refusal;
        if (OwnTopics.reserved(topic.name())) {
            refusal = new Refusal(
                    Errors.INVALID_TOPIC_EXCEPTION.code(),
                    "Topic '" + topic.name() + "' stores mirror state and cannot be deleted.");
        } else {
            refusal = ClusterRules.checkDeleteOrGrow(topic).orElse(null);
        }
        if (refusal != null) {
            return CompletableFuture.completedFuture(deleted(topic.name(), topic.id(), refusal));
        }
        return cluster.propose(new TopicDeleted(topic.id()))
                .handle((image, failure) ->
                        deleted(topic.name(), topic.id(), failure == null ? null : MetadataErrors.refusalIn(failure)))
                .toCompletableFuture();
    }

    private static Object subject(DeleteTopicState topic) {
        return topic.name() != null ? topic.name() : topic.topicId();
    }

    /** Whether it does not have the one or the other. */
    private static boolean malformed(DeleteTopicState topic) {
        return (topic.name() == null) == topic.topicId().equals(Uuid.ZERO_UUID);
    }

    /**
     * @param times how often each name and each id is in the request
     * @return empty when the answer for the topic's name says it all
     */
    private Optional<CompletableFuture<DeletableTopicResult>> delete(
            DeleteTopicState topic, ClusterImage image, Map<Object, Integer> times) {
        boolean byName = topic.name() != null;
        if (times.get(subject(topic)) > 1) {
            return Optional.of(refused(
                    topic,
                    topic.topicId(),
                    Errors.INVALID_REQUEST,
                    byName ? "Duplicate topic name." : "Duplicate topic id."));
        }
        Optional<TopicImage> found =
                byName ? Optional.ofNullable(image.topics().get(topic.name())) : image.topic(topic.topicId());
        if (found.isEmpty()) {
            Errors error = byName ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.UNKNOWN_TOPIC_ID;
            return Optional.of(refused(topic, topic.topicId(), error, error.message()));
        }
        // who names a topic in both ways may have meant two: it stays
        if (byName && times.containsKey(found.get().id())) {
            return Optional.of(refused(
                    topic,
                    found.get().id(),
                    Errors.INVALID_REQUEST,
                    "The provided topic name maps to an ID that was already supplied."));
        }
        return !byName && times.getOrDefault(found.get().name(), 0) == 1
                ? Optional.empty()
                : Optional.of(delete(found.get()));
    }

    private static CompletableFuture<DeletableTopicResult> refused(
            DeleteTopicState topic, Uuid id, Errors error, String message) {
        return CompletableFuture.completedFuture(deleted(topic.name(), id, new Refusal(error.code(), message)));
    }

    private static DeletableTopicResult deleted(String name, Uuid id, Refusal refusal) {
        DeletableTopicResult result = new DeletableTopicResult().setName(name).setTopicId(id);
        if (refusal != null) {
            result.setErrorCode(refusal.errorCode()).setErrorMessage(refusal.message());
        }
        return result;
    }

    private static Optional<Refusal> refuse(Errors error, String message) {
        return Optional.of(new Refusal(error.code(), message));
    }
}
