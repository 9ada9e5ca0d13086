package io.kagami.broker.config;

/**
 * The optional series of {@code /metrics}.
 *
 * @param perPartition the value of {@code metrics.per.partition.enable}
 * @param groupSeriesMax the value of {@code metrics.group.series.max}
 * @param lookupTimeoutMs the value of {@code metrics.lookup.timeout.ms}
 */
public record MetricsConfig(boolean perPartition, int groupSeriesMax, int lookupTimeoutMs) {
    public static MetricsConfig of(StaticConfig config) {
        return new MetricsConfig(
                Boolean.parseBoolean(value(config, BrokerKey.METRICS_PER_PARTITION)),
                Integer.parseInt(value(config, BrokerKey.METRICS_GROUP_SERIES)),
                Integer.parseInt(value(config, BrokerKey.METRICS_LOOKUP_TIMEOUT)));
    }

    private static String value(StaticConfig config, BrokerKey key) {
        BrokerSetting setting = config.shown().get(key.key());
        return (setting.inFile() == null || setting.inFile().isBlank() ? setting.fallback() : setting.inFile()).strip();
    }

    /** Whether metrics.listener has been chosen, and is not the default. */
    public static boolean isListenerSet(StaticConfig config) {
        BrokerSetting listener = config.shown().get(BrokerKey.METRICS_LISTENER.key());
        return listener == null || listener.inFile() != null;
    }
}
