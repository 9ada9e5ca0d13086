package io.kagami.broker.admin;

import io.kagami.broker.config.BrokerSetting;
import io.kagami.broker.config.ConfigContext;
import io.kagami.broker.config.DynamicConfigValidator;
import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.metadata.core.ReplicationPolicy;
import io.kagami.broker.network.api.HostPort;
import io.kagami.broker.partition.shard.CoordinatorTopic;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * What the metadata family needs of the broker's configuration.
 *
 * @param advertised address that clients of a listener are told, by listener name
 * @param autoCreateTopics {@code auto.create.topics.enable}
 * @param deleteTopics {@code delete.topic.enable}
 * @param numPartitions partitions of a topic that is created without a count
 * @param defaultReplicationFactor replicas of a topic that is created without a count, or {@link ReplicationPolicy#UNSET}
 * @param topicDefaults topic-level keys that the broker's file sets; the rest has Kafka's defaults
 * @param brokerConfigs the broker's own settings as DescribeConfigs shows them; no secrets
 * @param changes judges settings that are to be changed while the broker runs
 * @param coordinators how the topics of the coordinators are made, by name
 */
public record MetadataOptions(
        Function<String, HostPort> advertised,
        boolean autoCreateTopics,
        boolean deleteTopics,
        int numPartitions,
        short defaultReplicationFactor,
        Map<String, String> topicDefaults,
        Map<String, BrokerSetting> brokerConfigs,
        DynamicConfigValidator changes,
        Map<String, CoordinatorTopic> coordinators)
        implements ConfigContext {

    public MetadataOptions {
        topicDefaults = Map.copyOf(topicDefaults);
        brokerConfigs = withDefaultsOfTopics(brokerConfigs, topicDefaults);
        coordinators = Map.copyOf(coordinators);
        TopicConfigs.problem(topicDefaults).ifPresent(problem -> {
            throw new IllegalArgumentException(problem);
        });
        if (numPartitions < 1) {
            throw new IllegalArgumentException("num.partitions must be at least 1, not " + numPartitions);
        }
        if (defaultReplicationFactor < ReplicationPolicy.UNSET) {
            throw new IllegalArgumentException(
                    "default.replication.factor must be at least 1, not " + defaultReplicationFactor);
        }
    }

    /** Whether the default replication factor follows the number of brokers. */
    boolean countsBrokers() {
        return defaultReplicationFactor == ReplicationPolicy.UNSET;
    }

    /** Also those keys of Kafka that the file does not have; topics show them. */
    private static Map<String, BrokerSetting> withDefaultsOfTopics(
            Map<String, BrokerSetting> settings, Map<String, String> topicDefaults) {
        Map<String, BrokerSetting> all = new HashMap<>(settings);
        for (String key : TopicConfigs.names()) {
            TopicConfigs.brokerKey(key)
                    .ifPresent(brokerKey -> all.putIfAbsent(
                            brokerKey,
                            new BrokerSetting(
                                    topicDefaults.get(key),
                                    TopicConfigs.defaultValue(key),
                                    TopicConfigs.type(key),
                                    TopicConfigs.documentation(key),
                                    true)));
        }
        return Map.copyOf(all);
    }
}
