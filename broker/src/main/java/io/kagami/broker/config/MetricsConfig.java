package io.kagami.broker.config;

import io.kagami.broker.api.BrokerSetting;

/**
 * The optional series of {@code /metrics}.
 *
 * @param perPartition the value of {@code metrics.per.partition.enable}
 */
public record MetricsConfig(boolean perPartition) {
    public static MetricsConfig of(StaticConfig config) {
        String value = config.shown().get(BrokerKey.METRICS_PER_PARTITION.key()).inFile();
        return new MetricsConfig(value != null && Boolean.parseBoolean(value.strip()));
    }

    /** Whether metrics.listener has been chosen, and is not the default. */
    public static boolean isListenerSet(StaticConfig config) {
        BrokerSetting listener = config.shown().get(BrokerKey.METRICS_LISTENER.key());
        return listener == null || listener.inFile() != null;
    }
}
