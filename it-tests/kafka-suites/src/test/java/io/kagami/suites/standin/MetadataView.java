package io.kagami.suites.standin;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.MetadataVersion;

/** Fills Kafka's own metadata cache from a node's present answers. */
final class MetadataView {
    private final Node node;
    private final MetadataResponseData metadata;
    private final MetadataDelta delta =
            new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();

    MetadataView(Node node) {
        this.node = node;
        this.metadata = node.probe().metadata();
    }

    Map<String, Uuid> topicIds() {
        return metadata.topics().stream()
                .collect(Collectors.toMap(MetadataResponseTopic::name, MetadataResponseTopic::topicId));
    }

    Map<String, ResultOrError<Uuid>> findTopicIds(Object names) {
        return metadata.topics().stream()
                .filter(topic -> ((Collection<?>) names).contains(topic.name()))
                .collect(Collectors.toMap(MetadataResponseTopic::name, topic -> ResultOrError.of(topic.topicId())));
    }

    /** It has the configs that this call of the cache may read. */
    Object cache(Method method, Object[] arguments) throws ReflectiveOperationException {
        delta.replay(new FeatureLevelRecord()
                .setName(MetadataVersion.FEATURE_NAME)
                .setFeatureLevel(MetadataVersion.LATEST_PRODUCTION.featureLevel()));
        metadata.brokers().forEach(this::addBroker);
        metadata.topics().forEach(this::addTopic);
        Set<ConfigResource> resources = new HashSet<>();
        if (arguments != null && arguments.length == 1 && arguments[0] instanceof ConfigResource resource) {
            resources.add(resource);
        } else if (method.getName().matches(".*([cC]onfig|Image).*")) {
            topicIds().keySet().forEach(name -> resources.add(new ConfigResource(ConfigResource.Type.TOPIC, name)));
        }
        resources.forEach(this::addConfigs);
        Class<?> type = Class.forName(
                (Release.IS_LATEST ? "org.apache.kafka" : "kafka.server") + ".metadata.KRaftMetadataCache");
        Supplier<KRaftVersion> version = () -> KRaftVersion.KRAFT_VERSION_0;
        Object cache = type.getConstructor(int.class, Supplier.class).newInstance(node.id(), version);
        type.getMethod("setImage", MetadataImage.class).invoke(cache, delta.apply(MetadataProvenance.EMPTY));
        return cache;
    }

    private void addBroker(MetadataResponseBroker broker) {
        RegisterBrokerRecord record = new RegisterBrokerRecord()
                .setBrokerId(broker.nodeId())
                .setRack(broker.rack())
                .setFenced(false);
        // The collection's own add has another signature in each release.
        Collection<RegisterBrokerRecord.BrokerEndpoint> endpoints = record.endPoints();
        node.broker(broker.nodeId()).stream()
                .flatMap(each -> each.ports().entrySet().stream())
                .forEach(port -> endpoints.add(new RegisterBrokerRecord.BrokerEndpoint()
                        .setName(port.getKey())
                        .setHost("localhost")
                        .setPort(port.getValue())));
        delta.replay(record);
    }

    /** Without eligible leader replicas, which some tests try to turn off, the last replica would stay in the ISR. */
    private void addTopic(MetadataResponseTopic topic) {
        delta.replay(new TopicRecord().setName(topic.name()).setTopicId(topic.topicId()));
        topic.partitions()
                .forEach(partition -> delta.replay(new PartitionRecord()
                        .setTopicId(topic.topicId())
                        .setPartitionId(partition.partitionIndex())
                        .setLeader(partition.leaderId())
                        .setLeaderEpoch(partition.leaderEpoch())
                        .setReplicas(partition.replicaNodes())
                        .setIsr(
                                partition.isrNodes().isEmpty()
                                        ? node.probe().eligibleReplicas(topic.name(), partition.partitionIndex())
                                        : partition.isrNodes())));
    }

    /** Only those that are set on the resource itself. */
    private void addConfigs(ConfigResource resource) {
        ConfigSource own = switch (resource.type()) {
            case TOPIC -> ConfigSource.TOPIC_CONFIG;
            case GROUP -> ConfigSource.GROUP_CONFIG;
            case CLIENT_METRICS -> ConfigSource.CLIENT_METRICS_CONFIG;
            case BROKER ->
                resource.isDefault() ? ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG : ConfigSource.DYNAMIC_BROKER_CONFIG;
            case BROKER_LOGGER, UNKNOWN -> ConfigSource.UNKNOWN;
        };
        node.probe().configs(resource).stream()
                .filter(entry -> entry.configSource() == own.id())
                .forEach(entry -> delta.replay(new ConfigRecord()
                        .setResourceType(resource.type().id())
                        .setResourceName(resource.name())
                        .setName(entry.name())
                        .setValue(entry.value())));
    }
}
