package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.source.TargetClient;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.admin.ConfigEntry;
import io.kagami.protocol.client.admin.LogCalls;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.admin.TopicCalls;
import io.kagami.protocol.client.admin.TopicCalls.NewTopic;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.StatusCode;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Describes, creates, configures and deletes the target's topics. Used on the mirror's loop only. */
public record TargetTopics(TargetClient client) {
    private static final int TIMEOUT_MS = 15_000;
    private static final int METADATA_WITH_IDS = 10;
    private static final String PRODUCER_EXPIRY = "producer.id.expiration.ms";

    /** Before Kafka 3.4, this config also expired idempotent producers. */
    private static final String OLD_PRODUCER_EXPIRY = "transactional.id.expiration.ms";

    private static final long DEFAULT_PRODUCER_EXPIRY_MS = 86_400_000;
    private static final Set<Errors> REFUSALS = EnumSet.of(
            Errors.INVALID_CONFIG, Errors.INVALID_REQUEST, Errors.POLICY_VIOLATION, Errors.TOPIC_AUTHORIZATION_FAILED);

    /**
     * @param partitions 0 if the topic does not exist, or the principal may not describe it
     * @param operations the authorized ones
     */
    public record Topic(
            String name, Uuid id, int partitions, int replicas, int operations, int controller, List<Integer> brokers) {
        public boolean exists() {
            return partitions > 0;
        }

        public boolean allows(AclOperation operation) {
            return TargetClient.allows(operations, operation);
        }
    }

    /** What a new topic gets. */
    public record Template(int replicas, TargetConfigs configs) {}

    public CompletableFuture<Topic> describe(String name) {

        return client.metadata(name)
                // Only a release that a push supports has this API.
                .thenCompose(verified -> client.sendToAny(LogCalls.producers(List.of())))
                .thenCompose(supported -> client.sendToAny(MetadataCalls.withOperations(List.of(name))))
                .thenApply(response -> topic(name, response));
    }

    /** Whether every broker lacks the topic with this ID, given what the first has described. */
    public CompletableFuture<Boolean> isDeleted(Topic first, Uuid id) {
        String name = first.name();
        return first.id().equals(id)
                ? completedFuture(false)
                : Tasks.all(first.brokers().stream()
                                .map(broker -> client.send(broker, MetadataCalls.withOperations(List.of(name))))
                                .toList())
                        .thenApply(all -> all.stream()
                                .map(response -> topic(name, response))
                                .allMatch(found -> found.allows(AclOperation.DESCRIBE)
                                        && !found.id().equals(id)));
    }

    private static Topic topic(String name, MetadataResponseData response) {
        MetadataResponseTopic topic = response.topics().iterator().next();
        boolean denied = topic.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code();
        if (!denied && topic.errorCode() != Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
            TargetClient.check(ApiKeys.METADATA, topic.errorCode(), null);
        }
        int replicas = topic.partitions().stream()
                .mapToInt(partition -> partition.replicaNodes().size())
                .min()
                .orElse(0);
        return new Topic(
                name,
                topic.topicId(),
                topic.partitions().size(),
                replicas,
                denied ? 0 : topic.topicAuthorizedOperations(),
                response.controllerId(),
                response.brokers().stream().map(MetadataResponseBroker::nodeId).toList());
    }

    /** False if the target denies them, or does not serve their API. */
    public CompletableFuture<Boolean> mayWriteMarkers(String topic) {
        return client.sendToAny(LogCalls.mayWriteMarkers(topic))
                .exceptionallyCompose(failure ->
                        Causes.of(failure) instanceof Halt halt && halt.notice().is(StatusCode.PUSH_UNSUPPORTED)
                                ? completedFuture(false)
                                : CompletableFuture.failedFuture(failure));
    }

    /** Whether a topic that the broker creates would have an ID. Not every broker that serves DescribeProducers is Apache Kafka. */
    CompletableFuture<Boolean> hasTopicIds(int broker) {
        return client.connect(broker).thenApply(connection -> {
            try (connection) {
                return connection.version(ApiKeys.METADATA.id).orElse(0) >= METADATA_WITH_IDS;
            }
        });
    }

    public CompletableFuture<Long> newProducerId() {
        return client.sendToAny(LogCalls.initProducerId(null, Integer.MAX_VALUE))
                .thenApply(result -> {
                    if (result.error() == Errors.CLUSTER_AUTHORIZATION_FAILED) {
                        throw new Halt(StatusCode.PUSH_DENIED.of(
                                "operations", AclOperation.IDEMPOTENT_WRITE, "resource", "the cluster"));
                    }
                    return TargetClient.value(ApiKeys.INIT_PRODUCER_ID, result).id();
                });
    }

    /** Kafka's default, if the principal may not describe the broker's configs. */
    public CompletableFuture<Long> producerExpiryMs(int broker) {
        return brokerConfigs(broker, List.of(PRODUCER_EXPIRY, OLD_PRODUCER_EXPIRY))
                .thenApply(values -> {
                    String value = values.getOrDefault(PRODUCER_EXPIRY, values.get(OLD_PRODUCER_EXPIRY));
                    return value == null ? DEFAULT_PRODUCER_EXPIRY_MS : Long.parseLong(value);
                });
    }

    /** Empty if the principal may not describe them. */
    CompletableFuture<Map<String, String>> brokerConfigs(int broker, List<String> keys) {
        return describeConfigs(broker, ConfigCalls.BROKER, Integer.toString(broker), keys)
                .thenApply(result -> result.ok() ? ConfigEntry.values(result.value()) : Map.of());
    }

    /** Validates changes, and completes with the reason if the target would never accept them. */
    CompletableFuture<Optional<String>> refusalOf(String topic, Map<String, String> changes) {
        return send(topic, changes, true).thenApply(result -> refusal(ApiKeys.INCREMENTAL_ALTER_CONFIGS, result));
    }

    /** As above, for the creation of a topic. */
    CompletableFuture<Optional<String>> refusalOf(Topic topic, int partitions, Template template) {
        NewTopic wanted = new NewTopic(
                topic.name(),
                partitions,
                template.replicas(),
                template.configs().overrides());
        return client.send(topic.controller(), TopicCalls.create(wanted, true, TIMEOUT_MS))
                .thenApply(result -> refusal(ApiKeys.CREATE_TOPICS, result));
    }

    private static Optional<String> refusal(ApiKeys api, Result<?> result) {
        if (REFUSALS.contains(result.error())) {
            return Optional.of(Printable.text(result.reason()));
        }
        TargetClient.value(api, result);
        return Optional.empty();
    }

    /** As this broker knows them. */
    public CompletableFuture<TargetConfigs> configs(String topic, int broker) {
        return describeConfigs(broker, ConfigCalls.TOPIC, topic, null)
                .thenApply(result ->
                        TargetClient.value(ApiKeys.DESCRIBE_CONFIGS, result, AclOperation.DESCRIBE_CONFIGS, topic))
                .thenApply(
                        configs -> new TargetConfigs(ConfigEntry.values(configs), ConfigEntry.topicOverrides(configs)));
    }

    private CompletableFuture<Result<List<ConfigEntry>>> describeConfigs(
            int broker, byte type, String name, List<String> keys) {
        return client.send(broker, ConfigCalls.describe(type, List.of(name), keys))
                .thenApply(results -> results.get(name));
    }

    /** @param changes a null value deletes the override */
    public CompletableFuture<Void> alter(String topic, Map<String, String> changes, boolean validateOnly) {
        if (changes.isEmpty()) {
            return completedFuture(null);
        }
        return send(topic, changes, validateOnly)
                .thenApply(result -> TargetClient.value(
                        ApiKeys.INCREMENTAL_ALTER_CONFIGS, result, AclOperation.ALTER_CONFIGS, topic));
    }

    private CompletableFuture<Result<Void>> send(String topic, Map<String, String> changes, boolean validateOnly) {
        Map<String, String> set = new LinkedHashMap<>(changes);
        set.values().removeIf(Objects::isNull);
        List<String> delete =
                changes.keySet().stream().filter(key -> !set.containsKey(key)).toList();
        return client.sendToAny(ConfigCalls.alter(ConfigCalls.TOPIC, topic, set, delete, validateOnly));
    }

    /** Validates a creation with the target's defaults. Empty if the topic exists, which the target checks after the ACLs. */
    public CompletableFuture<Optional<Template>> template(Topic topic, int partitions) {
        return create(topic, partitions, -1, Map.of(), true)
                .thenApply(created -> created.map(
                        result -> new Template(result.replicas(), new TargetConfigs(result.configs(), Set.of()))));
    }

    /** The target checks the ACLs before anything else. */
    CompletableFuture<Boolean> mayCreate(Topic topic, int partitions) {
        return client.send(
                        topic.controller(),
                        TopicCalls.create(new NewTopic(topic.name(), partitions, -1, Map.of()), true, TIMEOUT_MS))
                .thenApply(result -> result.error() != Errors.TOPIC_AUTHORIZATION_FAILED);
    }

    CompletableFuture<Boolean> mayDescribeBroker(int broker) {
        return describeConfigs(broker, ConfigCalls.BROKER, Integer.toString(broker), List.of(PRODUCER_EXPIRY))
                .thenApply(result -> result.error() != Errors.CLUSTER_AUTHORIZATION_FAILED);
    }

    /** Does nothing if the topic exists. */
    public CompletableFuture<?> create(Topic topic, int partitions, Template template) {
        return create(topic, partitions, template.replicas(), template.configs().overrides(), false);
    }

    private CompletableFuture<Optional<TopicCalls.Created>> create(
            Topic topic, int partitions, int replicas, Map<String, String> overrides, boolean validateOnly) {
        NewTopic wanted = new NewTopic(topic.name(), partitions, replicas, overrides);
        return client.send(topic.controller(), TopicCalls.create(wanted, validateOnly, TIMEOUT_MS))
                .thenApply(result -> result.error() == Errors.TOPIC_ALREADY_EXISTS
                        ? Optional.empty()
                        : Optional.of(
                                TargetClient.value(ApiKeys.CREATE_TOPICS, result, AclOperation.CREATE, topic.name())));
    }

    public CompletableFuture<Void> grow(Topic topic, int partitions) {
        return client.send(topic.controller(), TopicCalls.grow(topic.name(), partitions, TIMEOUT_MS))
                .thenApply(result ->
                        TargetClient.value(ApiKeys.CREATE_PARTITIONS, result, AclOperation.ALTER, topic.name()));
    }

    public CompletableFuture<Void> delete(Topic topic) {
        return client.send(topic.controller(), TopicCalls.delete(topic.id(), TIMEOUT_MS))
                .thenApply(
                        result -> TargetClient.value(ApiKeys.DELETE_TOPICS, result, AclOperation.DELETE, topic.name()));
    }
}
