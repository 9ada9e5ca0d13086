package io.kagami.broker.config;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** A snapshot of the effective topic config defaults and their sources. */
public final class TopicDefaults {
    /** What Kafka derives these from when no broker-level key is set; it lists that as a synonym only when one is. */
    private static final Map<String, DescribeConfigsSynonym> DERIVED = Map.of(
            TopicConfig.SEGMENT_MS_CONFIG, BrokerValues.value("log.roll.hours", "168", ConfigSource.DEFAULT_CONFIG),
            TopicConfig.SEGMENT_JITTER_MS_CONFIG,
                    BrokerValues.value("log.roll.jitter.hours", "0", ConfigSource.DEFAULT_CONFIG),
            TopicConfig.FLUSH_MS_CONFIG,
                    BrokerValues.value(
                            "log.flush.scheduler.interval.ms", "" + Long.MAX_VALUE, ConfigSource.DEFAULT_CONFIG),
            TopicConfig.RETENTION_MS_CONFIG,
                    BrokerValues.value("log.retention.hours", "168", ConfigSource.DEFAULT_CONFIG));

    private final BrokerValues broker;
    private final Map<String, String> inFile;
    private final Map<String, String> values;

    private TopicDefaults(ClusterImage image, BrokerValues broker, Map<String, String> inFile) {
        this.broker = broker;
        this.inFile = inFile;
        this.values = new HashMap<>(inFile);
        Map<String, String> changed = broker.together();
        for (String key : TopicConfigs.names()) {
            TopicConfigs.brokerKey(key).map(changed::get).ifPresent(value -> values.put(key, value));
        }
        for (SharedRetention setting : SharedRetention.values()) {
            setting.topicKey().ifPresent(key -> values.put(key, setting.inCluster(image, value(key, Map.of()))));
        }
    }

    public static TopicDefaults of(Cluster cluster, ConfigContext context) {
        return new TopicDefaults(cluster.image(), BrokerValues.of(cluster, context), context.topicDefaults());
    }

    /** For a topic with so many replicas, on which an unset minimum ISR depends. */
    public static TopicDefaults of(Cluster cluster, ConfigContext context, int replicationFactor) {
        TopicDefaults defaults = of(cluster, context);
        defaults.values.putIfAbsent(
                TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
                Integer.toString(cluster.image().defaultMinIsr(replicationFactor)));
        return defaults;
    }

    /** The value that holds for a topic with these overrides. */
    public String value(String key, Map<String, String> overrides) {
        return TopicConfigs.value(key, overrides, values);
    }

    /** Where that value comes from. */
    public ConfigSource source(String key, Map<String, String> overrides) {
        List<DescribeConfigsSynonym> all = synonyms(key, overrides);
        return all.isEmpty()
                ? ConfigSource.DEFAULT_CONFIG
                : ConfigSource.forId(all.get(0).source());
    }

    /** Everything that is said of a topic's key, under the names that it has there; the first holds. */
    public List<DescribeConfigsSynonym> synonyms(String key, Map<String, String> overrides) {
        List<DescribeConfigsSynonym> all = new ArrayList<>();
        if (overrides.containsKey(key)) {
            all.add(BrokerValues.value(key, overrides.get(key), ConfigSource.TOPIC_CONFIG));
        }
        TopicConfigs.brokerKey(key).ifPresent(brokerKey -> all.addAll(ofBroker(key, brokerKey)));
        return all;
    }

    private List<DescribeConfigsSynonym> ofBroker(String key, String brokerKey) {
        List<DescribeConfigsSynonym> all = broker.changed(brokerKey);
        if (inFile.containsKey(key)) {
            all.add(BrokerValues.value(brokerKey, inFile.get(key), ConfigSource.STATIC_BROKER_CONFIG));
        }
        DescribeConfigsSynonym derived = DERIVED.get(key);
        if (derived == null) {
            boolean followsReplicas = all.isEmpty() && key.equals(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG);
            String fallback = followsReplicas ? value(key, Map.of()) : TopicConfigs.defaultValue(key);
            all.add(BrokerValues.value(brokerKey, fallback, ConfigSource.DEFAULT_CONFIG));
        } else if (!all.isEmpty()) {
            all.add(derived.duplicate());
        }
        return all;
    }
}
