package io.kagami.broker.config;

import io.kagami.broker.BrokerConfig;

/**
 * The optional series of {@code /metrics}.
 *
 * @param perPartition the value of {@code metrics.per.partition.enable}
 */
public record MetricsConfig(boolean perPartition) {
    public static MetricsConfig of(BrokerConfig config) {
        String value = config.shown().get(BrokerKey.METRICS_PER_PARTITION.key()).inFile();
        return new MetricsConfig(value != null && Boolean.parseBoolean(value.strip()));
    }
}
