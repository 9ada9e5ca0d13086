package io.kagami.broker.admin;

import io.kagami.broker.config.BrokerConfigs;
import io.kagami.broker.config.ClientMetricsConfigs;
import io.kagami.broker.config.ConfigResults;
import io.kagami.broker.config.GroupConfigs;
import io.kagami.broker.config.LoggerConfigs;
import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.config.TopicDefaults;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.api.MirrorConfigs;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Repeats;
import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.Request;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * DescribeConfigs 1-4, of topics, brokers and their loggers, groups, subscriptions to metrics, and mirrors. A topic shows every topic-level key,
 * defaults included.
 */
final class ConfigHandler {
    private static final int FREELY_NAMED_MAX = 10_000;

    private final Cluster cluster;
    private final MetadataOptions options;
    private final BrokerConfigs brokers;
    private final GroupConfigs groups;
    private final MirrorConfigs mirrors;
    private final ClientMetricsConfigs subscriptions;
    private final LoggerConfigs loggers;

    ConfigHandler(Cluster cluster, MetadataOptions options) {
        this.cluster = cluster;
        this.options = options;
        this.brokers = new BrokerConfigs(cluster, options);
        this.groups = new GroupConfigs(cluster, options);
        this.mirrors = new MirrorConfigs(cluster);
        this.subscriptions = new ClientMetricsConfigs(cluster);
        this.loggers = new LoggerConfigs(cluster.nodeId());
    }

    /** ListConfigResources 0-1: what {@link #describe} can be asked of. Version 0 knows client metrics only. */
    CompletionStage<ApiMessage> list(Request request, Session session) {
        ListConfigResourcesRequestData body = (ListConfigResourcesRequestData) request.body();
        ListConfigResourcesResponseData reply = new ListConfigResourcesResponseData();
        if (request.version() == 0) {
            addSubscriptions(reply);
            return CompletableFuture.completedFuture(reply);
        }
        for (byte type : body.resourceTypes()) {
            if (ConfigResource.Type.forId(type) == ConfigResource.Type.UNKNOWN) {
                return CompletableFuture.completedFuture(reply.setErrorCode(Errors.UNSUPPORTED_VERSION.code()));
            }
        }
        if (asked(body, ConfigResource.Type.GROUP)) {
            cluster.image().groupConfigs().keySet().forEach(name -> add(reply, ConfigResource.Type.GROUP, name));
        }
        if (asked(body, ConfigResource.Type.CLIENT_METRICS)) {
            addSubscriptions(reply);
        }
        if (asked(body, ConfigResource.Type.TOPIC)) {
            cluster.image().topics().keySet().stream()
                    .filter(name -> !OwnTopics.isKept(name))
                    .forEach(name -> add(reply, ConfigResource.Type.TOPIC, name));
        }
        for (ConfigResource.Type type : List.of(ConfigResource.Type.BROKER, ConfigResource.Type.BROKER_LOGGER)) {
            if (asked(body, type)) {
                brokerIds().forEach(id -> add(reply, type, Integer.toString(id)));
            }
        }
        return CompletableFuture.completedFuture(reply);
    }

    private List<Integer> brokerIds() {
        List<BrokerImage> registered = cluster.image().brokers().all();
        return registered.isEmpty()
                ? List.of(cluster.nodeId())
                : registered.stream().map(BrokerImage::id).toList();
    }

    private void addSubscriptions(ListConfigResourcesResponseData reply) {
        cluster.image().subscriptions().keySet().forEach(name -> add(reply, ConfigResource.Type.CLIENT_METRICS, name));
    }

    /** No type stands for all. */
    private static boolean asked(ListConfigResourcesRequestData body, ConfigResource.Type type) {
        return body.resourceTypes().isEmpty() || body.resourceTypes().contains(type.id());
    }

    private static void add(ListConfigResourcesResponseData reply, ConfigResource.Type type, String name) {
        reply.configResources()
                .add(new ListConfigResourcesResponseData.ConfigResource()
                        .setResourceType(type.id())
                        .setResourceName(name));
    }

    CompletionStage<ApiMessage> describe(Request request, Session session) {
        DescribeConfigsRequestData body = (DescribeConfigsRequestData) request.body();
        DescribeConfigsResponseData answer = new DescribeConfigsResponseData();
        int freelyNamed = 0;
        for (DescribeConfigsResource resource :
                new Repeats().limit(body.resources(), each -> List.of(each.resourceType(), each.resourceName()))) {
            DescribeConfigsResult result = isFreelyNamed(resource) && ++freelyNamed > FREELY_NAMED_MAX
                    ? ConfigResults.refused(Errors.INVALID_REQUEST, "Too many resources; use several requests.")
                    : describe(resource, body.includeSynonyms(), body.includeDocumentation());
            answer.results()
                    .add(result.setResourceType(resource.resourceType()).setResourceName(resource.resourceName()));
        }
        return CompletableFuture.completedFuture(answer);
    }

    /** These have configs under any name, so the cluster's size does not bound their number. */
    private static boolean isFreelyNamed(DescribeConfigsResource resource) {
        return resource.resourceType() == ConfigResource.Type.GROUP.id()
                || resource.resourceType() == ConfigResource.Type.CLIENT_METRICS.id();
    }

    private DescribeConfigsResult describe(DescribeConfigsResource resource, boolean synonyms, boolean docs) {
        String name = resource.resourceName();
        if (resource.resourceType() == MirrorResource.TYPE) {
            return mirrors.describe(name, wanted(resource), synonyms, docs);
        }
        ConfigResource.Type type = ConfigResource.Type.forId(resource.resourceType());
        return switch (type) {
            case TOPIC -> describeTopic(name, wanted(resource), synonyms, docs);
            case BROKER -> brokers.describe(name, wanted(resource), synonyms, docs);
            case GROUP -> groups.describe(name, wanted(resource), synonyms, docs);
            case CLIENT_METRICS -> subscriptions.describe(name, wanted(resource), synonyms, docs);
            case BROKER_LOGGER -> loggers.describe(name, wanted(resource));
            case UNKNOWN -> ConfigResults.refused(Errors.INVALID_REQUEST, Errors.INVALID_REQUEST.message());
            default -> ConfigResults.refused(Errors.INVALID_REQUEST, "Unsupported resource type: " + type);
        };
    }

    /** Null when all are wanted. */
    private static Set<String> wanted(DescribeConfigsResource resource) {
        List<String> keys = resource.configurationKeys();
        return keys == null || keys.isEmpty() ? null : new HashSet<>(keys);
    }

    private DescribeConfigsResult describeTopic(String name, Set<String> wanted, boolean synonyms, boolean docs) {
        try {
            Topic.validate(name);
        } catch (InvalidTopicException e) {
            return ConfigResults.refused(Errors.INVALID_TOPIC_EXCEPTION, e.getMessage());
        }
        TopicImage topic = cluster.image().topics().get(name);
        if (topic == null) {
            return new DescribeConfigsResult().setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        }
        DescribeConfigsResult result = new DescribeConfigsResult();
        Map<String, String> overrides = TopicConfigs.printed(topic.configs());
        TopicDefaults defaults =
                TopicDefaults.of(cluster, options, topic.partition(0).replicationFactor());
        for (String key : TopicConfigs.names(overrides)) {
            if (wanted == null || wanted.contains(key)) {
                result.configs().add(describeTopicKey(key, overrides, defaults, synonyms, docs));
            }
        }
        return result;
    }

    private static DescribeConfigsResourceResult describeTopicKey(
            String key, Map<String, String> overrides, TopicDefaults defaults, boolean synonyms, boolean docs) {
        return new DescribeConfigsResourceResult()
                .setName(key)
                .setValue(defaults.value(key, overrides))
                .setConfigSource(defaults.source(key, overrides).id())
                .setConfigType(ConfigResults.typeOf(TopicConfigs.type(key)).id())
                .setDocumentation(docs ? TopicConfigs.documentation(key) : null)
                .setSynonyms(synonyms ? defaults.synonyms(key, overrides) : List.of());
    }
}
