package io.kagami.broker.config;

import java.util.Map;

/** The static broker configuration that describing and altering configs depends on. */
public interface ConfigContext {
    /** Topic config defaults from the server file, by topic key. */
    Map<String, String> topicDefaults();

    /** Every broker key as DescribeConfigs reports it. */
    Map<String, BrokerSetting> brokerConfigs();

    /** Validates dynamic updates. */
    DynamicConfigValidator changes();
}
