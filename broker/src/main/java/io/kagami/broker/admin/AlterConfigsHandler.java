package io.kagami.broker.admin;

import io.kagami.broker.config.BrokerConfigs;
import io.kagami.broker.config.ClientMetricsConfigs;
import io.kagami.broker.config.ConfigEdits;
import io.kagami.broker.config.ConfigEdits.Changes;
import io.kagami.broker.config.ConfigEdits.Keys;
import io.kagami.broker.config.GroupConfigs;
import io.kagami.broker.config.LoggerConfigs;
import io.kagami.broker.config.StoppedTopicConfigs;
import io.kagami.broker.config.TieringRules;
import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.config.TopicDefaults;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.core.ConfigRecord.TopicConfigChanged;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.api.MirrorAlteration;
import io.kagami.broker.network.Session;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.config.admission.ConfigAdmission;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.configs.Offloading;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.configs.SubstituteConfigs;
import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.Request;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * IncrementalAlterConfigs 0-1, and AlterConfigs 0-2, which replaces all overrides of a resource by those of the request: of topics, brokers,
 * groups, subscriptions to metrics and mirrors; of loggers one by one alone. Of a topic in an active mirror only what the mirror never takes from
 * the source can be altered. Where a real Kafka 4.4.0 never answers, an AlterConfigs that names a resource twice, this one refuses.
 */
final class AlterConfigsHandler {
    private final Cluster cluster;
    private final MetadataOptions options;
    private final BrokerConfigs brokers;
    private final GroupConfigs groups;
    private final MirrorAlteration mirrors;
    private final ClientMetricsConfigs subscriptions;
    private final LoggerConfigs loggers;

    AlterConfigsHandler(Cluster cluster, MetadataOptions options, ConfigAdmission admission) {
        this.cluster = cluster;
        this.options = options;
        this.brokers = new BrokerConfigs(cluster, options);
        this.groups = new GroupConfigs(cluster, options);
        this.mirrors = new MirrorAlteration(cluster, admission);
        this.subscriptions = new ClientMetricsConfigs(cluster);
        this.loggers = new LoggerConfigs(cluster.nodeId());
    }

    private record TopicKeys(Map<String, String> configs, TopicDefaults defaults) implements Keys {
        @Override
        public boolean isList(String key) {
            return TopicConfigs.known(key) && TopicConfigs.type(key) == ConfigDef.Type.LIST;
        }

        @Override
        public String value(String key) {
            return defaults.value(key, configs);
        }
    }

    /**
     * What a request says of one resource.
     *
     * @param oneByOne false when what is not said is to be removed
     * @param malformed see {@link ConfigEdits#malformed}
     */
    private record Asked(byte type, String name, boolean oneByOne, Optional<Refusal> malformed, Changes changes) {
        Resource resource() {
            return new Resource(type, name);
        }
    }

    private record Resource(byte type, String name) {}

    CompletionStage<ApiMessage> alterIncrementally(Request request, Session session) {
        IncrementalAlterConfigsRequestData body = (IncrementalAlterConfigsRequestData) request.body();
        List<Asked> asked = new ArrayList<>();
        body.resources()
                .forEach(resource -> asked.add(new Asked(
                        resource.resourceType(),
                        resource.resourceName(),
                        true,
                        ConfigEdits.malformed(resource.configs()),
                        (keys, now, changes) -> ConfigEdits.collect(resource.configs(), keys, changes))));
        return alterAll(asked, body.validateOnly(), session, refusals -> {
            IncrementalAlterConfigsResponseData answer = new IncrementalAlterConfigsResponseData();
            for (int i = 0; i < asked.size(); i++) {
                Refusal refusal = refusals.get(i);
                answer.responses()
                        .add(new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                                .setResourceType(asked.get(i).type())
                                .setResourceName(asked.get(i).name())
                                .setErrorCode(refusal == null ? 0 : refusal.errorCode())
                                .setErrorMessage(refusal == null ? null : refusal.message()));
            }
            return answer;
        });
    }

    CompletionStage<ApiMessage> alter(Request request, Session session) {
        AlterConfigsRequestData body = (AlterConfigsRequestData) request.body();
        List<Asked> asked = new ArrayList<>();
        body.resources()
                .forEach(resource -> asked.add(new Asked(
                        resource.resourceType(),
                        resource.resourceName(),
                        false,
                        malformed(resource.configs()),
                        (keys, now, changes) -> replacement(resource.configs(), now, changes))));
        return alterAll(asked, body.validateOnly(), session, refusals -> {
            AlterConfigsResponseData answer = new AlterConfigsResponseData();
            for (int i = 0; i < asked.size(); i++) {
                Refusal refusal = refusals.get(i);
                answer.responses()
                        .add(new AlterConfigsResponseData.AlterConfigsResourceResponse()
                                .setResourceType(asked.get(i).type())
                                .setResourceName(asked.get(i).name())
                                .setErrorCode(refusal == null ? 0 : refusal.errorCode())
                                .setErrorMessage(refusal == null ? null : refusal.message()));
            }
            return answer;
        });
    }

    /** @param answer gets one entry for each resource, null where it was altered */
    private CompletionStage<ApiMessage> alterAll(
            List<Asked> asked, boolean validateOnly, Session session, Function<List<Refusal>, ApiMessage> answer) {
        Map<Resource, Integer> times = new HashMap<>();
        asked.forEach(one -> times.merge(one.resource(), 1, Integer::sum));
        List<CompletableFuture<Refusal>> results = new ArrayList<>();
        for (Asked one : asked) {
            results.add(
                    times.get(one.resource()) > 1
                            ? CompletableFuture.completedFuture(
                                    refusal(Errors.INVALID_REQUEST, "Each resource must appear at most once."))
                            : alter(one, validateOnly, session));
        }
        return Tasks.all(results).thenApply(answer);
    }

    private static Refusal refusal(Errors error, String message) {
        return new Refusal(error.code(), message);
    }

    /** Completes with null when it was altered; a message beside error 0 is a note, which our own shell reads and others pass over. */
    private CompletableFuture<Refusal> alter(Asked asked, boolean validateOnly, Session session) {
        if (asked.malformed().isPresent()) {
            return CompletableFuture.completedFuture(asked.malformed().get());
        }
        if (asked.type() == MirrorResource.TYPE) {
            return mirrors.alter(asked.name(), asked.changes(), validateOnly, session.access());
        }
        if (asked.type() == ConfigResource.Type.CLIENT_METRICS.id()) {
            return subscriptions.alter(asked.name(), asked.changes(), validateOnly);
        }
        if (asked.type() == ConfigResource.Type.BROKER_LOGGER.id() && asked.oneByOne()) {
            return CompletableFuture.completedFuture(loggers.alter(asked.name(), asked.changes(), validateOnly));
        }
        if (asked.type() == ConfigResource.Type.GROUP.id()) {
            return groups.alter(asked.name(), asked.changes(), validateOnly);
        }
        return asked.type() == ConfigResource.Type.BROKER.id()
                ? brokers.alter(asked.name(), asked.changes(), validateOnly, session.isOnControllerListener())
                : alterTopic(asked, validateOnly);
    }

    private CompletableFuture<Refusal> alterTopic(Asked asked, boolean validateOnly) {
        TopicImage topic = cluster.image().topics().get(asked.name());
        Map<String, String> now = topic == null ? Map.of() : topic.configs();
        Map<String, String> changes = new HashMap<>();
        // a change that no topic can take is wrong also where there is no topic: Kafka looks for it last
        Refusal refusal = unknownType(asked)
                .or(() -> asked.changes().collect(new TopicKeys(now, TopicDefaults.of(cluster, options)), now, changes))
                .or(() -> unalterable(asked.name()))
                .or(() -> TopicConfigs.problem(ConfigEdits.after(now, changes))
                        .or(() -> new TieringRules(cluster, options)
                                .problem(asked.name(), now, ConfigEdits.after(now, changes)))
                        .map(problem -> refusal(Errors.INVALID_CONFIG, problem)))
                .or(() -> OwnTopics.refusal(asked.name(), changes))
                .or(() -> topic == null ? missing(asked.name()) : sourceDecides(topic, changes))
                .or(() -> removesHeld(topic, changes))
                .orElse(null);
        if (refusal != null || validateOnly) {
            return CompletableFuture.completedFuture(refusal);
        }
        Optional<StoppedTopicConfigs> stopped = stopped(topic);
        // A replacement repeats every override, so only another value is a choice.
        Predicate<String> chosen = key ->
                changes.containsKey(key) && (asked.oneByOne() || !Objects.equals(changes.get(key), now.get(key)));
        boolean choosesPolicy = chosen.test(TopicConfig.CLEANUP_POLICY_CONFIG)
                && changes.get(TopicConfig.CLEANUP_POLICY_CONFIG) != null;
        changes.putAll(SubstituteConfigs.without(now, chosen));
        Map<String, String> stored =
                stopped.map(rules -> rules.complete(changes, choosesPolicy)).orElse(changes);
        Refusal note = stopped.filter(rules -> !choosesPolicy)
                .flatMap(rules -> rules.suspension(stored))
                .map(notice -> refusal(Errors.NONE, "Topic '" + topic.name() + "': " + notice.text()))
                .orElse(null);
        return cluster.propose(new TopicConfigChanged(topic.id(), stored))
                .handle((image, failure) -> failure == null ? note : MetadataErrors.refusalIn(failure))
                .toCompletableFuture();
    }

    private Optional<StoppedTopicConfigs> stopped(TopicImage topic) {
        if (topic.mirror() == null || topic.mirrored()) {
            return Optional.empty();
        }
        TopicDefaults defaults = TopicDefaults.of(cluster, options);
        return Optional.of(new StoppedTopicConfigs(cluster.image(), topic, key -> defaults.value(key, Map.of())));
    }

    private Optional<Refusal> removesHeld(TopicImage topic, Map<String, String> changes) {
        return stopped(topic)
                .flatMap(rules -> rules.refusal(changes))
                .map(held -> refusal(Errors.POLICY_VIOLATION, "Topic '" + topic.name() + "': " + held.cause() + "."));
    }

    /** While a topic is mirrored its settings are the source's, but for those that the mirror never takes from there. */
    private Optional<Refusal> sourceDecides(TopicImage topic, Map<String, String> changes) {
        MirrorSpec mirror = topic.mirrored() ? cluster.image().mirrors().get(topic.mirror()) : null;
        if (mirror == null) {
            return Optional.empty();
        }
        TopicSelector own = MirrorConfig.stored(mirror.configs()).propertiesExclude();
        List<String> theirs = changes.keySet().stream()
                .filter(key -> !own.includes(key) && !Offloading.KEYS.contains(key))
                // An operator lowers it to undo a deletion on a source that has lost brokers for good.
                .filter(key -> !key.equals(RetentionRules.SOURCE_REPLICAS))
                .filter(key -> !Objects.equals(changes.get(key), topic.configs().get(key)))
                .sorted()
                .toList();
        return theirs.isEmpty()
                ? Optional.empty()
                : Optional.of(refusal(
                        Errors.INVALID_REQUEST,
                        "Topic '" + topic.name() + "' belongs to the mirror '" + topic.mirror()
                                + "', which syncs its configs from the source: change " + String.join(", ", theirs)
                                + " on the source, or stop mirroring the topic first."));
    }

    private static Optional<Refusal> unknownType(Asked asked) {
        return ConfigResource.Type.forId(asked.type()) == ConfigResource.Type.TOPIC
                ? Optional.empty()
                : Optional.of(refusal(Errors.INVALID_REQUEST, "Unknown resource type " + asked.type()));
    }

    private static Optional<Refusal> unalterable(String topic) {
        if (topic.isEmpty()) {
            return Optional.of(refusal(Errors.INVALID_REQUEST, "Default topic resources are not allowed."));
        }
        try {
            Topic.validate(topic);
        } catch (InvalidTopicException e) {
            return Optional.of(refusal(Errors.INVALID_TOPIC_EXCEPTION, e.getMessage()));
        }
        return OwnTopics.reserved(topic)
                ? Optional.of(refusal(
                        Errors.INVALID_TOPIC_EXCEPTION, "Topic '" + topic + "' is internal and cannot be altered."))
                : Optional.empty();
    }

    private static Optional<Refusal> missing(String topic) {
        return Optional.of(refusal(Errors.UNKNOWN_TOPIC_OR_PARTITION, "The topic '" + topic + "' does not exist."));
    }

    private static Optional<Refusal> malformed(Collection<AlterConfigsRequestData.AlterableConfig> configs) {
        return ConfigEdits.malformed(
                configs.stream()
                        .map(AlterConfigsRequestData.AlterableConfig::name)
                        .toList(),
                configs.stream()
                        .filter(config -> config.value() == null)
                        .map(AlterConfigsRequestData.AlterableConfig::name)
                        .toList());
    }

    /** Removes the overrides that the request omits, except the markers that protect held records, and an offloading that the client does not know of. */
    private static Optional<Refusal> replacement(
            Collection<AlterConfigsRequestData.AlterableConfig> configs,
            Map<String, String> overrides,
            Map<String, String> changes) {
        boolean keepsOffloading = Offloading.isTrue(overrides.get(Offloading.ENABLE))
                && configs.stream().noneMatch(config -> config.name().equals(Offloading.ENABLE));
        overrides.keySet().stream()
                .filter(key -> !(keepsOffloading && Offloading.KEYS.contains(key)))
                .filter(key -> !key.equals(RetentionRules.START_HELD) && !RetentionRules.HIDDEN_MARKERS.contains(key))
                .forEach(key -> changes.put(key, null));
        configs.forEach(config -> changes.put(config.name(), config.value()));
        return Optional.empty();
    }
}
