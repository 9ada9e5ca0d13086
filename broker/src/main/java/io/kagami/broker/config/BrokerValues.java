package io.kagami.broker.config;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/**
 * The broker's own settings at one moment, and which of them hides which: what was changed for this broker, then what was changed for all, then
 * its file, then the default.
 *
 * @param own changed for this broker, by key
 * @param ofAll changed for all brokers
 * @param settings every key that there is
 */
record BrokerValues(Map<String, String> own, Map<String, String> ofAll, Map<String, BrokerSetting> settings) {
    static BrokerValues of(Cluster cluster, ConfigContext context) {
        Map<String, Map<String, String>> changed = cluster.image().brokerConfigs();
        return new BrokerValues(
                changed.getOrDefault(Integer.toString(cluster.nodeId()), Map.of()),
                changed.getOrDefault(ClusterImage.ALL_BROKERS, Map.of()),
                context.brokerConfigs());
    }

    static DescribeConfigsSynonym value(String key, String value, ConfigSource source) {
        return new DescribeConfigsSynonym().setName(key).setValue(value).setSource(source.id());
    }

    /** All that was changed while brokers ran, as it holds for this one. */
    Map<String, String> together() {
        Map<String, String> all = new HashMap<>(ofAll);
        all.putAll(own);
        return all;
    }

    /** What was changed of a key; the first holds. */
    List<DescribeConfigsSynonym> changed(String key) {
        List<DescribeConfigsSynonym> values = new ArrayList<>();
        if (own.containsKey(key)) {
            values.add(value(key, own.get(key), ConfigSource.DYNAMIC_BROKER_CONFIG));
        }
        if (ofAll.containsKey(key)) {
            values.add(value(key, ofAll.get(key), ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG));
        }
        return values;
    }

    /** Everything that is said of a key, in coarser units too; the first holds, none when it is unset. */
    List<DescribeConfigsSynonym> all(String key) {
        List<DescribeConfigsSynonym> values = named(key);
        if (key.equals("log.retention.ms") && !values.isEmpty()) {
            values.addAll(named("log.retention.minutes"));
            values.addAll(named("log.retention.hours"));
        }
        return values;
    }

    private List<DescribeConfigsSynonym> named(String key) {
        List<DescribeConfigsSynonym> values = changed(key);
        BrokerSetting setting = settings.get(key);
        if (setting != null && setting.inFile() != null) {
            values.add(value(key, setting.inFile(), ConfigSource.STATIC_BROKER_CONFIG));
        }
        if (setting != null && setting.fallback() != null) {
            values.add(value(key, setting.fallback(), ConfigSource.DEFAULT_CONFIG));
        }
        return values;
    }
}
